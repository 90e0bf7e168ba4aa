"""The names of a task's steps and waits, by which each attempt finds what another one saved."""

from __future__ import annotations

import asyncio
import contextlib
import os
import threading
from collections.abc import Iterator, Mapping
from contextvars import ContextVar

# Who calls: the process, the thread, and the asyncio task in it.
_Line = tuple[int, int, object]

# Who awaits what runs in a thread for them.
_awaited_by: ContextVar[_Line | None] = ContextVar("devart_awaited_by", default=None)


class StepNames:
    """Gives the steps of one attempt, or those inside one step or tool call, their names.

    A name that comes again is counted, in the order in which the handler calls. What runs beside
    the handler, in threads, asyncio tasks or processes, has another order each time: there a name
    that comes again is refused, for the next attempt would take one step's result for another's.

    May be copied, and sent to another process, with the task.
    """

    def __init__(self, taken: Mapping[str, list[bool]] | None = None) -> None:
        self._handler: _Line | None = None if taken is None else (0, 0, None)  # of no process
        self._counts: dict[str, int] = {}
        # Whether the handler itself gave them. No lock: a process may be forked at any time.
        self._taken = dict(taken or {})
        # By name, the key that the handler gave.
        self._keys: dict[str, str] = {}
        self._unsure: dict[str, tuple[str, str | None]] = {}
        # The keys of the steps that have not failed.
        self._used: dict[str, object] = {}

    def follow(self) -> None:
        """Note that the caller is about to run the handler."""
        self._handler = caller_line()

    def next(self, key: str) -> str | None:
        """Return the name of the next step with this key.

        None where another attempt could not tell it from another step.
        """
        if key in self._unsure:
            return self._unsure[key][0]
        caller = caller_line()
        self._handler = self._handler or caller
        mine = [caller == self._handler]
        count = self._counts.get(key, 1)
        while (holder := self._taken.setdefault(name := _counted(key, count), mine)) is not mine:
            if not (holder[0] and mine[0]):
                return None
            count += 1
        self._counts[key], self._keys[name] = count, key
        return name

    def repeats(self, key: str) -> bool:
        """Note a step with this key, and return whether there is one that has not failed."""
        mine = object()
        return self._used.setdefault(key, mine) is not mine

    def note_failed(self, name: str) -> None:
        """Note that a step has failed, so that its key may be used again."""
        self._used.pop(self._keys[name], None)

    def skip(self, name: str) -> None:
        """Use up the name of a step inside a replayed tool call."""
        self._taken.setdefault(name, [caller_line() == self._handler])

    def note_unsure(self, name: str, error: str | None) -> None:
        """Note that what the handler does next under this step's key is the same step.

        `error` says how a step for once failed; None when it may not have begun.
        """
        self.note_failed(name)
        self._unsure[self._keys[name]] = name, error

    def error_of(self, name: str) -> str | None:
        """Return how the step for once failed that begins again; None when it does not."""
        _, error = self._unsure.get(self._keys[name], (None, None))
        return error

    def note_done(self, name: str) -> None:
        """Note that a step is done: the next one with its key is another."""
        self._unsure.pop(self._keys[name], None)
        self.repeats(self._keys[name])

    def __copy__(self) -> StepNames:
        return self

    def __deepcopy__(self, _: object) -> StepNames:
        return self

    def __reduce__(self) -> tuple[type[StepNames], tuple[dict[str, list[bool]]]]:
        return StepNames, (dict(self._taken),)


@contextlib.contextmanager
def awaited_by_caller(line: _Line | None = None) -> Iterator[None]:
    """Let what is copied of the context in this block count as the caller, or as `line`."""
    token = _awaited_by.set(line or caller_line())
    try:
        yield
    finally:
        _awaited_by.reset(token)


def caller_line() -> _Line:
    """Return who calls."""
    if (awaiting := _awaited_by.get()) is not None:
        return awaiting
    try:
        task = asyncio.current_task()
    except RuntimeError:  # no event loop runs here
        task = None
    return os.getpid(), threading.get_ident(), task


def _counted(key: str, count: int) -> str:
    return key if count == 1 else f"{key}#{count}"
