"""Runs a test program for `cargo test`, without the nightly and real lanes.

A run that selects tests by name gets those of any lane. The `ignore` attribute is left for what a
machine lacks, because the harness cannot tell two kinds of ignored tests apart.
"""

from __future__ import annotations

import argparse
import os
import sys

import lanes
import libtest


def _without_long_lanes(executable: str, arguments: list[str]) -> list[str]:
    """Print the tests to skip, and return the arguments that run the others."""
    parser = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
    parser.add_argument("names", nargs="*")
    parser.add_argument("--list", "--help", "-h", "--include-ignored", action="store_true")
    parser.add_argument("--exact", action="store_true")
    parser.add_argument("--skip", action="append", default=[])
    # The other options with a value, which is not a test's name.
    parser.add_argument(
        "--color", "--format", "--logfile", "--shuffle-seed", "--test-threads", "-Z"
    )
    given, others = parser.parse_known_args(arguments)
    if given.list or given.names or any(not it.startswith("-") for it in others):
        return arguments

    skipped = []
    entries = lanes.parse(lanes.FILE.read_text())
    for test in libtest.names(executable):
        lane = lanes.lane_of(test, entries)
        if lane != "slow":
            print(f"test {test} ... ignored, run it with `make test-{lane}`", flush=True)
            skipped.append(test)
        elif not given.exact and any(text in test for text in given.skip):
            skipped.append(test)
    # Without --exact, a name would also skip the longer names that contain it.
    exact = [] if given.exact else ["--exact"]
    return [*arguments, *exact, *(f"--skip={test}" for test in skipped)]


if __name__ == "__main__":
    os.execv(sys.argv[1], [sys.argv[1], *_without_long_lanes(sys.argv[1], sys.argv[2:])])
