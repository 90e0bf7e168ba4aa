"""Sending the chunks of all of a client's tasks, in one request at a time."""

from __future__ import annotations

import threading
from collections import deque
from typing import Any

from devart._core import exact_json
from devart._core.backoff import delay_seconds
from devart._core.errors import DevartError, InvalidArgument, LeaseLost, ServerError, Unavailable
from devart._core.json_form import marked
from devart._core.logs import get_logger
from devart._core.models import Task
from devart._streams.part_ids import PartIds
from devart._streams.split_pairs import SplitPairs
from devart._transport.calls import Calls
from devart._transport.transport import Patience

_log = get_logger("devart.streams")

_INTERVAL_SECONDS = 0.05
_IDLE_SECONDS = 1.0
_MAX_WRITES = 1000
_BATCH_BYTES = 512 * 1024
_ONE_TRY = Patience(retry_seconds=0.0)


class Output:
    """The stream of one attempt. Its sender's lock guards it.

    Attributes:
        unsent: the items that the API has not confirmed, with their sizes.
        offset: how many it has confirmed.
        error: why no more can be sent.
    """

    def __init__(self, task: Task[Any], sender: Sender) -> None:
        self.task = task
        self.sender = sender
        self.ids = PartIds(task.id)
        self.pairs = SplitPairs()
        self.unsent: deque[tuple[Any, int]] = deque()
        self.offset = 0
        self.error: DevartError | None = None


_Batch = dict[Output, list[Any]]


class Sender:
    """Sends from a thread that exists only while tasks stream."""

    def __init__(self, client: Calls) -> None:
        self._client = client
        self._changed = threading.Condition()
        self._hurry = threading.Event()
        self._waiting: dict[Output, None] = {}
        self._is_running = False

    def add(self, output: Output, item: dict[str, Any]) -> None:
        """Queue an item without waiting for the API."""
        form = marked(item)
        size = len(exact_json.encode(form))
        with self._changed:
            if output.error is not None:
                return
            if not self._is_running:
                threading.Thread(target=self._run, name="devart-streams", daemon=True).start()
                self._is_running = True
            if not self._waiting:
                self._changed.notify_all()
            output.unsent.append((form, size))
            self._waiting[output] = None

    def flush(self, output: Output, seconds: float) -> None:
        """Wait until the items queued so far are stored or refused."""
        with self._changed:
            end = output.offset + len(output.unsent)
            if output.unsent:
                self._hurry.set()
            if not self._changed.wait_for(lambda: output.error or output.offset >= end, seconds):
                detail = f"could not send the stream of task {output.task.id}"
                raise Unavailable(detail, code="no_answer")

    def drain(self, seconds: float) -> None:
        """Wait a limited time for the items of all tasks."""
        with self._changed:
            self._changed.wait_for(lambda: not self._waiting, seconds)

    def _run(self) -> None:
        failures = 0
        while batch := self._next_batch():
            failures = 0 if self._send(batch) else failures + 1
            self._hurry.wait(delay_seconds(failures, cap=2.0) if failures else _INTERVAL_SECONDS)

    def _next_batch(self) -> _Batch:
        batch: _Batch = {}
        room = _BATCH_BYTES
        with self._changed:
            self._is_running = bool(self._changed.wait_for(lambda: self._waiting, _IDLE_SECONDS))
            self._hurry.clear()
            # A request names a task once, and an ended attempt may still have items.
            by_task = {output.task.id: output for output in self._waiting}
            for output in list(by_task.values())[:_MAX_WRITES]:
                for item, size in output.unsent:
                    if room <= 0:
                        return batch
                    batch.setdefault(output, []).append(item)
                    room -= size
        return batch

    def _send(self, batch: _Batch) -> bool:
        """Return False if something must be sent again."""
        try:
            errors = self._request(batch)
        except Exception as error:
            if len(batch) > 1 and not isinstance(error, Unavailable):
                # One task's chunk must not fail the others.
                sent = [self._send({output: items}) for output, items in batch.items()]
                return all(sent)
            if isinstance(error, (Unavailable, ServerError)):
                _log.warning("could not send the streams of tasks, retrying: %s", error)
                for output in batch:
                    has_ended = output.task.reported or output.task.lease_lost.is_set()
                    self._advance(output, 0, lease_lost(output.task) if has_ended else None)
                return False
            refusal = error if isinstance(error, DevartError) else DevartError(str(error))
            errors = dict.fromkeys(batch, refusal)
        for output, items in batch.items():
            self._advance(output, len(items), errors[output])
        return True

    def _request(self, batch: _Batch) -> dict[Output, DevartError | None]:
        writes = [
            {
                "task_id": output.task.id,
                "lease_token": output.task.lease_token,
                "offset": output.offset,
                "items": items,
            }
            for output, items in batch.items()
        ]
        errors: dict[Output, DevartError | None] = self._client._call(
            "POST",
            "/api/streams",
            marked({"writes": writes}),
            _ONE_TRY,
            read=lambda it: dict(zip(batch, map(_error, it["results"]), strict=True)),
        )
        return errors

    def _advance(self, output: Output, count: int, error: DevartError | None) -> None:
        with self._changed:
            output.error = error
            output.offset += count
            for _ in range(len(output.unsent) if error else count):
                output.unsent.popleft()
            # To the end of the queue, so that a long stream starves no other.
            del self._waiting[output]
            if output.unsent:
                self._waiting[output] = None
            self._changed.notify_all()


def lease_lost(task: Task[Any]) -> LeaseLost:
    """Return the error for a chunk that comes after its attempt."""
    return LeaseLost(f"the lease of task {task.id} has ended", code="lease_lost")


def _error(result: Any) -> DevartError | None:
    if (code := result["code"]) == "ok":
        return None
    return (LeaseLost if code == "lease_lost" else InvalidArgument)(result["detail"], code=code)
