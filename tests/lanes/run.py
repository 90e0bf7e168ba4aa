"""Runs the tests of some lanes, and records the time of each in `.devart/test-times/`."""

from __future__ import annotations

import argparse
import os
import sys
import threading
import time
from collections import Counter, defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import lanes
import libtest

_TIMES = Path(__file__).resolve().parents[2] / ".devart/test-times"
_CORES = len(os.sched_getaffinity(0))
# Most tests wait part of the time, for leases and servers.
_THREADS = int(os.environ.get("RUST_TEST_THREADS") or max(4, _CORES))
# Browser tests have their own process and threads, so that none blocks other tests by waiting.
_BROWSER_TESTS = "console::"
_BROWSERS = 1 if _CORES < 4 else 2
# These wait for each other, and would block the threads of other tests.
_DEPLOY_TESTS = "real::deploy::"
# These keep 32 or more sessions busy, which slows a test beside them twentyfold on two cores.
_EXCLUSIVE_TESTS = (
    "money::budget_race::",
    "money::race::",
    "tasks::claim_race::",
    "tasks::stop_race::",
    "workflows::races::many_workers",
    # These depend on a short statement_timeout.
    "knowledge::search::highly_repeated_word",
    "steps::events::event_with_many_waiters",
)

# The quick lane compiles only these programs.
_QUICK_PROGRAMS = ("core", "quick")
# Programs with long tests start first, so that short tests fill the end of the run.
_LONGEST_FIRST = ("system", "services", "api", "kubernetes", "rules")

Job = tuple[libtest.Program, list[str], int]


def main() -> int:
    """Return the exit code."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("lanes", nargs="+", choices=lanes.LANES)
    parser.add_argument("--profile", default="dev")
    parser.add_argument("--matching", nargs="*", default=[], help="select by name, from any lane")
    arguments = parser.parse_args()

    def is_selected(test: str, lane: str) -> bool:
        if arguments.matching:
            return any(text in test for text in arguments.matching)
        return lane in arguments.lanes

    queue: list[Job] = []
    side_queue: list[Job] = []
    exclusive_queue: list[Job] = []
    is_quick = arguments.lanes == ["quick"] and not arguments.matching
    started = time.monotonic()
    programs = libtest.build(arguments.profile, _QUICK_PROGRAMS if is_quick else ())
    print(f"Compiled the tests in {time.monotonic() - started:.0f} s.", flush=True)
    programs.sort(key=lambda it: (*_LONGEST_FIRST, it.name).index(it.name))
    entries = lanes.parse(lanes.FILE.read_text())
    names = {it: libtest.names(it.executable) for it in programs}
    if not is_quick:
        lanes.check([test for it in programs if it.is_integration for test in names[it]], entries)
    for program in programs:
        lane = "quick" if program.name in _QUICK_PROGRAMS else "slow"
        if not program.is_integration:
            tests = [it for it in names[program] if is_selected(it, lane)]
            side_queue.append((program, tests, _CORES))
            continue
        tests = [it for it in names[program] if is_selected(it, lanes.lane_of(it, entries, lane))]
        browser_tests = [it for it in tests if it.startswith(_BROWSER_TESTS)]
        exclusive_tests = [it for it in tests if it.startswith(_EXCLUSIVE_TESTS)]
        deploy_tests = [it for it in tests if it.startswith(_DEPLOY_TESTS)]
        other_tests = set(tests) - {*browser_tests, *exclusive_tests, *deploy_tests}
        queue.append((program, sorted(other_tests), _THREADS))
        exclusive_queue.append((program, exclusive_tests, 1))
        side_queue.append((program, browser_tests, _BROWSERS))
        side_queue.append((program, deploy_tests, 1))

    started = time.monotonic()
    report = libtest.Report()
    _run(report, queue, side_queue)
    _run(report, exclusive_queue)
    _record(report, "matching" if arguments.matching else "-".join(arguments.lanes))
    _summarize(report, time.monotonic() - started)
    if report.failures or not any(it.outcome == "ok" for it in report.results):
        return 1
    if is_quick:
        print("These were the quick tests. `make test-all` runs every test that CI runs.")
    return 0


def _run(report: libtest.Report, *queues: list[Job]) -> None:
    """Run the queues side by side. A job starts when the one before it has threads to spare."""

    def run_job(job: Job, is_idle: threading.Event) -> None:
        try:
            libtest.run(*job, report, is_idle.set)
        finally:
            is_idle.set()

    def work(jobs: list[Job]) -> None:
        started = []
        while jobs:
            is_idle = threading.Event()
            started.append(pool.submit(run_job, jobs.pop(0), is_idle))
            is_idle.wait()
        for job in started:
            job.result()

    with ThreadPoolExecutor(sum(len(jobs) + 1 for jobs in queues)) as pool:
        try:
            list(pool.map(work, queues))
        finally:
            # After Ctrl-C, start nothing more.
            for jobs in queues:
                jobs.clear()


def _record(report: libtest.Report, name: str) -> None:
    slowest_first = sorted(report.results, key=lambda it: -it.seconds)
    _TIMES.mkdir(parents=True, exist_ok=True)
    lines = (f"{it.seconds:.2f}\t{it.outcome}\t{it.test}\n" for it in slowest_first)
    (_TIMES / f"{name}.tsv").write_text("".join(lines))


def _summarize(report: libtest.Report, seconds: float) -> None:
    by_module: defaultdict[str, float] = defaultdict(float)
    for result in report.results:
        by_module[result.test.partition(":")[0]] += result.seconds
    slowest = sorted(by_module.items(), key=lambda it: -it[1])[:10]
    print("\nSeconds by module:", ", ".join(f"{name} {total:.0f}" for name, total in slowest))
    for failure in report.failures:
        print(failure)
    counts = Counter(it.outcome for it in report.results)
    print(
        f"\n{counts['ok']} passed, {counts['FAILED']} failed, {counts['ignored']} skipped"
        f" in {seconds:.0f} s. The time of each test is in .devart/test-times/."
    )
    if report.failures:
        print(f"FAILED: {len(report.failures)} of the test programs; their output is above.")
    elif not counts["ok"]:
        print("FAILED: no test ran.")


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
    except lanes.LaneError as error:
        sys.exit(f"tests/lanes/lanes.txt does not match the tests:\n{error}")
