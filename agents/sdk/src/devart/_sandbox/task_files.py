"""Connecting a sandbox's files to its task, as a workspace or under a guard."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import ExitStack
from functools import partial
from typing import Any

from devart._core.errors import DevartError, StepRefused
from devart._core.models import Task
from devart._sandbox.folder import SandboxFolder
from devart._sandbox.sandbox import Sandbox
from devart._workspaces.guard import ROOT, guards_of
from devart._workspaces.store import Store
from devart._workspaces.workspace import Workspace
from devart._workspaces.workspaces import Workspaces

_NOT_IN_HARNESS = (
    "Rehearsal runs no commands, so it cannot record a sandbox with workspace=True. Test the "
    "handler with a plain sandbox, with sdk.workspace(), or against a server"
)


class TaskFiles:
    """Identifies a sandbox among those of its attempt. The options are those of `sandbox`."""

    def __init__(
        self,
        client: Workspaces,
        task: Task[Any],
        workspace: bool | None,
        setup: Callable[[Sandbox], object] | None,
        exclude: Sequence[str],
    ) -> None:
        self._client = client
        self._task = task
        self._setup = setup
        self._exclude = exclude
        self._name = _next_name(task) if workspace else None
        self._guard = guards_of(task).next()
        if workspace is False:
            self._guard.close()

    def attach(self, box: Sandbox, at_end: ExitStack) -> None:
        """Start to record or guard the files of a sandbox that has started."""
        setup = partial(self._setup, box) if self._setup else None
        if box.runner == "rehearsal":  # It runs no commands.
            if self._name:
                raise self._task.attempt_state.interrupt(StepRefused(_NOT_IN_HARNESS))
            return
        at_end.callback(self._guard.close)
        warn = partial(self._client._log_warning, self._task)
        self._guard.open(partial(_output, box), warn, is_workspace=self._name is not None)
        box._guard = self._guard
        if name := self._name:
            recorder = self._client._recorder(self._task)
            at_end.callback(recorder.remove, name)
            store = partial(Store, self._client, self._task, name, str(ROOT))
            recorder.add(lambda: Workspace(store(), SandboxFolder(box, self._exclude), setup))


def _next_name(task: Task[Any]) -> str:
    if (key := task.step_names.next("devart:sandbox")) is None:
        raise task.attempt_state.interrupt(
            StepRefused(
                "several sandboxes with workspace=True are created in threads or asyncio tasks, "
                "where their order can differ on replay: create them in the handler"
            )
        )
    return key.removeprefix("devart:").replace("#", "-")


def _output(box: Sandbox, command: list[str]) -> str | None:
    try:
        result = box._run(command)
    except (DevartError, ValueError):
        return None
    return result.stdout if result.ok and not result.truncated else None
