"""SIGINT and SIGTERM for work whose handlers may block the main thread, or all of Python.

The loop's own signal handlers need the loop. Python's need the main thread, which may be deep in a
library, and is not woken by a signal that came just before it fell asleep or went to another
thread. Only the wakeup descriptor is written to at once, so a thread reads that, by way of another
process (standby.py). Python's handlers tell as well, in case a library takes the descriptor away.

Handlers that run in the main thread, and their libraries, may set both again. All do that by two
functions, also the loops, and those are wrapped meanwhile.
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
from queue import SimpleQueue
from types import ModuleType

from devart.signals import SIGNALS, Forwarder, SignalHandler, Tell, forward_signals
from devart.standby import Standby

# What those set who are done with a signal. Any other handler has the descriptor written to, too.
_NOBODY_LISTENS = (signal.SIG_DFL, signal.SIG_IGN, signal.default_int_handler)

# By process: one that is forked must neither tell its parent's listeners nor end their listening.
_listeners: defaultdict[int, list[Tell]] = defaultdict(list)
_listening: defaultdict[int, ExitStack] = defaultdict(ExitStack)
_standbys: dict[int, Standby] = {}

# Whether Python's handler told of it, and the signal; None: no more will come.
_Arrival = tuple[bool, signal.Signals] | None


@contextmanager
def listen(tell: Tell) -> Iterator[Standby]:
    """Call `tell` with each signal, from another thread. Several may listen at the same time.

    Only for the main thread.
    """
    listeners, listening = _listeners[os.getpid()], _listening[os.getpid()]
    listeners.append(tell)
    try:
        if len(listeners) == 1:
            _standbys[os.getpid()] = listening.enter_context(_signals_to(listeners))
        else:
            _standbys[os.getpid()].count_anew()
        yield _standbys[os.getpid()]
    finally:
        listeners.remove(tell)
        if not listeners:
            listening.close()


@contextmanager
def _signals_to(listeners: list[Tell]) -> Iterator[Standby]:
    arrivals: SimpleQueue[_Arrival] = SimpleQueue()
    reader, writer = socket.socketpair()

    def put(number: signal.Signals) -> None:
        arrivals.put((True, number))

    with (
        _closed_for_all(writer),
        _Wakeup(writer) as wakeup,
        forward_signals(put),
        _wrapped(signal, "set_wakeup_fd", wakeup.set_for_others),
        # Which `signal.signal` calls: uvloop and others have taken that one at their import.
        _wrapped(importlib.import_module("_signal"), "signal", partial(_set_handler, put)),
    ):
        standby = Standby(reader)
        _in_a_thread(partial(_read_all, standby, wakeup, arrivals))
        _in_a_thread(partial(_tell_all, arrivals, listeners))
        try:
            yield standby
        finally:
            arrivals.put(None)


@contextmanager
def _closed_for_all(writer: socket.socket) -> Iterator[None]:
    """Close a socket after the block, also for processes that were forked meanwhile."""
    process_id = os.getpid()
    with writer:
        try:
            yield
        finally:
            if os.getpid() == process_id:
                writer.shutdown(socket.SHUT_WR)


def _in_a_thread(work: Callable[[], None]) -> None:
    threading.Thread(target=work, name="devart-signals", daemon=True).start()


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


def _read_all(standby: Standby, wakeup: _Wakeup, arrivals: SimpleQueue[_Arrival]) -> None:
    """Pass every signal on, and note SIGINT and SIGTERM."""
    for number in standby.signal_numbers():
        wakeup.pass_on(number)
        if number in SIGNALS:
            arrivals.put((False, signal.Signals(number)))


def _tell_all(arrivals: SimpleQueue[_Arrival], listeners: list[Tell]) -> None:
    """Tell of each signal once, by whichever of its two ways it comes first."""
    heard: Counter[bool] = Counter()
    while (arrival := arrivals.get()) is not None:
        by_handler, number = arrival
        heard[by_handler] += 1
        if heard[by_handler] > heard[not by_handler]:
            for tell in list(listeners):
                tell(number)
