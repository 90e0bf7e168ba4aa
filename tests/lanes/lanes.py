"""Assigns each integration test to one lane, as `lanes.txt` says."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from pathlib import Path

_LISTED = ("slow", "nightly", "real")
LANES = ("quick", *_LISTED)
FILE = Path(__file__).with_name("lanes.txt")

# CI must run every test with one of these in its path, at least in its small form.
_NEVER_NIGHTLY = {"access", "money", "permissions", "projects", "surface", "upgrade"}
# The full form of a test that `in_two_sizes!` declares is nightly, whatever its module's lane.
_FULL_SIZE = "::full_size"


class LaneError(Exception):
    """The file and the tests do not agree."""


def lane_of(test: str, entries: Mapping[str, str], of_program: str = "slow") -> str:
    """Return the lane of a test, which by default is that of its program."""
    if test.endswith(_FULL_SIZE):
        return "nightly"
    return entries.get(_entry_of(test, entries), of_program)


def check(tests: Sequence[str], entries: Mapping[str, str]) -> None:
    """Compare the entries with the integration tests of all programs."""
    problems = [f"{test} is in two programs" for test, count in Counter(tests).items() if count > 1]
    unused = entries.keys() - {_entry_of(test, entries) for test in tests}
    problems += [f"{path} selects no test" for path in sorted(unused)]
    for test in tests:
        # CI runs the small form instead.
        if test.endswith(_FULL_SIZE) and f"{test.removesuffix(_FULL_SIZE)}::small" in tests:
            continue
        if lane_of(test, entries) == "nightly" and _NEVER_NIGHTLY.intersection(test.split("::")):
            problems.append(f"{test} cannot be nightly: CI runs money, access and upgrade tests")
    if problems:
        raise LaneError("\n".join(problems))


def parse(text: str) -> dict[str, str]:
    """Return the lane of each entry."""
    entries: dict[str, str] = {}
    lane = ""
    for line in text.splitlines():
        entry = line.partition("#")[0].strip()
        if entry.startswith("["):
            lane = entry.strip("[]")
        elif entry:
            if lane not in _LISTED:
                raise LaneError(f"{entry} is not under one of the lanes {', '.join(_LISTED)}")
            if entry in entries:
                raise LaneError(f"{entry} is listed twice")
            entries[entry] = lane
    return entries


def _entry_of(test: str, entries: Mapping[str, str]) -> str:
    """Return the longest entry that contains the test, or an empty string."""
    while test and test not in entries:
        test = test.rpartition("::")[0]
    return test
