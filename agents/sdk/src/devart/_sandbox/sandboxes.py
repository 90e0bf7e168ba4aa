"""The client's call that makes a sandbox."""

from __future__ import annotations

import math
from collections.abc import Iterable
from typing import Any

from devart._core import arguments
from devart._core.models import Task
from devart._core.task_in_hand import NoTask
from devart._sandbox.sandbox import Sandbox
from devart._sandbox.sandbox_request import SandboxRequest
from devart._steps.approvals import Approval, Approvals


class Sandboxes(Approvals):
    """Places for programs that are not trusted. A part of `Client`."""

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
    ) -> Sandbox:
        """Make a sandbox for the length of a block.

        See `Sandbox` for the whole of it.

        Args:
            image: what it runs; None for what devart is set up to. Of the local runner `host`, the
                programs of the machine that devart runs on.
            egress: what can be reached from it, as `host:port` or CIDR: nothing unless it is here.
            cpu: how many cores it may use; None, as below, for what devart is set up to.
            memory_mib: how much memory.
            disk_mib: how much disk.
            ttl: after how many seconds it ends by itself.
            runtime_class: what isolates it on Kubernetes, such as `gvisor`.
            task: the task that it is for, which pays for it and with whose lease it ends. None for
                the one in hand, if there is one; `NO_TASK` for none.
            start_timeout: for how many seconds to wait until it runs.

        Work from outside (`task.trust`) reaches the network only when people have approved that:
        entering asks them, and the task leaves the agent until they have decided.

        Entering the block raises:
            BudgetRefused: the money is not there.
            Conflict: it cannot run here, or may not: the text says why.
            InvalidArgument: there is no such image, or it asks for more than it may.
            LeaseLost: the task is no longer this agent's.
            TaskWaits: people are asked. Let it pass.
            Unavailable: it did not run in time.

        Raises:
            RuntimeError: the agent is at work, and this thread knows of no task.
            TypeError, ValueError: an argument is not what it has to be.
        """
        found = self._paid_for(task)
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
            return self.request_approval(action, kind="sandbox", key="sandbox", task=found)

        def owner() -> str:
            if found is None and not isinstance(task, NoTask):
                self._check_unnamed()
            return self._own_id()

        request = SandboxRequest(self._call, owner, wish, ask)
        return Sandbox(self._call, request, start_seconds, self._in_thread)
