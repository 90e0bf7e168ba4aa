"""Builds and runs the test programs of Rust's test harness, and times each test."""

from __future__ import annotations

import json
import re
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

_RESULT = re.compile(r"test (\S+)(?: - should panic)? \.\.\. (ok|FAILED|ignored)")
_TOTALS = re.compile(r"test result: \w+\. (\d+) passed; (\d+) failed; (\d+) ignored")


class Program(NamedTuple):
    """A compiled test target."""

    name: str
    executable: str
    directory: Path
    is_integration: bool


class Result(NamedTuple):
    """How one test ended."""

    test: str
    outcome: str
    seconds: float


@dataclass
class Report:
    """The results of test programs, and the output of those that failed."""

    results: list[Result] = field(default_factory=list)
    failures: list[str] = field(default_factory=list)


def names(executable: str) -> list[str]:
    """Return the names of a program's tests."""
    listed = subprocess.check_output([executable, "--list", "--format=terse"], text=True)
    return [line.removesuffix(": test") for line in listed.splitlines()]


def build(profile: str, targets: Sequence[str] = ()) -> list[Program]:
    """Compile the test targets with these names, or all of them. Exit if cargo fails."""
    command = ["cargo", "test", "--locked", "--no-run", f"--profile={profile}"]
    command += [f"--test={name}" for name in targets]
    command.append("--message-format=json-render-diagnostics")
    cargo = subprocess.run(command, check=False, stdout=subprocess.PIPE, text=True)
    if cargo.returncode:
        sys.exit(cargo.returncode)
    return [
        Program(
            name=message["target"]["name"],
            executable=message["executable"],
            directory=Path(message["manifest_path"]).parent,
            is_integration=message["target"]["kind"] == ["test"]
            and message["target"]["name"] != "core",
        )
        for message in map(json.loads, cargo.stdout.splitlines())
        if message.get("executable") and message["profile"]["test"]
    ]


def run(
    program: Program, tests: list[str], threads: int, report: Report, on_idle: Callable[[], None]
) -> None:
    """Run these tests, print a line for each, and add them to the report.

    Calls `on_idle` after each test that leaves at least half of the threads without work.
    """
    if not tests:
        return
    # The harness reports times only on a nightly compiler. It starts tests in alphabetical order,
    # each as soon as a thread is free, so the nth test starts when the one `threads` earlier ends.
    position = {test: index for index, test in enumerate(sorted(tests))}
    starts = [time.monotonic()] * threads
    prefix = "" if program.is_integration else f"{program.name}: "
    output = []
    command = [program.executable, f"--test-threads={threads}", "--color=never", "--exact", *tests]
    with subprocess.Popen(
        command, cwd=program.directory, stdout=subprocess.PIPE, text=True, errors="replace"
    ) as process:
        for line in process.stdout or ():
            found = _RESULT.search(line)
            if not found or found[1] not in position:
                output.append(line)
                continue
            starts.append(time.monotonic())
            seconds = starts[-1] - starts[min(position.pop(found[1]), len(starts) - 1)]
            report.results.append(Result(prefix + found[1], found[2], seconds))
            print(f"{line.rstrip()} ({seconds:.1f} s)\n", end="", flush=True)
            if len(position) <= threads // 2:
                on_idle()
    # A test that ends the process with 0 leaves no totals.
    totals = _TOTALS.search("".join(output))
    if process.returncode or not totals or sum(map(int, totals.groups())) != len(tests):
        summary = f"{program.name} exited with {process.returncode}"
        if position:
            summary += f"; {len(position)} tests have no result, such as {min(position)}"
        report.failures.append("".join(output) + summary)
