"""Prints the CPU time of steps and tool calls in devart, DBOS and Restate, as a Markdown table.

The scenario `durable` of the benchmark starts the servers, and passes their addresses and process
ids in the environment. The README describes the loads. Arguments select lines by their number.
"""

import contextlib
import json
import os
import statistics
import subprocess
import sys
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from load import Order

HERE = Path(__file__).parent
PEERS = Path(os.environ["PEERS"])
ROUNDS = 3
TICK_MS = 1000 / os.sysconf("SC_CLK_TCK")
TIMES = "\N{MULTIPLICATION SIGN}"
STEPS = Order("step", 200, tasks=5)


class Line(NamedTuple):
    """A load. devart's time is divided by that of `baseline`, for which `peers_order` is run."""

    name: str
    order: Order
    target: float | None = None
    baseline: str = "DBOS"
    peers_order: Order | None = None
    contenders: tuple[str, ...] = ("devart", "DBOS", "Restate")


WITH_DBOS = ("devart", "DBOS")
LINES = (
    Line("a step in one task, Python", STEPS, 1),
    Line("the same in TypeScript", STEPS, 1, "DBOS TS", None, ("devart TS", "DBOS TS")),
    Line("a step among 32 tasks", Order("step", 20, tasks=96, at_once=32), 0.5),
    Line("a replayed step, of 200", Order("step", 200, replays=10), 1, "Restate"),
    Line("a `pure` tool call", Order("pure_tool", 200, 2), 2.5, "DBOS", STEPS, WITH_DBOS),
    Line("a `once` tool call, of 200", Order("once_tool", 200, 2), 4, "DBOS", STEPS, WITH_DBOS),
    Line("a turn: a model call and a tool call", Order("turn", 20, 10), contenders=WITH_DBOS),
    Line("a step in an async handler", Order("async_step", 200, 5)),
    Line("a step with a result of 100 kB", Order("step", 100, 2, size=100_000)),
    Line("a step in a task with 10,000", Order("step", 10_000)),
)


def used_ms(roots: list[int]) -> float:
    """Return the CPU time of these processes and their descendants, running or ended."""
    children: dict[int, list[int]] = defaultdict(list)
    ticks: dict[int, int] = {}
    for path in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            fields = path.read_text().rpartition(") ")[2].split()
            children[int(fields[1])].append(pid := int(path.parent.name))
            ticks[pid] = sum(map(int, fields[11:15]))
    found = [*roots]
    for pid in found:
        found.extend(children[pid])
    return sum(ticks.get(pid, 0) for pid in found) * TICK_MS


class Worker:
    """A contender's worker, and the servers whose time counts for it."""

    def __init__(self, command: list[str], servers: list[int], **variables: str) -> None:
        self._process = subprocess.Popen(
            command,
            cwd=PEERS,
            env=os.environ | variables,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        )
        self._pids = [self._process.pid, *servers]

    def measure(self, order: Order) -> list[float]:
        """Return the milliseconds for one piece of work, in the worker and in each server."""
        if not order.replays:
            return [it / (order.count * order.tasks) for it in self._run(order)]
        pairs = zip(self._run(order), self._run(order._replace(replays=0)), strict=True)
        return [(whole - first) / (order.count * order.replays) for whole, first in pairs]

    def close(self) -> None:
        """End the worker, which stops by itself unless an order has failed."""
        try:
            self._process.communicate(timeout=30)
        except subprocess.TimeoutExpired:
            self._process.kill()

    def _run(self, order: Order) -> list[float]:
        before = [used_ms([it]) for it in self._pids]
        print(json.dumps(order._asdict()), file=self._process.stdin, flush=True)
        if self._process.stdout is None or self._process.stdout.readline() != "done\n":
            raise RuntimeError(f"{self._process.args!r} failed")
        return [used_ms([pid]) - it for pid, it in zip(self._pids, before, strict=True)]


def start(contender: str) -> Worker:
    """Start a contender's worker."""
    postgres, *services = map(int, os.environ["SERVER_PIDS"].split())
    python, node = str(PEERS / "bin/python"), os.environ["NODE"]
    if contender == "Restate":
        # Its server looks for new releases, so it gets no network.
        isolated = ["bwrap", "--dev-bind", "/", "/", "--unshare-net", "--die-with-parent"]
        server = next(PEERS.glob("node_modules/@restatedev/*/bin/restate-server"))
        command = [*isolated, python, str(HERE / "restate_worker.py")]
        return Worker(command, [], RESTATE_SERVER=str(server))
    if contender == "DBOS":
        command = [python, str(HERE / "dbos_worker.py")]
        return Worker(command, [postgres], DATABASE_URL=os.environ["DBOS_URL"])
    if contender == "DBOS TS":
        command = [node, str(HERE / "dbos_worker.mjs")]
        return Worker(command, [postgres], DATABASE_URL=os.environ["DBOS_TS_URL"])
    if contender == "devart TS":
        return Worker([node, str(HERE / "devart_worker.mjs")], [*services, postgres])
    return Worker([sys.executable, str(HERE / "devart_worker.py")], [*services, postgres])


def row(line: Line, workers: dict[str, Worker]) -> str:
    """Measure a line. Its contenders take turns, and another one is first in each round."""
    ours = line.contenders[0]
    orders = dict.fromkeys(line.contenders, line.peers_order or line.order) | {ours: line.order}
    rounds: dict[str, list[list[float]]] = defaultdict(list)
    for name, order in orders.items():
        workers[name].measure(order._replace(count=min(order.count, 200)))  # To warm up.
    for number in range(ROUNDS):
        first = number % len(orders)
        for name in line.contenders[first:] + line.contenders[:first]:
            rounds[name].append(workers[name].measure(orders[name]))
    totals = {name: [sum(it) for it in found] for name, found in rounds.items()}
    ratios = [a / b for a, b in zip(totals[ours], totals[line.baseline], strict=True)]
    ratio = statistics.median(ratios)
    parts = " + ".join(f"{statistics.median(it):.2f}" for it in zip(*rounds[ours], strict=True))
    times = [f"{statistics.median(totals[it]):.2f}" for it in line.contenders]
    cells = [
        line.name,
        f"{times[0]} ({parts})",
        *[*times[1:], ""][:2],
        f"{ratio:.2f} {TIMES} {line.baseline.split()[0]} ({min(ratios):.2f} to {max(ratios):.2f})",
        f"{line.target} {TIMES}" if line.target else "",
        verdict(ratio, line.target) if line.target else "",
    ]
    return f"| {' | '.join(cells)} |"


def verdict(ratio: float, target: float) -> str:
    """Return the cell of the column "met"."""
    return "yes" if ratio <= target else "**no**"


def table(lines: list[Line]) -> Iterator[str]:
    """Yield the table's rows."""
    ours = "devart (SDK + API + gateway + Postgres)"
    yield f"| CPU time in ms | {ours} | DBOS | Restate | ratio | target | met |"
    yield f"{'|---' * 7}|"
    with contextlib.ExitStack() as started:
        names = {name for line in lines for name in line.contenders}
        workers = {it: started.enter_context(contextlib.closing(start(it))) for it in names}
        for line in lines:
            yield row(line, workers)


if __name__ == "__main__":
    for text in table([LINES[int(it) - 1] for it in sys.argv[1:]] or list(LINES)):
        print(text, flush=True)
