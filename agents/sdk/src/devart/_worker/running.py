"""The tasks that occupy a worker's slots, and those whose handlers have outlived their lease."""

from __future__ import annotations

import threading
import time

from devart._core.models import Task


class Running:
    """Tracks which tasks have a slot.

    Args:
        concurrency: the number of slots.
        abandon_seconds: how long a handler keeps its slot after its lease is lost.
    """

    def __init__(self, concurrency: int, abandon_seconds: float) -> None:
        self._concurrency = concurrency
        self._abandon_seconds = abandon_seconds
        self._lock = threading.Lock()
        self._tasks: set[Task] = set()
        self._lost_at: dict[Task, float] = {}
        self.abandoned: set[Task] = set()
        """The tasks that have lost their slot, while their handlers still run."""

    def add(self, task: Task) -> None:
        """Note that a task has a slot."""
        with self._lock:
            self._tasks.add(task)

    def remove(self, task: Task) -> bool:
        """Note that a task's handler has returned, and return whether it still had its slot."""
        with self._lock:
            had_slot = task in self._tasks
            self._tasks.discard(task)
            self._lost_at.pop(task, None)
            self.abandoned.discard(task)
            return had_slot

    def abandon_overdue(self) -> list[Task]:
        """Return the tasks whose time is up. The caller frees their slots."""
        now = time.monotonic()
        with self._lock:
            overdue = [
                task
                for task in self._tasks
                if task.lease_lost.is_set()
                and now - self._lost_at.setdefault(task, now) >= self._abandon_seconds
            ]
            self._tasks.difference_update(overdue)
            self.abandoned.update(overdue)
            return overdue

    def full_at(self) -> int | None:
        """Return the number of slots if all are taken."""
        return self._concurrency if len(self._tasks) >= self._concurrency else None
