"""The test harness's record of a local workspace."""

from __future__ import annotations

import re
from collections.abc import Container, Mapping
from typing import Any

WORKSPACE_ROUTES = re.compile(r"/api/tasks/[^/]+/(?:workspaces/local|workspace-archives)/([^/]+)")
_ROOM_BYTES = 1 << 30


class RehearsedWorkspaces:
    """Responds to the workspace routes as the API does, given the keys of the finished steps."""

    def __init__(self, finished: Container[str]) -> None:
        self._finished = finished
        self._path: str | None = None
        self._archives: list[bytes] = []
        self._steps: dict[str, list[str]] = {}

    def respond(self, body: Mapping[str, Any], action: str) -> Any:
        """Respond to a request, given the last part of its path."""
        room = _ROOM_BYTES - sum(map(len, self._archives))
        if action == "open":
            self._path = self._path or body["path"]
            self._steps = {key: it for key, it in self._steps.items() if key in self._finished}
            return {
                "path": self._path,
                "steps": self._steps,
                "unrecorded_steps": [],
                "room_bytes": room,
            }
        if action == "archives":
            self._archives.append(body["archive"])
            return {"id": str(len(self._archives) - 1)}
        if action == "changes":
            if "step" in body:
                self._steps.setdefault(body["step"], []).append(body["id"])
            return {"room_bytes": room}
        return self._archives[int(action)]
