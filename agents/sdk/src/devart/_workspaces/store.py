"""The API's side of one workspace."""

from __future__ import annotations

import hashlib
from pathlib import Path
from typing import Any

from devart._core.attempt import Work
from devart._core.backoff import delay_seconds
from devart._core.errors import Unavailable
from devart._core.models import Task
from devart._transport.calls import Calls
from devart._transport.transfers import Download, Upload
from devart._transport.transport import BINARY, Patience

_TRANSFER = Patience(answer_seconds=600.0)


class Store:
    """Opens a workspace, and stores and reads its changes.

    Attributes:
        path: the folder of the first attempt.
        steps: the changes of the finished steps, by key.
        unrecorded_steps: the steps that finished before the task had this workspace.
        room: the bytes that the task could still store at the last request.
    """

    def __init__(self, client: Calls, task: Task[Any], name: str, path: str) -> None:
        self.name = name
        self.client = client
        self._task = task
        self._replayed: list[str] = []
        self._has_reported = False
        opened = self._post("open", {"path": path})
        self.path: str = opened["path"]
        self.steps: dict[str, list[str]] = opened["steps"]
        self.unrecorded_steps: list[str] = opened["unrecorded_steps"]
        self.room: int = opened["room_bytes"]

    def save(self, archive: Path, files: list[Any], owners: list[Work]) -> str:
        """Store a change as a part of these calls and steps, and return its id."""
        headers = {"X-Lease-Token": self._task.lease_token, "Content-Type": BINARY}
        path = f"workspaces/{self.name}/archives"
        change: str = self._send("POST", path, Upload(archive), _TRANSFER, headers)["id"]
        archive.unlink()
        self._assign(change, owners, {"files": files})
        return change

    def download(self, change: str, archive: Path) -> None:
        """Write a change's archive to a file."""
        self._send("GET", f"workspace-archives/{change}", Download(archive), _TRANSFER)

    def note_replayed(self, change: str, owners: list[Work]) -> None:
        """Note that a change was applied inside these running calls and steps."""
        self._replayed.append(change)
        self._assign(change, owners, {})
        # Until this attempt saves something, the task's page keeps the previous attempt's files.
        if self._has_reported:
            self.flush()

    def flush(self) -> None:
        """Make this attempt's changes the saved state."""
        if self._replayed or not self._has_reported:
            self._report({})

    def remember(self, topic: str, value: object) -> Any:
        """Store a value in a step of its own, or return the value that the step already has."""
        path = f"steps/devart:files:{hashlib.sha256(topic.encode()).hexdigest()[:16]}"
        lease = {"lease_token": self._task.lease_token}
        permit = self._send("POST", f"{path}/begin", {**lease, "effect": "pure"})
        if permit["status"] == "DONE":
            return permit["result"]
        self._send("POST", f"{path}/complete", {**lease, "result": value})
        return value

    def _assign(self, change: str, owners: list[Work], details: dict[str, Any]) -> None:
        for work in owners:
            owner = {"call_id": work.call_id} if work.call_id else {"step": work.key}
            self._report({"id": change, **owner, **details})
            work.changes.append((self.name, change))

    def _report(self, body: dict[str, Any]) -> None:
        self.room = self._post("changes", {**body, "replayed": self._replayed})["room_bytes"]
        self._replayed, self._has_reported = [], True

    def _post(self, action: str, body: dict[str, Any]) -> Any:
        body = {**body, "lease_token": self._task.lease_token}
        return self._send("POST", f"workspaces/{self.name}/{action}", body)

    def _send(self, method: str, path: str, *request: Any) -> Any:
        """Outlast an outage, which would otherwise leave a call's outcome unknown."""
        task = self._task
        while True:
            try:
                return self.client._call(method, f"/api/tasks/{task.id}/{path}", *request)
            except Unavailable:
                is_outage = task.attempt_state.missed_heartbeat and not task.reported
                if not is_outage or task.lease_lost.wait(delay_seconds(4)):
                    raise
