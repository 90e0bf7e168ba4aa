"""SIGINT and SIGTERM for work on the main thread's event loop, which a handler may block.

The loop's own signal handlers need the loop. Python's need the main thread, which may be deep in a
library, and is not woken by a signal that came just before it fell asleep or went to another
thread. Only the wakeup descriptor is written to at once, so a thread reads that. Python's handlers
tell as well, in case a library takes the descriptor away unseen.

Handlers run in the main thread here, so they and their libraries may set both again. All do that by
two functions, also the loops, and those are wrapped meanwhile.
"""

from __future__ import annotations

import importlib
import os
import signal
import socket
import threading
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from functools import cache, partial
from types import ModuleType

from devart.signals import SIGNALS, Forwarder, SignalHandler, Tell, forward_signals

# Added to the number of a signal that Python's handler tells of; no signal has such a number.
_BY_HANDLER = 128
# What those set who are done with a signal. Any other handler has the descriptor written to, too.
_NOBODY_LISTENS = (signal.SIG_DFL, signal.SIG_IGN, signal.default_int_handler)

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

    with (
        writer,
        _Wakeup(writer) as wakeup,
        forward_signals(write),
        _wrapped(signal, "set_wakeup_fd", wakeup.set_for_others),
        # Which `signal.signal` calls: uvloop and others have taken that one at their import.
        _wrapped(importlib.import_module("_signal"), "signal", partial(_set_handler, write)),
    ):
        threading.Thread(
            target=_tell_all, args=(reader, wakeup, listeners), name="devart-signals", daemon=True
        ).start()
        yield


@contextmanager
def _wrapped(module: ModuleType, name: str, wrapper: Callable[..., object]) -> Iterator[None]:
    """Let calls of a function go to `wrapper`, with the function as its first argument.

    Not those of a forked process, nor those of somebody who keeps it beyond the block.
    """
    function = getattr(module, name)
    process_id: int | None = os.getpid()

    def call(*given: object, **named: object) -> object:
        if os.getpid() == process_id:
            return wrapper(function, *given, **named)
        return function(*given, **named)

    setattr(module, name, call)
    try:
        yield
    finally:
        process_id = None
        setattr(module, name, function)


def _set_handler(
    tell: Tell, set_handler: Callable[..., object], number: int, handler: SignalHandler
) -> object:
    """Do as `signal.signal`, but keep listening where nobody would."""
    # So programs shield a child from Ctrl-C, and it inherits only what the system knows of.
    shields = (number, handler) == (signal.SIGINT, signal.SIG_IGN)
    if number in SIGNALS and handler in _NOBODY_LISTENS and not shields:
        handler = Forwarder(tell, handler)
    return set_handler(number, handler)


class _Wakeup:
    """Keeps `writer` the wakeup descriptor for the length of a `with` block.

    To whoever sets another meanwhile, it seems that theirs is the one.
    """

    def __init__(self, writer: socket.socket) -> None:
        self._writer = writer
        self._displaced = -1
        self._set = signal.set_wakeup_fd

    def __enter__(self) -> _Wakeup:
        _keep_forks_quiet()
        self._writer.setblocking(False)
        self._take()
        return self

    def __exit__(self, *_: object) -> None:
        self._take()  # to learn whether a library has got past `set_for_others`
        self._set(self._displaced)

    def set_for_others(self, set_it: Callable[..., object], *given: object, **named: object) -> int:
        """Do as `signal.set_wakeup_fd`, which checks the arguments and the thread."""
        self._take()
        before = self._displaced
        set_it(*given, **named)
        self._take()
        return before

    def pass_on(self, number: int) -> None:
        """Tell of a signal whoever has set a descriptor, such as the loop."""
        with suppress(OSError):  # nobody has, or it is full
            os.write(self._displaced, bytes([number]))

    def _take(self) -> None:
        if (last := self._set(self._writer.fileno())) != self._writer.fileno():
            self._displaced = last


@cache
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
    """Yield SIGINT and SIGTERM with their way, and pass every signal on."""
    with reader:
        while written := reader.recv(1):
            by_handler, number = divmod(written[0], _BY_HANDLER)
            if not by_handler:
                wakeup.pass_on(number)
            if number in SIGNALS:
                yield by_handler, signal.Signals(number)
