"""A new thread for each task, started ahead of time.

`Thread.start` waits until the thread runs, which on a busy machine takes longer than a quick task.
Reusing threads would pass one handler's thread-local state on to the next.
"""

from __future__ import annotations

import threading
from collections.abc import Callable
from contextlib import suppress
from contextvars import copy_context
from queue import SimpleQueue


class SpareThreads:
    """Each thread runs one function and then starts a spare, of which at most `most` are kept."""

    def __init__(self, most: int) -> None:
        self._most = most
        self._spares = 0
        self._lock = threading.Lock()
        self._jobs: SimpleQueue[tuple[Callable[[], None], str] | None] = SimpleQueue()
        self._running: SimpleQueue[None] = SimpleQueue()
        self._handed_over = 0

    def start(self, work: Callable[[], None], name: str) -> None:
        """Run `work` in an unused thread. Raises `RuntimeError` if the system has none left."""
        with self._lock:
            if self._spares > 0:
                self._spares -= 1
                self._handed_over += 1
                self._jobs.put((work, name))
                return
        threading.Thread(target=self._run, args=(work,), name=name, daemon=True).start()

    def wait_until_running(self) -> None:
        """Wait until all work has begun. Call it from the one thread that calls `start`."""
        while self._handed_over > 0:
            self._running.get()
            self._handed_over -= 1

    def close(self) -> None:
        """End the spares."""
        with self._lock:
            for _ in range(self._spares):
                self._jobs.put(None)
            self._most = self._spares = 0

    def _run(self, work: Callable[[], None]) -> None:
        # Where threads inherit a context, the spare must not get the handler's.
        copy_context().run(work)
        with self._lock:
            if self._spares >= self._most:
                return
        with suppress(RuntimeError):  # `start` reports a lack of threads
            threading.Thread(target=self._stand_by, name="devart-spare", daemon=True).start()

    def _stand_by(self) -> None:
        with self._lock:
            if self._spares >= self._most:
                return
            self._spares += 1
        if (job := self._jobs.get()) is not None:
            work, threading.current_thread().name = job
            self._running.put(None)
            self._run(work)
