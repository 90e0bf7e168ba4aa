"""The state that the threads and coroutines of one attempt share."""

from __future__ import annotations

import contextlib
import heapq
import itertools
import os
import threading
import time
from collections import deque
from collections.abc import Callable, Iterator
from contextvars import ContextVar
from typing import Any

from devart._core.step_names import StepNames

_enclosing: ContextVar[tuple[Work, ...]] = ContextVar("devart_enclosing", default=())
_handled: set[Attempt] = set()
# Holds the time of this process's latest fork.
_forked: deque[float] = deque([0.0], maxlen=1)
if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=lambda: _forked.append(time.time()))


class _Numbering:
    def __init__(self) -> None:
        self._occurrences: dict[bytes, Iterator[int]] = {}
        self._unused: dict[bytes, list[int]] = {}

    def next_occurrence(self, digest: bytes) -> int:
        """Return the number of a tool call or a child among those with the same digest."""
        with contextlib.suppress(KeyError, IndexError):
            return heapq.heappop(self._unused[digest])
        return next(self._occurrences.setdefault(digest, itertools.count(1)))

    def release_occurrence(self, digest: bytes, number: int) -> None:
        """Let `next_occurrence` return a number again."""
        heapq.heappush(self._unused.setdefault(digest, []), number)


class Attempt(_Numbering):
    """One attempt at a task. It uses no locks, because a process may fork at any time.

    Attributes:
        started: when it began, from `time.time`.
        waits: whether the task has started to wait.
        gateway_key: this attempt's key, once it was requested.
        has_task_token: whether a token for the task was requested.
        was_pickled: whether another process may have a copy of it.
        lease_confirmed: when the API last accepted a request about steps, from `time.monotonic`.
        is_reporting: whether the request that ends it is under way.
        missed_heartbeat: whether a heartbeat failed during it.
        running: the steps and tool calls that are starting or running, and have not yielded.
        finished: grows whenever one of them finishes.
        has_unfinished_call: whether a tool call ended without a recorded outcome.
        interruption: an error from a tool that ends the attempt, even if a framework catches it.
        replayed_steps: the keys of the steps that were replayed.
        recorded_steps: the task's steps, once the API has said whether it has any.
        journals: what tools changed in each context and each variable, by its identity.
        has_company: whether another handler has run in this process at the same time.
        changed_in_owners: the fields of `self` that tools have changed, such as `self.count`.
        has_unique_names: False if an older SDK began the task, which then keeps its names. None
            until the first step or tool call.
        is_draining: returns whether the worker is shutting down.
        process_id: the process that claimed the task; None in a pickled copy.
        outputs: holds the state of the attempt's stream, once it has one.
        files: holds the state of its workspaces and sandboxes, once it has any.
        on_end: closes its workspaces.
    """

    def __init__(self) -> None:
        super().__init__()
        self.started = time.time()
        self.waits = False
        self.gateway_key: str | None = None
        self.has_task_token = False
        self.was_pickled = False
        self.lease_confirmed = 0.0
        self.is_reporting = False
        self.missed_heartbeat = False
        self.running: set[Work] = set()
        self.finished = 0
        self.has_unfinished_call = False
        self.interruption: Exception | None = None
        self.replayed_steps: list[str] = []
        self.recorded_steps: object = None
        self.journals: dict[object, Any] = {}
        self.has_company = False
        self.changed_in_owners: set[str] = set()
        self.has_unique_names: bool | None = None
        self.is_draining: Callable[[], bool] = lambda: False
        self.process_id: int | None = os.getpid()
        self.outputs: dict[object, Any] = {}
        self.files: dict[type, Any] = {}
        self.on_end: Callable[[], None] = lambda: None
        self._has_handler = False

    @contextlib.contextmanager
    def handling(self) -> Iterator[None]:
        """Run a handler in this block. The attempt ends with it."""
        self._has_handler = True
        _handled.add(self)
        for other in _handled.copy() - {self}:
            if other.process_id == self.process_id:
                self.has_company = other.has_company = True
        try:
            yield
        finally:
            _handled.discard(self)
            self.on_end()

    @contextlib.contextmanager
    def reporting(self) -> Iterator[None]:
        """Report the attempt's end in this block. Its lease ends before the response arrives."""
        self.is_reporting = True
        try:
            yield
        finally:
            self.is_reporting = False

    def is_seen_elsewhere(self) -> bool:
        """Return whether there may be requests for the task that this process does not send."""
        is_shared = self.was_pickled or _forked[0] >= self.started
        return bool(is_shared or self.gateway_key or self.has_task_token or self.files)

    def note_reported(self) -> None:
        """End an attempt that has no handler, because its task has left the agent."""
        if not self._has_handler:
            self.on_end()

    def enclosing(self) -> list[Work]:
        """Return the steps and tool calls that the caller is a part of, the outermost first."""
        return [work for work in _enclosing.get() if work.is_open and work.attempt is self]

    def enclosing_calls(self) -> list[Work]:
        """Return the tool calls among `enclosing`."""
        return [work for work in self.enclosing() if work.call_id is not None]

    def note_step(self, name: str) -> None:
        """Note a step's name in the enclosing calls, whose replay must use it up too."""
        for work in () if self.has_unique_names else self.enclosing_calls():
            work.steps.append(name)

    def interrupt(self, error: Exception, spare: Work | None = None) -> Exception:
        """End the attempt and the enclosing calls except `spare`. Return the error to raise."""
        self.interruption = self.interruption or error
        for work in self.enclosing_calls():
            work.is_incomplete |= work is not spare
        return error

    def yield_calls(self) -> bool:
        """Let the task wait inside the enclosing tool calls. Return whether any of them yielded."""
        in_the_way = [work for work in self.enclosing() if work in self.running]
        if not all(work.call_id for work in in_the_way):
            return False  # A step cannot yield.
        for work in in_the_way:
            work.send_yield()
            self.finished += 1
            self.running.discard(work)
        return bool(in_the_way)

    def can_wait(self, *, blocking: bool) -> bool:
        """Return whether the running work can finish while the caller waits for it."""
        return not self.has_unfinished_call and not any(
            work in _enclosing.get() or (blocking and work.thread == threading.get_ident())
            for work in self.running.copy()
        )

    def __deepcopy__(self, _: object) -> Attempt:
        return self

    def __reduce__(self) -> tuple[type[Attempt], tuple[()], dict[str, None]]:
        self.was_pickled = True
        return Attempt, (), {"process_id": None}


