"""Keeping the subgraphs that one node runs from taking each other's checkpoints.

LangGraph numbers them in the order in which they start, and resumes each by its number.
"""

from __future__ import annotations

import contextlib
import itertools
import math
import threading
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping
from contextvars import ContextVar
from dataclasses import dataclass, fields, is_dataclass
from typing import Any
from uuid import UUID

from langchain_core.callbacks import BaseCallbackHandler
from langchain_core.messages import BaseMessage, RemoveMessage
from langchain_core.tracers.context import register_configure_hook
from langgraph.errors import GraphInterrupt
from pydantic import BaseModel

from devart._core.attempt import Attempt
from devart._core.errors import StepRefused

_handler: ContextVar[Any] = ContextVar("devart_subgraphs", default=None)
register_configure_hook(_handler, inheritable=True)


@dataclass
class _Run:
    """A runnable that a node calls. It is a subgraph once it has started a node of its own."""

    node: str
    namespace: str
    name: object
    digest: int | None
    tool_call: str | None
    start: int
    end: float = math.inf
    is_subgraph: bool = False


class Subgraphs(BaseCallbackHandler):
    """Follows the subgraphs of one run of a graph."""

    run_inline = raise_error = True

    def __init__(self, attempt: Attempt) -> None:
        self._attempt = attempt
        self._lock = threading.Lock()
        self._clock = itertools.count()
        self._runs: dict[UUID | None, _Run] = {}
        self._nodes: dict[UUID, str] = {}
        self._interrupted: set[str] = set()
        # By the id of a runnable, the model's tool call that it serves.
        self._tool_calls: dict[UUID | None, str | None] = {}
        # By node and number, the subgraph that first had the number: in any pass, and before this.
        self._first: dict[str, dict[str, _Run]] = defaultdict(dict)
        self._earlier: dict[str, dict[str, _Run]] = {}
        # The nodes and names of the runnables that were no subgraphs in their first pass.
        self._others: set[tuple[str, object]] = set()
        self._started: Counter[str] = Counter()

    @contextlib.contextmanager
    def one_pass(self) -> Iterator[None]:
        """Invoke the graph in this block."""
        with self._lock:
            new = (it for it in self._runs.values() if it.namespace not in self._earlier)
            self._others.update((it.namespace, it.name) for it in new if not it.is_subgraph)
            self._earlier = {node: dict(runs) for node, runs in self._first.items()}
        self._runs, self._nodes, self._interrupted = {}, {}, set()
        self._tool_calls, self._started = {}, Counter()
        token = _handler.set(self)
        try:
            yield
        finally:
            _handler.reset(token)

    def check(self) -> None:
        """Raise if an interrupted node has run two subgraphs at the same time."""
        with self._lock:
            runs = [it for it in self._runs.values() if it.is_subgraph]
        previous: dict[str, _Run] = {}
        for run in runs:
            earlier, previous[run.namespace] = previous.get(run.namespace), run
            if earlier and earlier.end > run.start and run.namespace in self._interrupted:
                raise _refusal(run.node, "in parallel")

    def on_chain_start(self, _: Any, inputs: Any, *, run_id: UUID, **details: Any) -> None:
        """Note a runnable in a node, or raise if it is a subgraph with another one's number."""
        metadata = details.get("metadata") or {}
        if not (namespace := metadata.get("langgraph_checkpoint_ns")):
            return
        with self._lock:
            tool_call = self._tool_calls.get(details.get("parent_run_id"))
            self._tool_calls[run_id] = tool_call
            if not any(it.startswith("graph:step:") for it in details.get("tags") or ()):
                node, name = metadata["langgraph_node"], details.get("name")
                digest = _digest(name, inputs)
                self._runs[run_id] = _Run(
                    node, namespace, name, digest, tool_call, next(self._clock)
                )
                self._check_start(self._runs[run_id])
                return
            self._nodes[run_id] = namespace
            run = self._runs.get(details.get("parent_run_id"))
            if run and not run.is_subgraph and namespace.startswith(f"{run.namespace}|"):
                # A call of the functional API is a node that has its own id.
                run.is_subgraph = metadata["langgraph_path"][-1] is not True
                if run.is_subgraph:
                    number = namespace.rpartition("|")[0]
                    self._first[run.namespace].setdefault(number, run)
                    self._check_number(run, number)

    def on_tool_start(self, *_: Any, run_id: UUID, **details: Any) -> None:
        """Note a tool call, whose subgraph gets the graph's current state with its input."""
        with self._lock:
            outer = self._tool_calls.get(details.get("parent_run_id"))
            self._tool_calls[run_id] = details.get("tool_call_id") or outer

    def on_chain_end(self, *_: Any, run_id: UUID, **__: Any) -> None:
        """Note that a runnable has returned."""
        if run := self._runs.get(run_id):
            run.end = next(self._clock)

    def on_chain_error(self, error: BaseException, *, run_id: UUID, **_: Any) -> None:
        """Note that a runnable has raised, or that a node is interrupted."""
        self.on_chain_end(run_id=run_id)
        if isinstance(error, GraphInterrupt) and run_id in self._nodes:
            self._interrupted.add(self._nodes[run_id])

    def _check_start(self, run: _Run) -> None:
        """Know a subgraph by its name, since one that gets a finished result starts no node."""
        names = [it.name for it in self._earlier.get(run.namespace, {}).values()]
        if run.name in names and (run.namespace, run.name) not in self._others:
            count = self._started[run.namespace]
            self._started[run.namespace] += 1
            self._check_number(run, f"{run.namespace}|{count}" if count else run.namespace)

    def _check_number(self, run: _Run, number: str) -> None:
        """Raise unless it has the input, or serves the tool call, of the one that it resumes."""
        earlier = self._earlier.get(run.namespace, {})
        if (first := earlier.get(number)) is None or first.digest == run.digest:
            return
        has_moved = any(it.digest == run.digest for it in earlier.values())
        if has_moved or run.tool_call is None or run.tool_call != first.tool_call:
            how = "in a varying order" if has_moved else "in a varying order or with varying input"
            raise self._attempt.interrupt(_refusal(run.node, how))


def _digest(name: object, inputs: object) -> int | None:
    with contextlib.suppress(Exception):  # The application's `__repr__` may raise anything.
        return hash(repr([name, _essence(inputs)]))
    return None


def _essence(value: object) -> object:
    """Drop what a checkpoint does not keep, and the ids that LangChain invents for messages."""
    if isinstance(value, BaseMessage) and not isinstance(value, RemoveMessage):
        return _essence({**dict(value), "id": None})
    if isinstance(value, BaseModel):
        return type(value).__name__, _essence(dict(value))
    if is_dataclass(value):
        shown = {it.name: getattr(value, it.name) for it in fields(value) if it.repr}
        return type(value).__name__, _essence(shown)
    if isinstance(value, Mapping):
        return sorted((repr(key), repr(_essence(it))) for key, it in value.items())
    if isinstance(value, (set, frozenset)):
        return sorted(map(repr, value))
    return [_essence(it) for it in value] if isinstance(value, (list, tuple)) else value


def _refusal(node: str, how: str) -> StepRefused:
    return StepRefused(
        f"node {node} runs subgraphs {how}, and after interrupt() LangGraph could give one the "
        "other's result: start each with its own Send, or run them one by one in a fixed order, "
        "with input that is read in a step"
    )
