"""Keeps the asyncio tasks that a handler starts from ending the event loop.

asyncio raises a task's SystemExit and KeyboardInterrupt through the loop, past whoever awaits the
task. A loop of the caller's cannot be started again, so they must not get that far.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine, Generator
from typing import Any

from devart.task_in_hand import task_in_hand


class TriedToExit(BaseException):
    """In place of an asyncio task's SystemExit or KeyboardInterrupt; like them, no `Exception`."""


def contain_exits(loop: asyncio.AbstractEventLoop) -> None:
    """Make such a task raise `TriedToExit`; the loop's other tasks are made as before.

    It is never undone: what a handler starts may outlive the work.
    """
    before = loop.get_task_factory()
    if not isinstance(before, _TaskFactory):
        loop.set_task_factory(_TaskFactory(before))


class _TaskFactory:
    def __init__(self, before: Callable[..., asyncio.Future[Any]] | None) -> None:
        self._before = before

    def __call__(self, loop: asyncio.AbstractEventLoop, coroutine: Any, **options: Any) -> Any:
        if task_in_hand() is not None and asyncio.iscoroutine(coroutine):
            coroutine = _Contained(coroutine)
        if self._before is None:
            return asyncio.Task(coroutine, loop=loop, **options)
        return self._before(loop, coroutine, **options)


class _Contained(Coroutine[Any, Any, Any]):
    """Stands for a coroutine. An `async def` would not pass on a cancellation before its start."""

    def __init__(self, coroutine: Any) -> None:
        self._coroutine = coroutine

    def send(self, value: object) -> Any:
        return _step(self._coroutine.send, value)

    def throw(self, *error: Any) -> Any:
        return _step(self._coroutine.throw, *error)

    def close(self) -> None:
        self._coroutine.close()

    def __await__(self) -> Generator[Any, Any, Any]:
        return self

    def __next__(self) -> Any:
        return self.send(None)

    def __getattr__(self, name: str) -> Any:
        """Show the coroutine's name and frame, which asyncio and anyio look at."""
        return getattr(self._coroutine, name)


def _step(resume: Callable[..., object], *given: object) -> object:
    try:
        return resume(*given)
    except (SystemExit, KeyboardInterrupt) as end:
        raise TriedToExit(f"an asyncio task raised {end!r}") from end
