"""Finding out that a task waits, when a framework has hidden the gateway's response."""

from __future__ import annotations

import re

from devart._core.agent_api import TaskApi
from devart._core.errors import DevartError
from devart._core.models import Task


def is_suspended(client: TaskApi, task: Task) -> bool:
    """Return whether the task waits. Only an attempt that used the gateway asks the API."""
    attempt = task.attempt_state
    if not attempt.waits and attempt.gateway_key is not None:
        try:
            client.extend_lease(task, retry_seconds=0)
        except DevartError as error:
            # An agent cannot read a task that has left it, but the refusal has its status.
            if error.code == "lease_lost" and re.search(r"\bA?WAITING", error.detail):
                attempt.waits = task.reported = True
    return attempt.waits
