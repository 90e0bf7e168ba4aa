"""Letting overlapping calls and steps use the files one at a time, in their order of arrival.

Turns nest: a holder admits the work inside it, and other work only while it is paused. Nothing here
blocks. Callers get pauses to sleep for, so that a waiting coroutine holds no thread.
"""

from __future__ import annotations

import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from devart._core.attempt import Work
from devart._core.errors import StepRefused

# How long a replay waits for a call that came before it. After one wait in vain, the attempt has
# left the record, and more are likely.
_GRACE_SECONDS = 2.0
_LATER_GRACE_SECONDS = 0.1
_PAUSE_SECONDS = 0.005
# Ends a deadlock that cannot be detected, such as two calls that wait for each other.
_TIMEOUT_SECONDS = 3900.0


class Queued(Exception):
    """It is another call's turn. Repeat the request after the `pauses`."""

    def __init__(self, pauses: Iterator[float]) -> None:
        super().__init__("it is another call's turn in the workspace")
        self.pauses = pauses


@dataclass
class _Ticket:
    is_blocking: bool
    is_waiting: bool = True
    # Set when it lets others go first, until one of them has.
    deferred_at: float | None = None


class Turns:
    """The turns of one attempt. `check` raises if the attempt has ended."""

    def __init__(self, check: Callable[[], None]) -> None:
        self._check = check
        self._lock = threading.RLock()
        self._queue: dict[Work, _Ticket] = {}
        self._holders: set[Work] = set()
        self._paused: Counter[Work] = Counter()
        self._resuming: dict[Work, None] = {}
        self._grace = _GRACE_SECONDS
        self._taken_at = time.monotonic()

    def join(self, work: Work, *, blocking: bool) -> None:
        """Get a place in the queue."""
        with self._lock:
            self._queue[work] = _Ticket(blocking)

    def leave(self, work: Work) -> None:
        """Give up the place in the queue."""
        with self._lock:
            self._queue.pop(work, None)

    def take(self, work: Work) -> bool:
        """Take the turn or raise `Queued`. Return whether it is still worth deferring."""
        with self._lock:
            if work not in self._queue or not self._is_next(work):
                raise self._queued(work)
            ticket = self._queue[work]
            ticket.is_waiting, self._taken_at = False, time.monotonic()
            self._holders.add(work)
            if ticket.deferred_at is not None:
                self._grace = min(self._grace, _LATER_GRACE_SECONDS)
            return ticket.deferred_at is None

    def defer(self, work: Work) -> Queued:
        """Let other work go first. Return the error to raise."""
        with self._lock:
            if work in self._queue:
                self._queue[work].deferred_at = time.monotonic()
            return self._queued(work)

    def note_change(self) -> None:
        """Let deferred work try again, since the files have changed."""
        with self._lock:
            for ticket in self._queue.values():
                ticket.deferred_at = None

    def release(self, work: Work) -> None:
        """End a turn."""
        with self._lock:
            self._holders.discard(work)

    def holding(self, works: list[Work]) -> list[Work]:
        """Return those that have a turn."""
        return [work for work in works if work in self._holders]

    def active(self) -> list[Work]:
        """Return the holders that are not paused."""
        with self._lock:
            return [work for work in self._holders if not self._paused[work]]

    def pause(self, works: list[Work]) -> None:
        """Admit other work beside these holders, of which each encloses the next."""
        with self._lock:
            self._paused.update(works)

    def resume(self, works: list[Work], *, blocking: bool, force: bool = False) -> bool:
        """Undo `pause` unless other work has the turn. Return whether it was undone."""
        with self._lock:
            work = works[-1]
            self._resuming.setdefault(work)
            # A blocking caller may be holding up the event loop of the others.
            ready = (
                it for it in ([work] if blocking else self._resuming) if not self._in_the_way(it)
            )
            if not force and next(ready, None) is not work:
                return False
            del self._resuming[work]
            self._paused -= Counter(works)
            return True

    def wait(self, work: Work, is_over: Callable[[], bool], *, blocking: bool) -> Iterator[float]:
        """Yield pauses until `is_over`, or raise if that cannot happen."""
        began = time.monotonic()
        while not is_over():
            self._check()
            problem = None
            if blocking and any(
                it.thread == threading.get_ident() for it in self._in_the_way(work)
            ):
                problem = (
                    "a plain tool or step blocks the event loop while an async one has its turn in "
                    "the workspace. Define its function with async def"
                )
            elif time.monotonic() - max(began, self._taken_at) > _TIMEOUT_SECONDS:
                problem = (
                    "a tool or step has waited over an hour for its turn in the workspace. Calls "
                    "must not wait for each other, and must start threads with devart.TaskThreads"
                )
            if problem:
                raise work.attempt.interrupt(StepRefused(problem))
            yield _PAUSE_SECONDS

    def _queued(self, work: Work) -> Queued:
        ticket = self._queue.get(work, _Ticket(False))  # A cancelled coroutine has left.
        ticket.is_waiting = True
        return Queued(self.wait(work, lambda: self._is_next(work), blocking=ticket.is_blocking))

    def _in_the_way(self, work: Work) -> list[Work]:
        own = (*work.enclosing, work)
        return [it for it in self.active() if it not in own and work not in it.enclosing]

    def _is_next(self, work: Work) -> bool:
        with self._lock:
            own = self._queue[work]
            is_early = own.deferred_at and time.monotonic() < own.deferred_at + self._grace
            if is_early or self._in_the_way(work):
                return False
            rivals = (
                it
                for it, ticket in self._queue.items()
                if it is work
                or (
                    ticket.is_waiting
                    and not (own.is_blocking and it.thread == work.thread)
                    and not self._in_the_way(it)
                )
            )
            return min(rivals, key=lambda it: self._queue[it].deferred_at is not None) is work
