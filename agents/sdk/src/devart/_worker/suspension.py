"""Finding out that a task waits, when a framework has hidden the gateway's response."""

from __future__ import annotations

from devart._core.agent_api import TaskApi
from devart._core.errors import DevartError
from devart._core.models import Task


def is_suspended(client: TaskApi, task: Task) -> bool:
    """Return whether the task waits. Only an attempt that used the gateway asks the API."""
    attempt = task.attempt_state
    if not attempt.waits and attempt.gateway_key is not None:
        try:
            status = client._status_now(task)
        except DevartError:
            return False
        if status in ("AWAITING_APPROVAL", "WAITING"):
            attempt.waits = task.reported = True
    return attempt.waits
