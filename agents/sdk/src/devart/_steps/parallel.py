"""Letting parallel steps and tool calls finish before a task waits.

The database refuses to suspend a task while one of them runs, so the request is repeated. The
tool calls that enclose the request cannot finish first, so they yield.
"""

from __future__ import annotations

import asyncio
import random
import time
from collections.abc import Awaitable, Callable, Iterator
from typing import Any

from devart._core.errors import StepRefused, TaskWaits, TooMany
from devart._core.models import Task
from devart._core.threads import in_thread
from devart._workspaces.recorder import without_turn
from devart._workspaces.turns import Queued

# Ends a deadlock that cannot be detected, such as a step that joins the waiting thread.
_TIMEOUT_SECONDS = 900.0


class Busy(StepRefused):
    """The API reports that other steps or tool calls are running."""


class Pending(StepRefused):
    """A tool call waits in place for an approval, or for the replay of parallel calls."""


def suspending[T](task: Task[Any], request: Callable[[], T]) -> T:
    """`when_idle` for a wait. If it is refused in a tool, a framework cannot go on without it."""

    def unless_pending() -> T:
        if any(work.is_pending for work in task.attempt_state.running.copy()):
            raise Busy("the task cannot wait while a tool call waits in place for approval")
        return request()

    try:
        return when_idle(task, unless_pending)
    except (StepRefused, TooMany) as refusal:
        if task.attempt_state.enclosing_calls():
            task.attempt_state.interrupt(refusal)
        raise


def when_idle[T](task: Task[Any], request: Callable[[], T]) -> T:
    """Send a request that may suspend the task, and repeat it while other work is in the way."""
    retry = _Retry(task, blocking=True)
    while True:
        try:
            return request()
        except Queued as queued:
            for seconds in queued.pauses:
                time.sleep(seconds)
        except StepRefused as refusal:
            if retry.may_yield(refusal) and task.attempt_state.yield_calls():
                continue
            for seconds in retry.pauses(refusal):
                time.sleep(seconds)


async def when_idle_async[T](task: Task[Any], request: Callable[[], Awaitable[T]]) -> T:
    """Async `when_idle`. It holds no thread, because the other work may need one to finish."""
    retry = _Retry(task, blocking=False)
    while True:
        try:
            return await request()
        except Queued as queued:
            for seconds in queued.pauses:
                await asyncio.sleep(seconds)
        except StepRefused as refusal:
            if retry.may_yield(refusal) and await in_thread(task.attempt_state.yield_calls):
                continue
            for seconds in retry.pauses(refusal):
                await asyncio.sleep(seconds)


class _Retry:
    def __init__(self, task: Task[Any], *, blocking: bool) -> None:
        self._task = task
        self._blocking = blocking
        self._finished = task.attempt_state.finished
        self._deadline = time.monotonic() + _TIMEOUT_SECONDS
        self._poll_seconds = 0.2

    def may_yield(self, refusal: StepRefused) -> bool:
        """Return whether the enclosing tool calls may be what is in the way."""
        return not isinstance(refusal, Pending) and bool(self._task.attempt_state.enclosing_calls())

    def pauses(self, refusal: StepRefused) -> Iterator[float]:
        """Yield pauses until the request is worth repeating, or raise the refusal."""
        if refusal is self._task.attempt_state.interruption:
            raise refusal
        return without_turn(self._task, self._pauses(refusal), blocking=self._blocking)

    def _pauses(self, refusal: StepRefused) -> Iterator[float]:
        attempt = self._task.attempt_state
        if isinstance(refusal, Pending):
            yield self._poll()
            return
        overlapped = bool(attempt.running) or attempt.finished != self._finished
        if not (overlapped or isinstance(refusal, Busy)):
            raise refusal
        while attempt.can_wait(blocking=self._blocking) and time.monotonic() < self._deadline:
            yield random.uniform(0.02, 0.06) if overlapped else 0.25
            running = attempt.running.copy()
            if all(work.is_pending for work in running) or self._task.lease_lost.is_set():
                if running:  # The API knows when a wait in place ends.
                    yield self._poll()
                if attempt.waits:
                    break
                self._finished = attempt.finished
                return
        if attempt.waits:
            raise TaskWaits(f"task {self._task.id} is waiting")
        raise refusal

    def _poll(self) -> float:
        self._deadline = time.monotonic() + _TIMEOUT_SECONDS
        seconds, self._poll_seconds = self._poll_seconds, min(self._poll_seconds * 1.5, 2.0)
        return seconds
