"""Keeps what a handler leaves on an event loop from ending that loop.

A loop lets SystemExit and KeyboardInterrupt pass, and one of the caller's cannot be started again.
All that a loop calls was given to one of its methods: a callback, which each step of an asyncio
task is too, or a protocol. So those methods are wrapped, and guard what comes from a handler's
context. The loop gets an ordinary error in place of the exit, logs it, and closes its connection.
"""

from __future__ import annotations

import asyncio
import functools
import inspect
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
# Methods that take a factory of protocols. Python's loop may hear of the end of a child from a
# thread, which has no handler's context, so for these `_add_reader` does not do.
_START_A_CHILD = ("subprocess_exec", "subprocess_shell")
_CONNECT = (
    "create_connection",
    "create_server",
    "create_unix_connection",
    "create_unix_server",
    "create_datagram_endpoint",
    "connect_accepted_socket",
    "connect_read_pipe",
    "connect_write_pipe",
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
    for name, place in _TAKE_A_CALLBACK.items():
        if hasattr(loop, name):
            setattr(loop, name, _guarding(_Guarded, "callback", place, getattr(loop, name)))
    for name in _START_A_CHILD if hasattr(loop, "_add_reader") else _START_A_CHILD + _CONNECT:
        setattr(loop, name, _guarding(_GuardedFactory, "protocol_factory", 0, getattr(loop, name)))
    vars(loop)["_devart_contains_exits"] = True


def _guarding(
    guard: type[_Guarded], keyword: str, place: int, method: Callable[..., object]
) -> Callable[..., object]:
    """Return the method so that it guards one argument, where that is to run for a handler."""

    def call(*given: Any, **named: Any) -> object:
        by_place = len(given) > place
        callback = given[place] if by_place else named.get(keyword)
        context: Context | None = named.get("context")
        exited = _of_the_caller() if context is None else _of_the_callback(callback, context)
        if exited is None or not callable(callback):  # what is none is left for the loop to refuse
            return method(*given, **named)
        guarded = guard.of(callback, exited)
        if by_place:
            return method(*given[:place], guarded, *given[place + 1 :], **named)
        return method(*given, **{**named, keyword: guarded})

    return call


def _of_the_caller() -> Exited | None:
    """Return that of the handler for which the code runs now."""
    loop = asyncio._get_running_loop()
    task = None if loop is None else asyncio.current_task(loop)
    return getattr(task, "_devart_exited", None) or _exited.get(None)


def _of_the_callback(callback: object, context: Context) -> Exited | None:
    """Return that of the handler for which a callback is to run in this context.

    An asyncio task is the handler's that starts it, whatever context it is given. That is noted on
    the task, since others may share the context.
    """
    exited = context.get(_exited)
    task = getattr(callback, "__self__", None)
    if not isinstance(task, asyncio.Task):
        return exited
    if _is_new(task) and (starter := _of_the_caller()) is not exited:
        task._devart_exited = starter  # type: ignore[attr-defined]
    return getattr(task, "_devart_exited", None) or exited


def _is_new(task: asyncio.Task[Any]) -> bool:
    work = task.get_coro()
    return inspect.iscoroutine(work) and inspect.getcoroutinestate(work) == inspect.CORO_CREATED


class _Guarded(functools.partial[Any]):
    """Stands for a callback. Through a `partial` asyncio sees its name, and what kind it is."""

    _exited: Exited

    @classmethod
    def of(cls, callback: Any, exited: Exited) -> Any:
        """Return the callback, guarded once."""
        guarded = callback if isinstance(callback, cls) else cls(callback)
        guarded._exited = exited
        return guarded

    @property
    def __self__(self) -> object:
        """By this asyncio's debug mode names the task whose step is slow."""
        return self.func.__self__  # type: ignore[attr-defined]

    def __call__(self, /, *given: Any, **named: Any) -> Any:
        try:
            return super().__call__(*given, **named)
        except EXITS as end:
            if is_by_signal(end) or self._exited.process_id != os.getpid():
                raise
            with suppress(InvalidStateError):  # it is not the first
                self._exited.set_exception(_in_place_of(end))
            # Python's transport has let the exit pass, and would call its protocol again and again.
            if isinstance(transport := getattr(self, "__self__", None), asyncio.BaseTransport):
                transport.close()
            raise _in_place_of(end) from end


class _GuardedFactory(_Guarded):
    """Stands for a factory of protocols, which a loop such as uvloop calls without a callback."""

    def __call__(self, /, *given: Any, **named: Any) -> Any:
        protocol = super().__call__(*given, **named)
        for name in _OF_A_PROTOCOL:
            with suppress(AttributeError):  # it has no such method, or has slots
                setattr(protocol, name, _Guarded.of(_unpinned(protocol, name), self._exited))
        return protocol


def _unpinned(protocol: object, name: str) -> object:
    """Return the method so that it is looked up at each call: a protocol may change its class."""
    method = getattr(protocol, name)
    if not (inspect.ismethod(method) and method.__func__ is getattr(type(protocol), name, None)):
        return method  # it is the protocol's own
    return lambda *given, **named: getattr(type(protocol), name)(protocol, *given, **named)


def _in_place_of(end: BaseException) -> TriedToExit:
    error = TriedToExit(f"what a handler left on the event loop raised {end!r}")
    error.__cause__ = end
    return error
