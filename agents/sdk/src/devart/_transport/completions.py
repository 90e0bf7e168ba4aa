"""Sends the completions that are ready at the same time in one request."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from typing import Any

from devart._core import exact_json
from devart._core.errors import DevartError
from devart._core.json_form import marked
from devart._core.logs import get_logger
from devart._core.models import TaskState
from devart._transport.calls import Call
from devart._transport.transport import Patience

_log = get_logger("devart.completions")

_MAX_ITEMS = 100
_MAX_RESULT_BYTES = 64 * 1024
_MAX_BATCH_BYTES = 512 * 1024
# The previous request may be waiting for a lock, which must not hold up other tasks.
_MAX_WAIT_SECONDS = 0.05
_ONE_ATTEMPT = Patience(retry_seconds=0.0)
_DONE = TaskState("DONE", None, None)


class _Batch:
    def __init__(self) -> None:
        self.items: list[dict[str, Any]] = []
        self.size = 0
        self.completed: set[int] = set()
        self.is_open = True
        self.ended = threading.Event()

    def takes(self, size: int) -> bool:
        fits = len(self.items) < _MAX_ITEMS and self.size + size <= _MAX_BATCH_BYTES
        return self.is_open and fits


class Completions:
    """Completions that arrive during a request form the next one, which their first thread sends.

    Whatever a batch does not complete is sent alone, with the usual retries and errors. That is
    safe because completing a task twice is accepted. An instance serves one process.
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

    def complete(
        self, item: dict[str, Any], call: Call, alone: Callable[[], TaskState]
    ) -> TaskState:
        """Complete a task in a batch, or else by `alone`. The item must be in JSON form."""
        # A signal can interrupt the main thread, so no other thread may depend on it.
        if threading.current_thread() is threading.main_thread():
            return alone()
        size = 0 if item["result"] is None else len(exact_json.encode(item["result"]))
        if size > _MAX_RESULT_BYTES:
            return alone()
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
                if len(batch.items) == 1:
                    return alone()
                batch.completed = self._send(batch.items, call)
            finally:
                batch.ended.set()
        return _DONE if position in batch.completed else alone()

    def _close(self, batch: _Batch, previous: _Batch | None) -> None:
        deadline = time.monotonic() + _MAX_WAIT_SECONDS
        if previous is not None:
            previous.ended.wait(_MAX_WAIT_SECONDS)
        self._gathered.wait(max(deadline - time.monotonic(), 0))
        with self._lock:
            batch.is_open = False

    def _send(self, items: list[dict[str, Any]], call: Call) -> set[int]:
        """Return the positions of the items that were completed."""

        def read(response: Mapping[str, Any]) -> set[int]:
            pairs = enumerate(zip(items, response["items"], strict=True))
            return {
                position
                for position, (item, outcome) in pairs
                if (outcome["task_id"], outcome["status"]) == (item["task_id"], "DONE")
            }

        body = {"items": marked(items)}
        try:
            completed: set[int] = call("POST", "/api/tasks/complete", body, _ONE_ATTEMPT, read=read)
        except DevartError as error:
            _log.info("completing %d tasks one by one: %s", len(items), error)
            return set()
        return completed
