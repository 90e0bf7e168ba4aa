"""Running a task one attempt at a time, and shell commands in its folder."""

from __future__ import annotations

import contextlib
import os
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

from admin import Admin, Agent

from devart import Client, Task

GIT = "git -c user.name=Ada -c user.email=ada@example.org"


def sh(folder: Path, command: str) -> str:
    environment = {"PATH": os.environ["PATH"], "GIT_CONFIG_NOSYSTEM": "1"}
    return subprocess.check_output(["sh", "-ec", command], cwd=folder, env=environment, text=True)


class Attempts:
    """A new task without retries."""

    def __init__(self, admin: Admin, agent: Agent, client: Client, **fields: object) -> None:
        self.id = admin.create_task(agent, max_retries=0, **fields)
        self._admin = admin
        self._client = client

    def run(self, handle: Callable[[Task], object]) -> dict[str, Any]:
        """Run one attempt, and return the task."""
        self._client.run(handle, max_tasks=1, wait_seconds=1)
        return self._admin.task(self.id)

    def approve(self, decision: str = "approve") -> None:
        [approval] = self._admin.pending_approvals(self.id)
        with contextlib.closing(Admin(self._admin.api_url, os.environ["DEVART_TOKEN"])) as approver:
            approver.decide(approval, decision)

    def confirm(self) -> None:
        """Confirm that the interrupted step or call is done."""
        path = f"/api/tasks/{self.id}/steps"
        [key] = [
            it["key"] for it in self._admin._send("GET", path)["items"] if it["status"] == "ASKED"
        ]
        self._admin._send("POST", f"{path}/{key}/confirm", {})

    def twice(self, handle: Callable[[Task], object]) -> dict[str, Any]:
        """Run until the task asks for approval, approve, and run again."""
        task = self.run(handle)
        assert task["status"] == "AWAITING_APPROVAL", task["last_error"]
        self.approve()
        return self.run(handle)

    def result(self, handle: Callable[[Task], object]) -> Any:
        task = self.twice(handle)
        assert task["status"] == "DONE", task["last_error"]
        return task["result"]

    def error(self, handle: Callable[[Task], object]) -> str:
        task = self.twice(handle)
        assert task["status"] == "FAILED", task["result"]
        return task["last_error"]

    def files(self) -> dict[str, str]:
        """Return the status of each file that the task's page lists."""
        items = self._admin._send("GET", f"/api/tasks/{self.id}/workspaces")["items"]
        return {file["path"]: file["status"] for it in items for file in it["files"]}
