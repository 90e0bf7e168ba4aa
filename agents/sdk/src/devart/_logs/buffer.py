"""Log lines that wait to be sent, by lease."""

from __future__ import annotations

import contextlib
import contextvars
import os
import threading
from typing import Any
from weakref import WeakValueDictionary

from devart._core.errors import ServerError, Unavailable
from devart._core.logs import get_logger
from devart._core.models import Task
from devart._logs.append import Line, TaskLogs, batches, line
from devart._transport.transport import Patience

_log = get_logger("devart.task_logs")

_FLUSH_SECONDS = 1.0
_MAX_WAITING_LINES = 10_000
# Short, because the task's result may be waiting behind the lines.
_PATIENCE = Patience(answer_seconds=5.0, retry_seconds=2.0)


class _Buffer:
    """The unsent lines of one attempt. While it has any, its timer keeps it alive."""

    def __init__(self, client: TaskLogs, task: Task[Any]) -> None:
        self._client = client
        self._task = task
        self._lines: list[Line] = []
        self._dropped = 0
        self._timer: threading.Timer | None = None
        self._lock = threading.RLock()
        # Held during requests, so that batches arrive in order and `add` never waits for one.
        self._sending = threading.Lock()

    def add(self, item: Line) -> None:
        with self._lock:
            if len(self._lines) < _MAX_WAITING_LINES:
                self._lines.append(item)
            else:
                self._dropped += 1
            self._schedule()

    def flush(self) -> None:
        # Without a current task, what the HTTP client logs does not come back here.
        with self._sending:
            contextvars.Context().run(self._send)

    def _schedule(self) -> None:
        if self._timer is None:
            timer = threading.Timer(_FLUSH_SECONDS, self.flush)
            timer.name, timer.daemon = "devart-task-logs", True
            timer.start()
            self._timer = timer

    def _send(self) -> None:
        with self._lock:
            lines, self._lines = self._lines, []
            dropped, self._dropped = self._dropped, 0
            if self._timer is not None:
                self._timer.cancel()
                self._timer = None
        if dropped:
            lines.append(line(f"[{dropped} lines dropped: logged faster than sent]", "warning"))
        sent = 0
        try:
            for batch in batches(lines):
                if self._task.reported or not self._client._append_batch(
                    self._task, batch, _PATIENCE
                ):
                    return
                sent += len(batch)
        except (Unavailable, ServerError) as error:
            _log.warning("could not send the log of task %s: %s", self._task.id, error)
            if not self._task.lease_lost.is_set():
                self._put_back(lines[sent:])
        except Exception as error:  # logging never fails a task
            _log.warning("dropped log lines of task %s: %s", self._task.id, error)

    def _put_back(self, lines: list[Line]) -> None:
        with self._lock:
            waiting = lines + self._lines
            self._lines = waiting[:_MAX_WAITING_LINES]
            self._dropped += len(waiting) - len(self._lines)
            # If no thread can be started, the next line or request sends them.
            with contextlib.suppress(RuntimeError):
                self._schedule()


class _Buffers:
    """The buffers of this process, by lease token."""

    def __init__(self) -> None:
        self.reset()

    def reset(self) -> None:
        """Forget all lines. After a fork they are the parent's to send."""
        self._lock = threading.RLock()
        self._by_lease: WeakValueDictionary[str, _Buffer] = WeakValueDictionary()

    def add(self, client: TaskLogs, task: Task[Any], item: Line) -> None:
        """Queue a line, which is sent within about a second."""
        with self._lock:
            buffer = self._by_lease.get(task.lease_token)
            if buffer is None:
                buffer = self._by_lease[task.lease_token] = _Buffer(client, task)
        buffer.add(item)

    def flush_before(self, path: str, body: object) -> None:
        """Send a lease's lines before a request under it, which may end the lease."""
        if not isinstance(body, dict) or path.endswith(("/logs", "/extend-lease")):
            return
        if (buffer := self._by_lease.get(str(body.get("lease_token")))) is not None:
            buffer.flush()

    def flush_all(self) -> None:
        """Send every waiting line."""
        with self._lock:
            waiting = list(self._by_lease.values())
        for buffer in waiting:
            buffer.flush()


buffers = _Buffers()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=buffers.reset)
