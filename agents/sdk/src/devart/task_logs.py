"""A `logging` handler that writes to the current task's log."""

from __future__ import annotations

import logging

from devart._core.task_in_hand import task_in_hand
from devart._logs.append import Level, line
from devart._logs.buffer import buffers
from devart.async_agent import AsyncAgentSDK
from devart.client import Client


class TaskLogHandler(logging.Handler):
    """Sends each record to the log of the task whose handler logged it.

    ::

        logging.getLogger().addHandler(TaskLogHandler(sdk))

    Records are sent in the background about once a second, and before the task completes, fails or
    waits. Logging never blocks on the network and never fails a task. Records outside a task are
    ignored; a thread has the task if `TaskThreads` or `asyncio.to_thread` started it.

    Args:
        sdk: the client of the agent that claims the tasks.
        level: the lowest level to send. The logger's own level applies first.
    """

    def __init__(self, sdk: Client | AsyncAgentSDK, level: int | str = logging.NOTSET) -> None:
        client = sdk.sdk if isinstance(sdk, AsyncAgentSDK) else sdk
        if not isinstance(client, Client):
            raise TypeError(f"sdk must be an AgentSDK or AsyncAgentSDK, not {type(sdk).__name__}")
        super().__init__(level)
        self._client = client

    def handle(self, record: logging.LogRecord) -> bool:
        """Ignore a record outside a task."""
        # Before the handler's lock: at exit `flush` holds it while a sending thread may log.
        return task_in_hand() is not None and bool(super().handle(record))

    def emit(self, record: logging.LogRecord) -> None:
        """Queue the record for the current task."""
        task = task_in_hand()
        if task is None or task.reported or task.lease_lost.is_set():
            return
        try:
            buffers.add(self._client, task, line(self.format(record), _level(record.levelno)))
        except Exception:
            self.handleError(record)

    def flush(self) -> None:
        """Send the waiting records of all tasks now."""
        buffers.flush_all()


def _level(number: int) -> Level:
    if number >= logging.ERROR:
        return "error"
    if number >= logging.WARNING:
        return "warning"
    return "info" if number >= logging.INFO else "debug"
