"""Keeps what a handler leaves on an event loop from ending that loop.

A loop lets SystemExit and KeyboardInterrupt pass, and one of the caller's cannot be started again.
So what it calls for a handler is guarded (guarded_loop.py): the loop gets an ordinary error in
place of the exit, logs it, and closes its connection.
"""

from __future__ import annotations

import asyncio
import functools
import os
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import Future, InvalidStateError
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from typing import Any

from devart.signal_exits import is_by_signal

EXITS = (SystemExit, KeyboardInterrupt)


class TriedToExit(Exception):
    """In place of the SystemExit or KeyboardInterrupt of what a handler left on the loop."""


class Exited(Future[None]):
    """Fails with the first exit of what one handler left on the loop."""

    what = "what a handler left on the event loop"

    def __init__(self) -> None:
        super().__init__()
        self._process_id = os.getpid()
        self.after_each_call: Callable[[], None] | None = None
        """Called whenever the loop has called something of the handler's."""

    def answers_for(self, end: BaseException) -> bool:
        """Whether this exit is kept from the loop. Those of a forked process are its own."""
        return self._process_id == os.getpid() and not is_by_signal(end)

    def in_place_of(self, end: BaseException) -> TriedToExit:
        """Return the error that stands for an exit."""
        error = TriedToExit(f"{self.what} raised {end!r}")
        error.__cause__ = end
        return error


exited_of_context: ContextVar[Exited] = ContextVar("devart_exited")


class _Calling(threading.local):
    exited: Exited | None = None


calling = _Calling()
"""For which handler this thread's loop calls something now, whatever context that goes on in."""


@contextmanager
def answering_for_exits() -> Iterator[Exited]:
    """Raise `TriedToExit` at the end of the block, if what it left on a loop has exited by then."""
    token = exited_of_context.set(exited := Exited())
    try:
        yield exited
    finally:
        exited_of_context.reset(token)
        if exited.done():
            exited.result()


class Guarded(functools.partial[Any]):
    """Stands for a callback. Through a `partial` asyncio sees its name, and what kind it is."""

    exited: Exited

    @classmethod
    def of(cls, callback: Any, exited: Exited) -> Any:
        """Return the callback, guarded once."""
        guarded = callback if isinstance(callback, cls) else cls(callback)
        guarded.exited = exited
        return guarded

    @property
    def __self__(self) -> object:
        """By this asyncio's debug mode names the task whose step is slow."""
        return self.func.__self__  # type: ignore[attr-defined]

    def __call__(self, /, *given: Any, **named: Any) -> Any:
        """Call it for its handler."""
        exited, outer = self.exited, calling.exited
        # For the copies that done callbacks take. Not for longer: others may share the context.
        token = None if exited_of_context.get(None) is exited else exited_of_context.set(exited)
        calling.exited = exited
        try:
            return super().__call__(*given, **named)
        except EXITS as end:
            if not exited.answers_for(end):
                raise
            raise self._fail(end) from end
        finally:
            calling.exited = outer
            if token is not None:
                exited_of_context.reset(token)
            if exited.after_each_call is not None:
                exited.after_each_call()

    def _fail(self, end: BaseException) -> TriedToExit:
        with suppress(InvalidStateError):  # it is not the first
            self.exited.set_exception(self.exited.in_place_of(end))
        # Python's transport has let the exit pass, and would call its protocol again and again.
        if isinstance(transport := getattr(self, "__self__", None), asyncio.BaseTransport):
            transport.close()
        return self.exited.in_place_of(end)
