"""SIGINT and SIGTERM for work on the main thread's event loop, which a handler may block.

The loop's own signal handlers need the loop. Python's need the main thread, which may be deep in a
library, and is not woken by a signal that came just before it fell asleep or went to another
thread. Only the wakeup descriptor is written to at once, so a thread reads that. Python's handlers
tell as well, in case a library takes the descriptor away.
"""

from __future__ import annotations

import asyncio
import functools
import os
import signal
import socket
import threading
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from typing import Any

from devart.signals import SIGNALS, Tell, forward_signals

# Added to the number of a signal that Python's handler tells of; no signal has such a number.
_BY_HANDLER = 128
_SET_THE_DESCRIPTOR = ("add_signal_handler", "remove_signal_handler")

# By process: one that is forked must neither tell its parent's listeners nor end their listening.
_listeners: defaultdict[int, list[Tell]] = defaultdict(list)
_listening: defaultdict[int, ExitStack] = defaultdict(ExitStack)


@contextmanager
def listen(tell: Tell) -> Iterator[None]:
    """Call `tell` with each signal, from another thread. Several may listen at the same time."""
    listeners, listening = _listeners[os.getpid()], _listening[os.getpid()]
    listeners.append(tell)
    try:
        if len(listeners) == 1:
            listening.enter_context(_signals_to(listeners))
        yield
    finally:
        listeners.remove(tell)
        if not listeners:
            listening.close()


def somebody_listens() -> bool:
    """Whether a block of `listen` has not been left yet."""
    return bool(_listeners[os.getpid()])


@contextmanager
def _signals_to(listeners: list[Tell]) -> Iterator[None]:
    reader, writer = socket.socketpair()

    def write(number: signal.Signals) -> None:
        writer.send(bytes([number + _BY_HANDLER]))

    with writer, _Wakeup(writer) as wakeup, forward_signals(write):
        threading.Thread(
            target=_tell_all, args=(reader, wakeup, listeners), name="devart-signals", daemon=True
        ).start()
        yield


class _Wakeup:
    """Keeps `writer` the wakeup descriptor for the length of a `with` block.

    The loop sets the descriptor when it gains or loses a signal handler, and tells nobody. So those
    two methods of the running loop are wrapped meanwhile.
    """

    def __init__(self, writer: socket.socket) -> None:
        self._writer = writer
        self._displaced = -1
        self._loop = asyncio.get_running_loop()
        self._methods = {name: getattr(self._loop, name) for name in _SET_THE_DESCRIPTOR}

    def __enter__(self) -> _Wakeup:
        _keep_forks_quiet()
        self._writer.setblocking(False)
        self._take()
        for name, method in self._methods.items():
            setattr(self._loop, name, functools.partial(self._call_and_take, method))
        return self

    def __exit__(self, *_: object) -> None:
        for name, method in self._methods.items():
            setattr(self._loop, name, method)
        self._methods.clear()
        self._take()  # to learn whether a library has set its own meanwhile
        signal.set_wakeup_fd(self._displaced)

    def pass_on(self, number: int) -> None:
        """Tell the loop of a signal, for which it may have a handler."""
        with suppress(OSError):  # it has no descriptor, or that is full
            os.write(self._displaced, bytes([number]))

    def _take(self) -> None:
        if (last := signal.set_wakeup_fd(self._writer.fileno())) != self._writer.fileno():
            self._displaced = last

    def _call_and_take(self, method: Callable[..., object], *given: object, **named: object) -> Any:
        result = method(*given, **named)
        if self._methods:  # somebody may keep the wrapper beyond the block
            self._take()
        return result


@functools.cache
def _keep_forks_quiet() -> None:
    """Keep the signals of a forked child, such as a pool's, from passing for its parent's.

    They are blocked until the child has forgotten the descriptor: it may be ended at once.
    """
    forking = threading.local()

    def block() -> None:
        # Asked apart: a handler may raise from the call that blocks, when that is done already.
        forking.mask = signal.pthread_sigmask(signal.SIG_BLOCK, ())
        signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)

    def unblock() -> None:
        signal.pthread_sigmask(signal.SIG_SETMASK, forking.mask)

    def forget_descriptor() -> None:
        if any(_listeners.values()):
            signal.set_wakeup_fd(-1)
        unblock()

    os.register_at_fork(before=block, after_in_parent=unblock, after_in_child=forget_descriptor)


def _tell_all(reader: socket.socket, wakeup: _Wakeup, listeners: list[Tell]) -> None:
    """Tell of each signal once, by whichever of its two ways it comes first."""
    heard: Counter[int] = Counter()
    for by_handler, number in _arrivals(reader, wakeup):
        heard[by_handler] += 1
        if heard[by_handler] > heard[not by_handler]:
            for tell in list(listeners):
                tell(number)


def _arrivals(reader: socket.socket, wakeup: _Wakeup) -> Iterator[tuple[int, signal.Signals]]:
    """Yield SIGINT and SIGTERM with their way, and pass every signal on to the loop."""
    with reader:
        while written := reader.recv(1):
            by_handler, number = divmod(written[0], _BY_HANDLER)
            if not by_handler:
                wakeup.pass_on(number)
            if number in SIGNALS:
                yield by_handler, signal.Signals(number)
