"""The task that a handler works on, for whatever it calls."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Iterator
from contextvars import ContextVar
from enum import Enum
from typing import Any, Final

from devart._core.models import Task


class NoTask(Enum):
    """The type of `NO_TASK`."""

    NO_TASK = "no task"


NO_TASK: Final = NoTask.NO_TASK
"""Pass this as `task` to bill no task while the agent is running."""

# With the process that works on it. One that is forked meanwhile inherits the context, and a pool
# keeps such a process for the work of all tasks.
_task_in_hand: ContextVar[tuple[Task, int] | None] = ContextVar("devart_task_in_hand", default=None)


def task_in_hand() -> Task | None:
    """Return the task whose handler is running here, or None.

    Known in the handler itself, in the coroutines that it awaits, in asyncio tasks that it starts,
    under `asyncio.to_thread` and in `TaskThreads`; not in threads that it starts by other means,
    nor in other processes.
    """
    task, process_id = _task_in_hand.get() or (None, None)
    return task if process_id == os.getpid() else None


def given_or_in_hand(task: Task[Any] | None) -> Task[Any]:
    """Return `task`, or else the running handler's."""
    found = task or task_in_hand()
    if found is None:
        raise RuntimeError(
            "no current task in this thread: pass task=task, or start the thread with "
            "devart.TaskThreads or asyncio.to_thread"
        )
    return found


def forked_from_a_handler() -> bool:
    """Whether this process was forked while a handler ran, and so may work for any task."""
    _, process_id = _task_in_hand.get() or (None, os.getpid())
    return process_id != os.getpid()


@contextlib.contextmanager
def in_hand(task: Task) -> Iterator[None]:
    """Make `task` the one in hand for the length of a `with` block."""
    task.step_names.follow()
    token = _task_in_hand.set((task, os.getpid()))
    try:
        yield
    finally:
        _task_in_hand.reset(token)