class Work(_Numbering):
    """A step or a tool call, which must finish or yield before its task can wait.

    Attributes:
        key: identifies it in every attempt.
        send_yield: tells the API that a tool call yields.
        is_once: whether its effect is `once`.
        call_id: the id of a tool call that has begun.
        enclosing: the work that it is a part of.
        steps: the names of the steps inside a tool call.
        scope: ends the names of the steps directly inside it.
        names: the names of those steps.
        is_open: whether it is starting or running.
        is_pending: whether it waits in place for an approval.
        is_incomplete: whether something inside it ended the attempt.
        is_replayable: False for a tool with `replay=False`.
        is_pure: whether it is a call of a `pure` tool.
        changes: the workspace's name and the id of each stored change that it owns.
        on_finish: ends its turn in the workspaces.
    """

    def __init__(
        self,
        attempt: Attempt,
        key: str,
        send_yield: Callable[[], None] = lambda: None,
        *,
        is_once: bool = False,
    ) -> None:
        super().__init__()
        self.attempt = attempt
        self.key = key
        self.send_yield = send_yield
        self.is_once = is_once
        self.call_id: str | None = None
        self.thread: int | None = None
        self.enclosing: list[Work] = []
        self.steps: list[str] = []
        self.scope = key
        self.names = StepNames()
        self.is_open = False
        self.is_pending = False
        self.is_incomplete = False
        self.is_replayable = True
        self.is_pure = False
        self.changes: list[tuple[str, str]] = []
        self.on_finish: Callable[[], None] = lambda: None

    def enter(self) -> None:
        """Mark the caller, and whatever inherits its context, as part of this work."""
        self.thread = threading.get_ident()
        self.enclosing = [work for work in self.attempt.enclosing() if work is not self]
        _enclosing.set((*self.enclosing, self))

    def leave(self) -> None:
        """Undo `enter` for work that continues in another coroutine."""
        _enclosing.set(tuple(self.enclosing))

    def start(self) -> None:
        """Count the work as running. Call this before asking the API to begin it."""
        self.is_open = True
        self.attempt.running.add(self)

    def withdraw(self) -> None:
        """Undo `start` for work that did not begin."""
        self.is_open = False
        self.attempt.running.discard(self)

    def finish(self) -> None:
        """Stop counting the work as running."""
        self.attempt.finished += 1
        self.withdraw()
        self.on_finish()
