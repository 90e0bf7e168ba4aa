"""The flag that a task's lease is lost."""

from __future__ import annotations

import threading
from collections.abc import Callable

from devart._core.logs import get_logger

_log = get_logger("devart.lost_lease")


class LostLease:
    """An event that is set when the SDK learns that a task's lease was lost.

    It works like `threading.Event`, but can be pickled. A copy in another process is a snapshot.
    """

    def __init__(self, lost: bool = False) -> None:
        self._event = threading.Event()
        self._lock = threading.Lock()
        self._callbacks: list[Callable[[], object]] = []
        if lost:
            self._event.set()

    def is_set(self) -> bool:
        """Whether the lease is lost."""
        return self._event.is_set()

    def wait(self, timeout: float | None = None) -> bool:
        """Wait until the lease is lost, at most `timeout` seconds; return whether it is."""
        return self._event.wait(timeout)

    def set(self) -> None:
        """Mark the lease as lost and run the callbacks."""
        with self._lock:
            self._event.set()
            callbacks, self._callbacks = self._callbacks, []
        for callback in callbacks:
            _call(callback)

    def on_loss(self, callback: Callable[[], object]) -> None:
        """Call `callback` once when the lease is lost, or now if it already is.

        It can run on any thread and must not block. Its exceptions are logged.
        """
        with self._lock:
            if not self._event.is_set():
                self._callbacks.append(callback)
                return
        _call(callback)

    def __copy__(self) -> LostLease:
        return self

    def __deepcopy__(self, _: object) -> LostLease:
        return self

    def __reduce__(self) -> tuple[type[LostLease], tuple[bool]]:
        return LostLease, (self.is_set(),)


def _call(callback: Callable[[], object]) -> None:
    """Call what others gave: it must not keep anybody from hearing of this or another task."""
    try:
        callback()
    except BaseException:
        _log.exception("a lease_lost callback raised an exception")
