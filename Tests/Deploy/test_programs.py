"""What the programs of the services consist of."""

import subprocess

import pytest

from Harness.cluster import programs


@pytest.mark.parametrize("role", ["broker", "coordinator", "group-coordinator"])
def test_a_service_does_without_the_regex_engine(role):
    """It takes over a megabyte of every process. One `contains`, `split` or `replacing` with a string pulls it in."""
    symbols = subprocess.run(["nm", programs() / f"newswire-{role}"], capture_output=True, check=True).stdout
    assert b"swift_retain" in symbols
    assert symbols.count(b"_RegexParser") == 0
