"""The Python agent of sdk_workspaces.py, which describes its payload and its result."""

import subprocess
import time
from typing import Any

from devart import AgentSDK, Task, TaskStopped

sdk = AgentSDK.from_env()


def bash(command: str) -> bytes:
    """Run a command in the workspace."""
    return subprocess.check_output(["/bin/bash", "-ec", command], cwd=sdk.workspace())


@sdk.tool(effect="idempotent")
def edit(command: str) -> list[float]:
    """Run a command, and return when it started and ended."""
    started = time.monotonic()
    bash(command)
    return [started, time.monotonic()]


def handle(task: Task[Any]) -> list[list[float]]:
    """Make the task's edits."""
    bash(task.payload["prepare"])
    rows = []
    for command in task.payload["edits"]:
        called = time.monotonic()
        started, ended = edit(command)
        saving = time.monotonic() - ended
        rows.append([started - called, saving, float(bash(task.payload["probe"]))])
    if task.attempt < task.payload["attempts"]:
        raise TaskStopped("the next attempt restores the files")
    return rows


if __name__ == "__main__":
    with sdk:
        sdk.start_consuming(handle, max_tasks=1)
