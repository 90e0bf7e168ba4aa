"""Keeps what a handler leaves on an event loop from ending that loop.

A loop lets SystemExit and KeyboardInterrupt pass, and one of the caller's cannot be started again.
All that a loop calls was given to one of its methods: a callback, which each step of an asyncio
task is too, or a protocol. So those methods are wrapped, and guard what comes from a handler's
context. The loop gets an ordinary error in place of the exit, logs it, and closes its connection.
"""

from __future__ import annotations

import asyncio
import functools
import os
from collections.abc import Callable, Iterator
from concurrent.futures import Future, InvalidStateError
from contextlib import contextmanager, suppress
from contextvars import Context, ContextVar
from typing import Any

from devart.signal_exits import is_by_signal

EXITS = (SystemExit, KeyboardInterrupt)

# The methods of a loop that take a callback, and its place among their arguments.
_TAKE_A_CALLBACK = {
    "call_soon": 0,
    "call_soon_threadsafe": 0,
    "call_later": 1,
    "call_at": 1,
    "add_reader": 1,
    "add_writer": 1,
    "add_signal_handler": 1,
    # By these the transports of Python's own loop call any protocol, however they got it.
    "_add_reader": 1,
    "_add_writer": 1,
}
_TAKE_A_PROTOCOL_FACTORY = (
    "create_connection",
    "create_server",
    "create_unix_connection",
    "create_unix_server",
    "create_datagram_endpoint",
    "connect_accepted_socket",
    "connect_read_pipe",
    "connect_write_pipe",
    "subprocess_exec",
    "subprocess_shell",
)
_OF_A_PROTOCOL = frozenset(
    name
    for kind in (
        asyncio.Protocol,
        asyncio.BufferedProtocol,
        asyncio.DatagramProtocol,
        asyncio.SubprocessProtocol,
    )
    for name in dir(kind)
    if not name.startswith("_")
)


class TriedToExit(Exception):
    """In place of the SystemExit or KeyboardInterrupt of what a handler left on the loop."""


class Exited(Future[None]):
    """Fails with the first exit of what one handler left on the loop."""

    def __init__(self) -> None:
        super().__init__()
        # A forked process inherits the context, but its exits are its own.
        self.process_id = os.getpid()


_exited: ContextVar[Exited] = ContextVar("devart_exited")


@contextmanager
def answering_for_exits() -> Iterator[Exited]:
    """Raise `TriedToExit` at the end of the block, if what it left on a loop has exited by then."""
    token = _exited.set(exited := Exited())
    try:
        yield exited
    finally:
        _exited.reset(token)
        if exited.done():
            exited.result()


def contain_exits(loop: asyncio.AbstractEventLoop) -> None:
    """Wrap the loop's methods. It is never undone: what a handler starts may outlive the work."""
    if getattr(loop, "_devart_contains_exits", False):
        return
    wrappers = {"create_task": _passing_on_the_handler}
    for name, place in _TAKE_A_CALLBACK.items():
        wrappers[name] = functools.partial(_guarding, _Guarded, "callback", place)
    for name in _TAKE_A_PROTOCOL_FACTORY:
        wrappers[name] = functools.partial(_guarding, _GuardedFactory, "protocol_factory", 0)
    for name, wrap in wrappers.items():
        if hasattr(loop, name):
            setattr(loop, name, wrap(getattr(loop, name)))
    vars(loop)["_devart_contains_exits"] = True


def _guarding(
    guard: type[_Guarded], keyword: str, place: int, method: Callable[..., object]
) -> Callable[..., object]:
    """Return the method so that it guards one argument, where that is to run for a handler."""

    def call(*given: Any, **named: Any) -> object:
        context: Context | None = named.get("context")
        exited = _exited.get(None) if context is None else context.get(_exited)
        if exited is not None and len(given) > place:
            given = (*given[:place], guard.of(given[place], exited), *given[place + 1 :])
        elif exited is not None and keyword in named:
            named[keyword] = guard.of(named[keyword], exited)
        return method(*given, **named)

    return call


def _passing_on_the_handler(method: Callable[..., object]) -> Callable[..., object]:
    """Return `create_task` so that a task is its handler's also with a context of its own."""

    def create_task(*given: Any, **named: Any) -> object:
        context: Context | None = named.get("context")
        if context is not None and _exited not in context and (exited := _exited.get(None)):
            context.run(_exited.set, exited)
        return method(*given, **named)

    return create_task


class _Guarded(functools.partial[Any]):
    """Stands for a callback. Through a `partial` asyncio sees its name, and what kind it is."""

    _exited: Exited

    @classmethod
    def of(cls, callback: Any, exited: Exited) -> Any:
        """Return the callback, guarded once; what is none is left for the loop to refuse."""
        if not callable(callback):
            return callback
        guarded = callback if isinstance(callback, cls) else cls(callback)
        guarded._exited = exited
        return guarded

    def __call__(self, /, *given: Any, **named: Any) -> Any:
        try:
            return super().__call__(*given, **named)
        except EXITS as end:
            if is_by_signal(end) or self._exited.process_id != os.getpid():
                raise
            with suppress(InvalidStateError):  # it is not the first
                self._exited.set_exception(_in_place_of(end))
            raise _in_place_of(end) from end


class _GuardedFactory(_Guarded):
    """Stands for a factory of protocols, which a loop such as uvloop calls without a callback."""

    def __call__(self, /, *given: Any, **named: Any) -> Any:
        protocol = super().__call__(*given, **named)
        for name in _OF_A_PROTOCOL:
            with suppress(AttributeError):  # it has no such method, or has slots
                setattr(protocol, name, _Guarded.of(getattr(protocol, name), self._exited))
        return protocol


def _in_place_of(end: BaseException) -> TriedToExit:
    error = TriedToExit(f"what a handler left on the event loop raised {end!r}")
    error.__cause__ = end
    return error
