"""SIGINT and SIGTERM as messages in a queue, and the end of a process that must not wait."""

from __future__ import annotations

import atexit
import os
import signal
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from types import FrameType

Tell = Callable[[signal.Signals], object]
"""Called with a signal."""

SignalHandler = Callable[[int, FrameType | None], object] | int
"""What `signal.signal` takes."""

SIGNALS = (signal.SIGINT, signal.SIGTERM)
# How long threads may take to end by themselves.
_GRACE_SECONDS = 2.0
_TICK_SECONDS = 0.1
_FLUSH_SECONDS = 1.0

# Who hears about signals now, and in which process: one that is forked inherits this.
_told: set[tuple[Tell, int]] = set()


@contextmanager
def forward_signals(tell: Tell) -> Iterator[None]:
    """Call `tell` with the signal instead of raising.

    Only for the main thread. In a process that is forked meanwhile, signals have the effect that
    they had before. A handler that somebody else sets meanwhile stays.

    A signal handler runs between any two instructions of the main thread, so `tell` must take no
    lock that this thread may hold: `SimpleQueue.put` is made for that, and the rest is done by
    whoever reads the queue.
    """
    _told.add(told := (tell, os.getpid()))
    try:
        for number in SIGNALS:
            signal.signal(number, Forwarder(tell, signal.getsignal(number) or signal.SIG_DFL))
        yield
    finally:
        for number in SIGNALS:
            if isinstance(handler := signal.getsignal(number), Forwarder) and handler.tell == tell:
                signal.signal(number, handler.usual)
        _told.discard(told)


@dataclass(frozen=True)
class Forwarder:
    """A signal handler that calls `tell`, for the length of its `forward_signals`.

    It does as `usual` in a forked process, and for somebody who has kept it beyond that block.
    """

    tell: Tell
    usual: SignalHandler

    def __call__(self, number: int, frame: FrameType | None) -> None:
        """Handle a signal."""
        if (self.tell, os.getpid()) in _told:
            self.tell(signal.Signals(number))
        elif callable(self.usual):
            self.usual(number, frame)
        elif self.usual == signal.SIG_DFL:
            signal.signal(number, signal.SIG_DFL)
            os.kill(os.getpid(), number)


def end_with_main_thread(number: signal.Signals, held_up: Callable[[], bool]) -> None:
    """End the process soon after its program, whatever other threads and processes are still at.

    Python waits for threads at its end, such as those of `asyncio.to_thread`, for child processes
    of `multiprocessing` and for what others have registered; `asyncio.run` waits for coroutines
    that do not let themselves be cancelled. A handler may block the loop, and `held_up` says that
    the program has not heard of the end of the work yet. When such a wait lasts, the exit status is
    that of the signal, 143 for SIGTERM.
    """
    # What is registered last is called first, so this comes before what others wait in.
    ending = threading.Event()
    atexit.register(ending.set)

    def end() -> None:
        waits_since: float | None = None
        while waits_since is None or time.monotonic() - waits_since < _GRACE_SECONDS:
            time.sleep(_TICK_SECONDS)
            if not (ending.is_set() or held_up() or _waits_for_others()):
                waits_since = None
            elif waits_since is None:
                waits_since = time.monotonic()
        # A stream may be held by a thread that is stuck, or be a pipe that nobody reads.
        flushing = threading.Thread(target=_flush, daemon=True)
        with suppress(RuntimeError):  # there may be no more threads
            flushing.start()
            flushing.join(timeout=_FLUSH_SECONDS)
        os._exit(128 + number)

    threading.Thread(target=end, name="devart-end", daemon=True).start()


def _flush() -> None:
    for stream in (sys.stdout, sys.stderr):
        with suppress(Exception):
            stream.flush()


# In which the main thread waits for others when its work is done.
_WAITS = frozenset(
    {
        ("threading", "_shutdown"),
        ("multiprocessing.util", "_exit_function"),
        ("asyncio.runners", "_cancel_all_tasks"),
        # A handler that was given up, or what it left on the caller's loop, blocks that loop.
        ("devart.exits", "__call__"),
    }
)


def _waits_for_others() -> bool:
    """Whether the work has ended, and the main thread waits for what does not end.

    Until that is over the main thread counts as alive, so joining it would wait for as long. A
    child of `multiprocessing` gets there below the frames of its parent.
    """
    frame = sys._current_frames().get(threading.main_thread().ident or 0)
    while frame is not None:
        if (frame.f_globals.get("__name__"), frame.f_code.co_name) in _WAITS:
            return True
        frame = frame.f_back
    return False
