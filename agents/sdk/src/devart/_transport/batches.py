"""Sends the items that are ready at the same time in one request."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Container, Iterator
from contextlib import contextmanager
from typing import Any

from devart._core import exact_json

_MAX_ITEMS = 100
_MAX_RESULT_BYTES = 64 * 1024
_MAX_BATCH_BYTES = 512 * 1024
# The previous request may be waiting for a lock, which must not hold up other tasks.
_MAX_WAIT_SECONDS = 0.05

type Item = dict[str, Any]


class _Batch:
    def __init__(self) -> None:
        self.items: list[Item] = []
        self.size = 0
        self.accepted: Container[int] = ()
        self.is_open = True
        self.ended = threading.Event()

    def takes(self, size: int) -> bool:
        fits = len(self.items) < _MAX_ITEMS and self.size + size <= _MAX_BATCH_BYTES
        return self.is_open and fits


class Batches:
    """Items that arrive during a request form the next one, which their first thread sends.

    An item therefore never waits for company. An instance serves one process.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._last: _Batch | None = None
        self._gathered = threading.Event()
        self._gathered.set()

    @contextmanager
    def gathering(self) -> Iterator[None]:
        """Keep batches open while the worker starts the tasks of one claim."""
        gathered = self._gathered = threading.Event()
        try:
            yield
        finally:
            gathered.set()

    def submit(self, item: Item, send: Callable[[list[Item]], Container[int]]) -> bool:
        """Return whether the API accepted an item, whose `result` must be in JSON form.

        `send` sends a batch, and returns the positions of the accepted items.
        """
        # A signal can interrupt the main thread, so no other thread may depend on it.
        if threading.current_thread() is threading.main_thread():
            return 0 in send([item])
        size = 0 if item["result"] is None else len(exact_json.encode(item["result"]))
        if size > _MAX_RESULT_BYTES:
            return 0 in send([item])
        with self._lock:
            previous = self._last
            batch = self._last = previous if previous and previous.takes(size) else _Batch()
            position = len(batch.items)
            batch.items.append(item)
            batch.size += size
        if position > 0:
            batch.ended.wait()
        else:
            try:
                self._close(batch, previous)
                batch.accepted = send(batch.items)
            finally:
                batch.ended.set()
        return position in batch.accepted

    def _close(self, batch: _Batch, previous: _Batch | None) -> None:
        deadline = time.monotonic() + _MAX_WAIT_SECONDS
        if previous is not None:
            previous.ended.wait(_MAX_WAIT_SECONDS)
        self._gathered.wait(max(deadline - time.monotonic(), 0))
        with self._lock:
            batch.is_open = False
