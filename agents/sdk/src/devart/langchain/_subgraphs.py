"""Keeping the subgraphs that one node runs from taking each other's checkpoints.

LangGraph numbers them in the order in which they start, and resumes each by its number.
"""

from __future__ import annotations

import contextlib
import itertools
import math
import threading
from collections import defaultdict
from collections.abc import Iterator
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Any
from uuid import UUID

from langchain_core.callbacks import BaseCallbackHandler
from langchain_core.tracers.context import register_configure_hook
from langgraph.errors import GraphInterrupt

from devart._core.attempt import Attempt
from devart._core.errors import StepRefused

_handler: ContextVar[Any] = ContextVar("devart_subgraphs", default=None)
register_configure_hook(_handler, inheritable=True)


@dataclass
class _Run:
    """A runnable that a node calls. It is a subgraph once it has started a node of its own."""

    node: str
    namespace: str
    digest: int | None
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
        # By node and number, the digest of each subgraph's input: in this pass, and before it.
        self._inputs: dict[str, dict[str, int]] = defaultdict(dict)
        self._earlier: dict[str, dict[str, int]] = {}

    @contextlib.contextmanager
    def one_pass(self) -> Iterator[None]:
        """Invoke the graph in this block."""
        self._runs, self._nodes, self._interrupted = {}, {}, set()
        with self._lock:
            self._earlier.update(self._inputs)
            self._inputs.clear()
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
            if not any(it.startswith("graph:step:") for it in details.get("tags") or ()):
                digest = _digest(details.get("name"), inputs)
                node = metadata["langgraph_node"]
                self._runs[run_id] = _Run(node, namespace, digest, next(self._clock))
                return
            self._nodes[run_id] = namespace
            run = self._runs.get(details.get("parent_run_id"))
            if run and not run.is_subgraph and namespace.startswith(f"{run.namespace}|"):
                # A call of the functional API is a node that has its own id.
                run.is_subgraph = metadata["langgraph_path"][-1] is not True
                if run.is_subgraph:
                    self._check_number(run, namespace.rpartition("|")[0])

    def on_chain_end(self, *_: Any, run_id: UUID, **__: Any) -> None:
        """Note that a runnable has returned."""
        if run := self._runs.get(run_id):
            run.end = next(self._clock)

    def on_chain_error(self, error: BaseException, *, run_id: UUID, **_: Any) -> None:
        """Note that a runnable has raised, or that a node is interrupted."""
        self.on_chain_end(run_id=run_id)
        if isinstance(error, GraphInterrupt) and run_id in self._nodes:
            self._interrupted.add(self._nodes[run_id])

    def _check_number(self, run: _Run, number: str) -> None:
        """Subgraphs that never overlap can still start in another order in the next pass."""
        if run.digest is None:
            return
        inputs, earlier = self._inputs[run.namespace], self._earlier.get(run.namespace, {})
        inputs[number] = run.digest
        numbers = [it for it, digest in earlier.items() if digest == run.digest]
        # If it is at its earlier numbers too, the node only runs it once more.
        if number not in numbers and any(inputs.get(it) != run.digest for it in numbers):
            raise self._attempt.interrupt(_refusal(run.node, "in a varying order"))


def _digest(name: object, inputs: object) -> int | None:
    with contextlib.suppress(Exception):  # The application's `__repr__` may raise anything.
        return hash(repr([name, inputs]))
    return None


def _refusal(node: str, how: str) -> StepRefused:
    return StepRefused(
        f"node {node} runs subgraphs {how}, and after interrupt() LangGraph could give one the "
        "other's result: start each with its own Send, or run them one by one in a fixed order"
    )
