"""A task that nobody claimed."""

from __future__ import annotations

import uuid
from datetime import UTC, datetime, timedelta
from typing import Any

from devart._core.models import Task
from devart._core.pull_request import PullRequest


def make_task(payload: Any = None, *, title: str = "A task", **fields: Any) -> Task:
    """Create a task for testing a handler without a server.

    Args:
        payload: the task's input; `{}` by default.
        title: its title.
        fields: other attributes of `Task`, such as `attempt` or `service_id`.
    """
    defaults: dict[str, Any] = {
        "id": str(uuid.uuid4()),
        "description": None,
        "priority": "MEDIUM",
        "attempt": 1,
        "lease_token": str(uuid.uuid4()),
        "lease_expires_at": datetime.now(UTC) + timedelta(minutes=1),
        "service_id": None,
        "workflow_run_id": None,
        "pull_request": PullRequest.in_payload(payload),
    }
    return Task(title=title, payload={} if payload is None else payload, **{**defaults, **fields})
