"""What `Tests/Bench/run --compare` makes of two runs."""

import json

import pytest

from Bench.figures import Figures


def run(**row):
    figures = Figures(lambda line: None)
    figures.add("latency", unit="ms", **row)
    return figures


@pytest.mark.parametrize(("before", "now", "told"), [
    (dict(value=2), dict(value=2.1), "nothing has changed by more than a tenth"),
    (dict(value=2), dict(value=1), "better: latency (ms): 2 -> 1, 0.50 times"),
    (dict(value=0), dict(value=50), "WORSE:  latency (ms): 0 -> 50"),
    (dict(value=1), dict(value=0), "better: latency (ms): 1 -> 0, 0.00 times"),
    (dict(value=2, limit=1), dict(value=20, limit=10), "nothing has changed by more than a tenth"),
    (dict(value=2, limit=1), dict(value=4, limit=1), "WORSE:  latency (ratio): 2 -> 4, 2.00 times"),
    (dict(value=2, limit=1), dict(value=20, limit=10, limit_is_own=True), "WORSE:  latency (ms): 2 -> 20, 10.00 times"),
])
def test_a_change_is_told_unless_the_machine_explains_it(before, now, told):
    assert run(**now).compared(json.loads(run(**before).json())) == told + "\n"
