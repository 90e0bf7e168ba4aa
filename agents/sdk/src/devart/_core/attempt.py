"""The state that the threads and coroutines of one attempt share."""

from __future__ import annotations

import itertools
import threading
from collections.abc import Iterator
from contextvars import ContextVar

_enclosing: ContextVar[frozenset[Work]] = ContextVar("devart_enclosing", default=frozenset())


class Attempt:
    """One attempt at a task. It uses no locks, because a process may fork at any time.

    Attributes:
        waits: whether the task has started to wait.
        gateway_key: this attempt's key, once it was requested.
        running: the steps and tool calls that are starting or running.
        finished: grows whenever one of them finishes.
        has_unfinished_call: whether a tool call ended without a recorded outcome.
        interruption: an error from a tool that ends the attempt, even if a framework catches it.
    """

    def __init__(self) -> None:
        self.waits = False
        self.gateway_key: str | None = None
        self.running: set[Work] = set()
        self.finished = 0
        self.has_unfinished_call = False
        self.interruption: Exception | None = None
        self._occurrences: dict[bytes, Iterator[int]] = {}

    def next_occurrence(self, digest: bytes) -> int:
        """Return a tool call's number among the calls with the same digest."""
        return next(self._occurrences.setdefault(digest, itertools.count(1)))

    def can_wait(self, *, blocking: bool) -> bool:
        """Return whether the running work can finish while the caller waits for it."""
        return not self.has_unfinished_call and not any(
            work in _enclosing.get() or (blocking and work.thread == threading.get_ident())
            for work in self.running.copy()
        )

    def __deepcopy__(self, _: object) -> Attempt:
        return self

    def __reduce__(self) -> tuple[type[Attempt], tuple[()]]:
        return Attempt, ()


class Work:
    """A step or a tool call, which must finish before its task can wait."""

    def __init__(self, attempt: Attempt) -> None:
        self._attempt = attempt
        self.thread: int | None = None

    def enter(self) -> None:
        """Mark the caller, and whatever inherits its context, as part of this work."""
        self.thread = threading.get_ident()
        _enclosing.set((_enclosing.get() & self._attempt.running) | {self})

    def leave(self) -> None:
        """Undo `enter` for work that continues in another coroutine."""
        _enclosing.set(_enclosing.get() - {self})

    def start(self) -> None:
        """Count the work as running. Call this before asking the API to begin it."""
        self._attempt.running.add(self)

    def withdraw(self) -> None:
        """Undo `start` for work that did not begin."""
        self._attempt.running.discard(self)

    def finish(self) -> None:
        """Stop counting the work as running."""
        self._attempt.finished += 1
        self.withdraw()
