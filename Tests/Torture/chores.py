"""What operators do to a cluster while it is being disturbed."""

from Harness.admin import again
from Harness.stubs import coordinator
from Torture.load import PARTITIONS, TOPIC


def move_a_partition(machines, chance):
    replicas = chance.sample([1, 2, 3], chance.choice([2, 3, 3]))
    move = coordinator.PartitionReassignment(topic=TOPIC, partition=chance.randrange(PARTITIONS), replicas=replicas)
    again(machines.coordinator().ReassignPartitions, coordinator.ReassignPartitionsRequest(partitions=[move]))
    again(machines.coordinator().ElectLeaders, coordinator.ElectLeadersRequest())


def live_once(machines, name):
    """Takes a topic and a group from their creation to their deletion."""
    numbers = list(range(200))

    def run(command, stdin=None):
        done = machines.run(*command.split(), stdin=stdin)
        assert done.returncode == 0, f"{command}: {done.stderr}"
        return done.stdout

    def read(options):
        return sorted(map(int, run(f"consume {name} --from beginning --until-end {options}").split()))

    run(f"topics create {name} --partitions 3")
    run(f"topics alter {name} --partitions 4")
    run(f"produce {name} --key-separator : --batch-bytes 1KiB", stdin="".join(f"{each}:{each}\n" for each in numbers))
    assert read("") == numbers
    assert read(f"--group {name}") == numbers
    assert read(f"--group {name}") == []
    run(f"groups reset-offsets {name} --topic {name} --to earliest")
    assert read(f"--group {name}") == numbers
    run(f"partitions verify {name}")
    run(f"partitions reassign {name}:0=3,2")
    run(f"partitions delete-records {name} --before end")
    assert read("") == []
    run(f"groups delete {name}")
    run(f"topics delete {name}")
