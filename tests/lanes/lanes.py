"""Assigns each integration test to one lane, as `lanes.txt` says."""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator
from pathlib import Path

LANES = ("quick", "slow", "nightly", "real")
FILE = Path(__file__).with_name("lanes.txt")

# CI must run every test with one of these in its path.
_NEVER_NIGHTLY = {"access", "money", "permissions", "projects", "surface", "upgrade"}
# The full form of a test that `in_two_sizes!` declares is nightly, whatever its module's lane.
_FULL_SIZE = "::full_size"


class LaneError(Exception):
    """The file and the tests do not agree."""


def assign(tests: Iterable[str], text: str, complete: Container[str] = LANES) -> dict[str, str]:
    """Return the lane of each test: that of the longest listed path that contains it.

    `complete` has the lanes whose tests are all given.
    """
    entries = _parse(text)
    chosen = {test: next((it for it in _paths(test) if it in entries), None) for test in tests}
    problems = [f"{test} is in no lane" for test, path in chosen.items() if path is None]
    unused = sorted(entries.keys() - chosen.values())
    problems += [f"{path} selects no test" for path in unused if entries[path] in complete]
    lanes = {test: entries[path] for test, path in chosen.items() if path is not None}
    lanes.update({test: "nightly" for test in lanes if test.endswith(_FULL_SIZE)})
    for test, lane in lanes.items():
        if lane == "nightly" and _NEVER_NIGHTLY.intersection(test.split("::")):
            problems.append(f"{test} cannot be nightly: CI runs money, access and upgrade tests")
    if problems:
        raise LaneError("\n".join(problems))
    return lanes


def _parse(text: str) -> dict[str, str]:
    entries: dict[str, str] = {}
    lane = ""
    for line in text.splitlines():
        entry = line.partition("#")[0].strip()
        if entry.startswith("["):
            lane = entry.strip("[]")
        elif entry:
            if lane not in LANES:
                raise LaneError(f"{entry} is not under one of the lanes {', '.join(LANES)}")
            if entry in entries:
                raise LaneError(f"{entry} is listed twice")
            entries[entry] = lane
    return entries


def _paths(test: str) -> Iterator[str]:
    """Yield the test's name, then its modules from the innermost."""
    while test:
        yield test
        test = test.rpartition("::")[0]
