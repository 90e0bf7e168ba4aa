"""Reading a task's stream of server-sent events."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Any

import httpx

from devart._application.api import Api, given
from devart._core import arguments, exact_json
from devart._core.floats import with_floats
from devart._core.models import parse_time
from devart._transport.watch import Watch

# The API sends a comment every 15 seconds.
_TIMEOUT = httpx.Timeout(45, connect=5)


@dataclass(frozen=True)
class Question:
    """A question of a task, or its request that the customer confirm a tool call.

    Attributes:
        kind: `question`, `approval`, whose answer is True or False, or `connection`, which
            `app.connections` answers and False declines.
        schema: a JSON Schema for the answer; None for a string.
        tool: the tool to confirm.
        arguments: that call's exact arguments.
        server: the tool server at which an account must be connected.
    """

    id: str
    kind: str
    text: str
    schema: Mapping[str, Any] | None
    tool: str | None
    arguments: Mapping[str, Any] | None
    expires_at: datetime | None
    server: str | None = None

    @classmethod
    def from_json(cls, row: Mapping[str, Any]) -> Question:
        """Parse a response."""
        return cls(
            id=row["id"],
            kind=row["kind"],
            text=row["text"],
            schema=with_floats(row["schema"]),
            tool=row["tool"],
            arguments=with_floats(row["arguments"]),
            expires_at=row["expires_at"] and parse_time(row["expires_at"]),
            server=row.get("connection", {}).get("server"),
        )


@dataclass(frozen=True)
class StreamEvent:
    """An event of a task's stream.

    Attributes:
        type: `chunk`, `reset` (discard all chunks so far), `status`, `question` or `end`.
        data: the chunk; a dict with `status`, `waits_for` and, after a crash, `recovering`; a
            `Question`; or at the end a dict with `status`, `result` and `files`.
        cursor: pass it as `after` to resume behind the chunks so far.
    """

    type: str
    data: Any
    cursor: str | None


class Events(Watch[StreamEvent]):
    """Yields each event once, across reconnections."""

    media_type = "text/event-stream"

    def __init__(self, api: Api, task_id: str, after: str | None) -> None:
        super().__init__(api.transport, api.patience.retry_seconds)
        self._path = f"/api/tasks/{task_id}/stream"
        self._cursor = None if after is None else arguments.header("after", after)
        self._rest = b""
        self._fields: dict[bytes, bytes] = {}
        self._latest: dict[str, Any] = {}

    def request(self) -> dict[str, Any]:
        """Resume behind the last complete event."""
        self._rest, self._fields = b"", {}
        headers = given({"Accept": self.media_type, "Last-Event-ID": self._cursor})
        return {"url": self._path, "headers": headers, "timeout": _TIMEOUT}

    def feed(self, data: bytes) -> list[StreamEvent]:
        """Split bytes, because httpx also ends a line at U+2028, which JSON does not escape."""
        *lines, self._rest = (self._rest + data).split(b"\n")
        events = []
        for line in lines:
            if line.strip():
                name, _, value = line.partition(b":")
                self._fields[name] = value.strip()
            elif (event := self._finish_event()) is not None:
                events.append(event)
        return events

    def _finish_event(self) -> StreamEvent | None:
        fields, self._fields = self._fields, {}
        if b"id" in fields:
            self._cursor = fields[b"id"].decode()
        if b"data" not in fields:
            return None
        kind, text = fields[b"event"].decode(), fields[b"data"]
        data = with_floats(exact_json.decode(text))
        if kind in ("status", "question"):  # Each connection repeats these.
            identity = data["id"] if kind == "question" else data
            if self._latest.get(kind) == identity:
                return None
            self._latest[kind] = identity
        self.is_done = kind == "end"
        data = Question.from_json(data) if kind == "question" else data
        return StreamEvent(kind, data, self._cursor)
