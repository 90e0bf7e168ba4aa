"""The client's call that makes a sandbox."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable
from typing import Any

from devart._core import arguments
from devart._core.models import Task
from devart._core.task_in_hand import NoTask
from devart._sandbox.sandbox import Sandbox
from devart._sandbox.sandbox_request import SandboxRequest
from devart._sandbox.task_files import TaskFiles
from devart._steps.approvals import Approval, Approvals
from devart._workspaces.disk.scanner import DEFAULT_EXCLUDE
from devart._workspaces.workspaces import Workspaces, checked_options


class Sandboxes(Approvals, Workspaces):
    """Sandboxes for untrusted code. A part of `Client`."""

    def sandbox(  # noqa: PLR0913 - as many as a sandbox has terms
        self,
        image: str | None = None,
        *,
        egress: Iterable[str] = (),
        cpu: float | None = None,
        memory_mib: int | None = None,
        disk_mib: int | None = None,
        ttl: float = 3600.0,
        runtime_class: str | None = None,
        task: Task[Any] | NoTask | None = None,
        start_timeout: float = 300.0,
        workspace: bool | None = None,
        setup: Callable[[Sandbox], object] | None = None,
        exclude: Iterable[str] = DEFAULT_EXCLUDE,
    ) -> Sandbox:
        """Create a sandbox for a `with` block; see `Sandbox`.

        For a task with untrusted input (`task.trust`), network access needs approval, and the task
        waits for it. An argument left as None uses the server's default.

        Args:
            image: the image to run. With the local runner, `host` gives the machine's own programs.
            egress: reachable destinations, as `host:port` or CIDR. By default there are none.
            cpu: the limit in cores.
            memory_mib: the memory limit.
            disk_mib: the disk limit.
            ttl: seconds until it expires.
            runtime_class: the Kubernetes runtime class, such as `gvisor`.
            task: the task that pays for it and whose lease limits it; None for the running
                handler's task, `NO_TASK` for none.
            start_timeout: seconds to wait for it to start.
            workspace: True records and replays the changes in /work, as `workspace` does, and needs
                Python 3.10 in the image. With None, using the sandbox fails the task if it lacks a
                replayed tool call's edit. False turns that check off.
            setup: as for `workspace`, but it takes the sandbox.
            exclude: as for `workspace`.

        Entering the block raises:
            BudgetRefused: it is over budget.
            Conflict: it cannot run here or is not allowed.
            InvalidArgument: the image is unknown, or a limit is too high.
            LeaseLost: the task's lease was lost.
            TaskWaits: the task now waits for approval. Let it propagate.
            Unavailable: it did not start in time.

        Raises:
            RuntimeError: the agent is running, but this thread has no current task.
        """
        found = self._paid_for(task)
        patterns = checked_options(setup, exclude)
        if workspace is not None and arguments.flag("workspace", workspace) and found is None:
            raise ValueError("workspace=True needs a task: call this in a handler, or pass task=")
        if not workspace and (setup or patterns != DEFAULT_EXCLUDE):
            raise ValueError("setup and exclude need workspace=True")
        resources: dict[str, float] = {}
        if cpu is not None:
            resources["cpu"] = arguments.seconds("cpu", cpu)
        if memory_mib is not None:
            resources["memory_mib"] = arguments.whole("memory_mib", memory_mib, 1)
        if disk_mib is not None:
            resources["disk_mib"] = arguments.whole("disk_mib", disk_mib, 1)
        wish = {
            "image": image and arguments.text("image", image),
            "egress": arguments.names("egress", egress),
            "resources": resources or None,
            "ttl_seconds": math.ceil(arguments.seconds("ttl", ttl, least=1.0)),
            "runtime_class": runtime_class and arguments.text("runtime_class", runtime_class),
            "task_id": found and found.id,
            "lease_token": found and found.lease_token,
        }
        start_seconds = arguments.seconds("start_timeout", start_timeout)

        def ask(action: str) -> Approval:
            return self.request_approval(
                action, kind="sandbox", key="sandbox", workspace=False, task=found
            )

        def owner() -> str:
            if found is None and not isinstance(task, NoTask):
                self._check_unnamed()
            return self._own_id()

        request = SandboxRequest(self._call, owner, wish, ask)
        box = Sandbox(self._call, request, start_seconds, self._in_thread)
        if found is not None:
            box._attach = TaskFiles(self, found, workspace, setup, patterns).attach
        return box
