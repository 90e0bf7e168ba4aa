"""Threads that know for which task they work."""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from contextvars import copy_context
from functools import partial
from typing import ParamSpec, TypeVar

_P = ParamSpec("_P")
_T = TypeVar("_T")


class TaskThreads(ThreadPoolExecutor):
    """A `ThreadPoolExecutor` whose jobs have the current task of the handler that submits them.

    ::

        with TaskThreads(4) as threads:
            list(threads.map(read_page, pages))

    `spend`, `step` and `gateway` then work in those jobs, as under `asyncio.to_thread`. One
    executor can serve many tasks.
    """

    def submit(self, fn: Callable[_P, _T], /, *args: _P.args, **kwargs: _P.kwargs) -> Future[_T]:
        """Submit a job that runs in a copy of the caller's context."""
        return super().submit(copy_context().run, partial(fn, *args, **kwargs))
