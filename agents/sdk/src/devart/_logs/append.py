"""Appending lines to a task's log."""

from __future__ import annotations

import uuid
from collections.abc import Iterable, Iterator
from typing import Any, Literal, TypedDict, get_args

from devart._core.models import Task
from devart._core.task_in_hand import task_in_hand
from devart._core.text import storable
from devart._transport.calls import Calls
from devart._transport.transport import Patience

Level = Literal["debug", "info", "warning", "error"]

# One more than the API keeps, so that it marks the cut.
_MAX_LINE_CHARACTERS = 8193
_MAX_BATCH_LINES = 1000
# A character takes up to 12 bytes in JSON, and a request has at most 1 MiB.
_MAX_BATCH_CHARACTERS = 80_000


class Line(TypedDict):
    """A log line as the API takes it."""

    message: str
    level: Level


def line(message: str, level: Level) -> Line:
    """Return a line that the API accepts."""
    return {"message": storable(message)[:_MAX_LINE_CHARACTERS], "level": level}


def batches(lines: Iterable[Line]) -> Iterator[list[Line]]:
    """Split lines into parts that each fit one request."""
    batch: list[Line] = []
    size = 0
    for item in lines:
        if len(batch) == _MAX_BATCH_LINES or size + len(item["message"]) > _MAX_BATCH_CHARACTERS:
            yield batch
            batch, size = [], 0
        batch.append(item)
        size += len(item["message"])
    if batch:
        yield batch


class TaskLogs(Calls):
    """Task logs. A part of `Client`."""

    def append_logs(
        self, lines: str | Iterable[str], *, level: Level = "info", task: Task[Any] | None = None
    ) -> bool:
        """Append lines to a task's log now. `TaskLogHandler` does it in the background.

        Args:
            lines: one line or several.
            level: `debug`, `info`, `warning` or `error`.
            task: a claimed task; by default the current one.

        Returns:
            False if the log is full and lines were dropped.

        Raises:
            LeaseLost: the task's lease was lost.
            RuntimeError: no task was given, and there is no current one.
            TypeError, ValueError: a line is not a string, or the level is unknown.
        """
        if level not in get_args(Level):
            raise ValueError(f"level must be debug, info, warning or error, not {level!r}")
        messages = [lines] if isinstance(lines, str) else list(lines)
        if not all(isinstance(message, str) for message in messages):
            raise TypeError("lines must be a string or a list of strings")
        target = task or task_in_hand()
        if target is None:
            raise RuntimeError("no current task in this thread: pass task=task")
        parts = batches(line(message, level) for message in messages)
        return all(self._append_batch(target, batch) for batch in parts)

    def _append_batch(
        self, task: Task[Any], batch: list[Line], patience: Patience | None = None
    ) -> bool:
        """Send one request; return whether the log has room for more."""
        path = f"/api/tasks/{task.id}/logs"
        body = {"lease_token": task.lease_token, "lines": batch}
        headers = {"Idempotency-Key": str(uuid.uuid4())}
        return not self._call(
            "POST", path, body, patience, headers, read=lambda answer: answer["truncated"]
        )
