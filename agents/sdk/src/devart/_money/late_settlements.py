"""Costs that could not be told at the end of their block, told when the API answers again."""

from __future__ import annotations

import os
import threading
from collections.abc import Callable

from devart._core.backoff import delay_seconds, pause_seconds
from devart._core.errors import DevartError, ServerError, Unavailable
from devart._core.logs import get_logger
from devart._core.models import Cost

_log = get_logger("devart.spend")


_MAX_PAUSE_SECONDS = 15.0


class LateSettlements:
    """Keeps costs until they are settled, or the client closes; those are told to people then.

    Args:
        settle: settles a hold at a cost; the last argument says whether somebody waits for it, so
            that it must be quick.
    """

    def __init__(self, settle: Callable[[str, Cost, bool], object]) -> None:
        self._settle = settle
        self._lock = threading.Lock()
        self._waiting: dict[str, Cost] = {}
        self._thread: threading.Thread | None = None
        self._process_id = os.getpid()
        self._closed = threading.Event()

    def add(self, hold_id: str, cost: Cost) -> None:
        """Settle this hold as soon as the API answers; at once or never when this is closed."""
        with self._lock:
            if self._process_id != os.getpid():  # what waits is the parent's
                self._waiting, self._thread, self._process_id = {}, None, os.getpid()
            self._waiting[hold_id] = cost
            if self._thread is None and not self._closed.is_set():
                self._thread = threading.Thread(
                    target=self._deliver_all, name="devart-late-settlements", daemon=True
                )
                self._thread.start()
        if self._closed.is_set():
            self.close()

    def close(self) -> None:
        """Try once more, and tell people of what is left."""
        self._closed.set()
        if self._process_id != os.getpid():
            return
        for hold_id, cost in self._those_that_wait():
            if (error := self._deliver(hold_id, cost, quickly=True)) is not None:
                self._give_up(hold_id, cost, error)

    def _deliver_all(self) -> None:
        attempt = 0
        while waiting := self._those_that_wait():
            errors = [self._deliver(hold_id, cost) for hold_id, cost in waiting]
            if (error := next((error for error in errors if error), None)) is None:
                continue
            pause = pause_seconds(error, delay_seconds(attempt, cap=_MAX_PAUSE_SECONDS))
            if self._closed.wait(pause):
                return
            attempt += 1

    def _those_that_wait(self) -> list[tuple[str, Cost]]:
        with self._lock:
            if not self._waiting:
                self._thread = None
            return list(self._waiting.items())

    def _deliver(self, hold_id: str, cost: Cost, *, quickly: bool = False) -> DevartError | None:
        """Settle, or return why it has to be tried again."""
        try:
            self._settle(hold_id, cost, quickly)
        except (Unavailable, ServerError) as error:
            return error
        except Exception as error:  # settled otherwise, forbidden, closed: for people
            self._give_up(hold_id, cost, error)
        else:
            _log.warning("hold %s was settled late: amount %s, usage %s", hold_id, *cost)
            with self._lock:
                self._waiting.pop(hold_id, None)
        return None

    def _give_up(self, hold_id: str, cost: Cost, error: Exception) -> None:
        """Report a cost once, even if both ``close`` and the background thread fail on it."""
        with self._lock:
            was_waiting = self._waiting.pop(hold_id, None) is not None
        if was_waiting:
            _tell_people(hold_id, cost, error)


def _tell_people(hold_id: str, cost: Cost, error: Exception) -> None:
    _log.error(
        "could not settle hold %s, settle it manually (amount, usage: %s): %s", hold_id, cost, error
    )
