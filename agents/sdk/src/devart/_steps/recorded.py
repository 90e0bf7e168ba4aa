"""The steps that a task had when an attempt began, which the attempt reads at once."""

from __future__ import annotations

import threading
import time
from collections.abc import Mapping
from typing import Any

from devart._core.models import StepPermit, Task
from devart._transport.calls import Call

# Bounds the memory. A step that is not among these pages takes a request.
_MAX_PAGES = 32
_NEW = StepPermit("RUNNING", None, 1, None)


class RecordedSteps:
    """Tells a new step from a recorded one, in the process that claimed the task."""

    def __init__(self, *, has_steps: bool) -> None:
        self._lock = threading.Lock()
        self._is_read = self._is_complete = not has_steps
        # None for a step about which the API must be asked.
        self._permits: dict[str, StepPermit | None] = {}

    def take(self, call: Call, task: Task[Any], key: str) -> StepPermit | None:
        """Return a step's saved result, or a permit for a new one. A key gets either only once."""
        with self._lock:
            if not self._is_read:
                self._read(call, task)
            permit = self._permits.get(key, _NEW if self._is_complete else None)
            self._permits[key] = None
            return permit

    def _read(self, call: Call, task: Task[Any]) -> None:
        path, cursor = f"/api/tasks/{task.id}/recorded-steps", None
        for _ in range(_MAX_PAGES):
            body = {"lease_token": task.lease_token, "cursor": cursor}
            permits, cursor = call("POST", path, body, read=_page)
            self._permits.update(permits)
            if cursor is None:
                break
        task.attempt_state.lease_confirmed = time.monotonic()
        self._is_read, self._is_complete = True, cursor is None


def _page(page: Mapping[str, Any]) -> tuple[dict[str, StepPermit | None], str | None]:
    permits = {
        it["key"]: StepPermit.from_json({**it, "status": "DONE"}) if it["is_replayable"] else None
        for it in page["items"]
    }
    return permits, page["next_cursor"]
