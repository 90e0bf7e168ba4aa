"""Letting parallel steps and tool calls finish before a task waits.

The database refuses to suspend a task while one of them runs, so the request is repeated.
"""

from __future__ import annotations

import asyncio
import random
import time
from collections.abc import Awaitable, Callable, Iterator
from typing import Any, TypeVar

from devart._core.errors import StepRefused
from devart._core.models import Task

_T = TypeVar("_T")

# Ends a deadlock that cannot be detected, such as a step that joins the waiting thread.
_TIMEOUT_SECONDS = 900.0


class Busy(StepRefused):
    """The API reports that other steps or tool calls are running."""


def when_idle(task: Task[Any], request: Callable[[], _T]) -> _T:
    """Send a request that may suspend the task, and repeat it while other work is in the way."""
    retry = _Retry(task, blocking=True)
    while True:
        try:
            return request()
        except StepRefused as refusal:
            for seconds in retry.pauses(refusal):
                time.sleep(seconds)


async def when_idle_async(task: Task[Any], request: Callable[[], Awaitable[_T]]) -> _T:
    """Async `when_idle`. It holds no thread, because the other work may need one to finish."""
    retry = _Retry(task, blocking=False)
    while True:
        try:
            return await request()
        except StepRefused as refusal:
            for seconds in retry.pauses(refusal):
                await asyncio.sleep(seconds)


class _Retry:
    def __init__(self, task: Task[Any], *, blocking: bool) -> None:
        self._task = task
        self._blocking = blocking
        self._finished = task.attempt_state.finished
        self._deadline = time.monotonic() + _TIMEOUT_SECONDS

    def pauses(self, refusal: StepRefused) -> Iterator[float]:
        """Yield pauses until the request is worth repeating, or raise the refusal."""
        attempt = self._task.attempt_state
        overlapped = bool(attempt.running) or attempt.finished != self._finished
        if not (overlapped or isinstance(refusal, Busy)):
            raise refusal
        while attempt.can_wait(blocking=self._blocking) and time.monotonic() < self._deadline:
            yield random.uniform(0.02, 0.06) if overlapped else 0.25
            if not attempt.running or self._task.lease_lost.is_set():
                self._finished = attempt.finished
                return
        raise refusal
