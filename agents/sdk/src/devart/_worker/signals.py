"""SIGINT and SIGTERM as messages in a queue, and the end of a process that must not wait."""

from __future__ import annotations

import os
import signal
import sys
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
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
            # Several workers may share an event loop; only the last one's handler is installed.
            for tell, process_id in list(_told):
                if process_id == os.getpid():
                    tell(signal.Signals(number))
        elif callable(self.usual):
            self.usual(number, frame)
        elif self.usual == signal.SIG_DFL:
            signal.signal(number, signal.SIG_DFL)
            os.kill(os.getpid(), number)


def end_with_main_thread(number: signal.Signals, held_up: Callable[[], bool]) -> None:
    """After a second signal, keep abandoned handlers from delaying the exit of the process.

    At exit Python waits for threads, such as those of `asyncio.to_thread`, and for child processes.
    `held_up` says that a handler blocks the caller's event loop. When either lasts for two seconds,
    the process exits with the signal's status, 143 for SIGTERM. A program that goes on with other
    work is left alone.
    """
    probe = ThreadPoolExecutor(1, thread_name_prefix="devart-end")

    def is_exiting() -> bool:
        try:
            probe.submit(int)
        except RuntimeError:  # executors refuse work once the interpreter begins to shut down
            return True
        return False

    def end() -> None:
        waits_since = time.monotonic()
        while time.monotonic() - waits_since < _GRACE_SECONDS:
            time.sleep(_TICK_SECONDS)
            if not (held_up() or is_exiting()):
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
