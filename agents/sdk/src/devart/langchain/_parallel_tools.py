"""Keeping the parallel tools of one node from taking each other's answers.

LangGraph hands out a node's answers in the order in which `interrupt()` is called, and the
checkpoints of its subgraphs in the order in which they start.
"""

from __future__ import annotations

import asyncio
import contextlib
import threading
import time
from collections.abc import Iterator
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Any
from uuid import UUID

from langchain_core.callbacks import BaseCallbackHandler
from langchain_core.tracers.context import register_configure_hook
from langgraph.errors import GraphInterrupt

from devart._core.errors import StepRefused
from devart._core.models import Task

_PAUSE_SECONDS = 0.01
# How long a call waits for an earlier one to start. The node may not make that call again.
_START_SECONDS = 5.0

_handler: ContextVar[Any] = ContextVar("devart_parallel_tools", default=None)
register_configure_hook(_handler, inheritable=True)


@dataclass
class _ToolRun:
    node: str
    namespace: str
    call_id: str | None
    parent: UUID | None
    thread: threading.Thread
    coroutine: asyncio.Task[Any] | None = None
    has_ended: bool = False
    is_interrupted: bool = False
    has_subgraph: bool = False

    def is_running(self) -> bool:
        # LangChain does not report a cancellation.
        return not (self.has_ended or (self.coroutine and self.coroutine.done()))


class ParallelTools(BaseCallbackHandler):
    """Follows the tools of one run of a graph."""

    run_inline = raise_error = True

    def __init__(self, task: Task[Any]) -> None:
        self._task = task
        self._runs: dict[UUID, _ToolRun] = {}
        # By the id of a runnable, the tool that runs it.
        self._owners: dict[UUID | None, _ToolRun] = {}
        # By node, the calls that have asked. By call, those that asked before it first started.
        self._askers: dict[str, set[str]] = {}
        self._earlier: dict[tuple[str, str], set[str]] = {}

    @contextlib.contextmanager
    def one_pass(self) -> Iterator[None]:
        """Invoke the graph in this block."""
        for run in self._interrupted():
            if run.call_id:
                self._askers.setdefault(run.namespace, set()).add(run.call_id)
        self._runs, self._owners = {}, {}
        token = _handler.set(self)
        try:
            yield
        finally:
            _handler.reset(token)

    async def finish(self) -> None:
        """Wait for the tools that an async node left running when another one interrupted it."""
        parents = {it.parent for it in self._interrupted()}
        while self._goes_on() and any(
            it.parent in parents and it.is_running() for it in self._all()
        ):
            await asyncio.sleep(_PAUSE_SECONDS)

    def check(self, *, will_resume: bool) -> None:
        """Raise if two tools of one node could swap their answers or their subgraphs' results."""
        first: dict[object, _ToolRun] = {}
        for run in self._interrupted():
            if first.setdefault(run.parent, run) is not run:
                raise StepRefused(
                    f"parallel tools of node {run.node} call interrupt(), and LangGraph could give "
                    "one the other's answer: use sdk.ask() in them, or start each call with its "
                    "own Send, as create_agent does"
                )
        if will_resume:
            self._check_subgraphs()

    def _check_subgraphs(self) -> None:
        for run in self._interrupted():
            owners = [it for it in self._all() if it.parent == run.parent and it.has_subgraph]
            if len({(it.thread, it.coroutine) for it in owners}) > 1:
                raise StepRefused(
                    f"parallel tools of node {run.node} run subgraphs, and after interrupt() "
                    "LangGraph could give one the other's result: start each call with its own "
                    "Send, as create_agent does"
                )

    def on_chain_start(self, *_: Any, run_id: UUID, **details: Any) -> None:
        """Note that a tool runs a node of a subgraph."""
        if run := self._owners.get(details.get("parent_run_id")):
            self._owners[run_id] = run
            namespace = (details.get("metadata") or {}).get("langgraph_checkpoint_ns", "")
            if namespace.startswith(f"{run.namespace}|"):
                run.has_subgraph = True

    def on_tool_start(self, *_: Any, run_id: UUID, **details: Any) -> None:
        """Note a tool's run."""
        metadata = details.get("metadata") or {}
        run = self._runs[run_id] = self._owners[run_id] = _ToolRun(
            metadata.get("langgraph_node", ""),
            metadata.get("langgraph_checkpoint_ns", ""),
            details.get("tool_call_id"),
            details.get("parent_run_id"),
            threading.current_thread(),
        )
        with contextlib.suppress(RuntimeError):
            run.coroutine = asyncio.current_task()
        if run.call_id and not run.coroutine:
            # An interrupt cancels the calls that still wait for a thread, so `check` missed them.
            askers = set(self._askers.get(run.namespace, ()))
            for call_id in self._earlier.setdefault((run.namespace, run.call_id), askers):
                self._wait_for(call_id, run)

    def on_tool_end(self, *_: Any, run_id: UUID, **__: Any) -> None:
        """Note that a tool has returned."""
        if run := self._runs.get(run_id):
            run.has_ended = True

    def on_tool_error(self, error: BaseException, *, run_id: UUID, **_: Any) -> None:
        """Note that a tool has raised."""
        if run := self._runs.get(run_id):
            if isinstance(error, GraphInterrupt) and error.args[0]:
                run.is_interrupted = True
            run.has_ended = True

    def _wait_for(self, call_id: str, waiter: _ToolRun) -> None:
        deadline = time.monotonic() + _START_SECONDS
        while self._goes_on():
            runs = [it for it in self._all() if it.call_id == call_id]
            is_running = any(it.parent == waiter.parent and it.is_running() for it in runs)
            if not is_running and (runs or time.monotonic() > deadline):
                return
            time.sleep(_PAUSE_SECONDS)

    def _goes_on(self) -> bool:
        attempt = self._task.attempt_state
        return not (attempt.waits or attempt.interruption or self._task.lease_lost.is_set())

    def _all(self) -> list[_ToolRun]:
        return list(self._runs.values())

    def _interrupted(self) -> list[_ToolRun]:
        return [it for it in self._all() if it.is_interrupted]
