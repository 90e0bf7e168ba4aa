"""Asking people before something happens that nobody can take back."""

from __future__ import annotations

import base64
import hashlib
import math
import uuid
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal
from typing import Any, cast
from urllib.parse import quote

from devart._core import arguments
from devart._core.errors import Conflict
from devart._core.models import Task, parse_time
from devart._core.task_in_hand import given_or_in_hand
from devart._core.usd import exact_usd
from devart._steps.approved_files import approved_files, check_files, files_precondition
from devart._steps.durable import _between_steps, _leave, _wait_key
from devart._steps.parallel import suspending
from devart._transport.calls import Calls
from devart._workspaces.guard import with_warning

_KINDS = frozenset({"sandbox", "publish", "command"})
_STATUSES = frozenset({"PENDING", "APPROVED", "REJECTED", "EXPIRED"})
_MAX_EXPIRY_SECONDS = 365 * 86_400


@dataclass(frozen=True)
class Approval:
    """The decision on an approval request.

    Attributes:
        id: the approval's UUID.
        status: APPROVED, REJECTED or EXPIRED.
        decision: approve, reject, revise (a changed request is welcome) or expire.
        note: the approver's note.
        used: whether the action has already run. An approval can be used once.
        usable_until: the deadline for using it.
        preconditions: those of the request.
    """

    id: str
    status: str
    decision: str | None
    note: str | None
    used: bool
    usable_until: datetime | None
    preconditions: tuple[str, ...] = ()

    @property
    def approved(self) -> bool:
        """Whether the action was approved."""
        return self.status == "APPROVED"

    @classmethod
    def from_json(cls, answer: Mapping[str, Any]) -> Approval:
        """Parse a response."""
        if answer["status"] not in _STATUSES:
            raise ValueError(f"unknown approval status {str(answer['status'])[:40]!r}")
        until = answer.get("usable_until")
        return cls(
            id=answer["id"],
            status=answer["status"],
            decision=answer.get("decision"),
            note=answer.get("note"),
            used=answer.get("consumed_at") is not None,
            usable_until=None if until is None else parse_time(until),
            preconditions=tuple(answer.get("preconditions") or ()),
        )


class Approvals(Calls):
    """Approvals of exact actions. A part of `Client`.

    ::

        command = "kubectl apply -f release.yaml"
        approval = sdk.request_approval(command, summary="Release 1.2", expires_in=86_400)
        if not approval.approved:
            return {"released": False, "why": approval.note}
        if not approval.used:
            sdk.use_approval(approval, command)
            run(command)
            sdk.finish_approval(approval)

    If an attempt ends between `use_approval` and `finish_approval`, approvers decide whether the
    action took effect. `used` is True if it did, and False if it is to run again.
    """

    def request_approval(  # noqa: PLR0913 - what people may want to know and to decide
        self,
        action: str | bytes,
        *,
        key: str = "approval",
        kind: str = "command",
        summary: str | None = None,
        cost: Decimal | int | str | None = None,
        preconditions: Iterable[str] = (),
        quorum: int | None = None,
        role: str | None = None,
        people: Iterable[str] | None = None,
        expires_in: float | None = None,
        on_expiry: str = "reject",
        workspace: bool = True,
        task: Task[Any] | None = None,
    ) -> Approval:
        """Request approval of an exact action, wait for the decision and return it.

        An action that a standing grant covers is approved at once.

        Args:
            action: the text or bytes to send or run, up to 256 KiB. Approvers see it.
            key: distinguishes a task's requests, up to 200 characters. Repeated keys are numbered.
            kind: command, publish or sandbox.
            summary: shown to approvers, up to 500 characters.
            cost: the action's cost in dollars, for approvers and standing grants.
            preconditions: expressions over `task`, `services` and `now` that must hold when the
                approval is used, such as `services.gpt.status == 'ACTIVE'`.
            quorum: how many must approve; at least the setting `approval_quorum`.
            role: `admin` to ask only admins.
            people: ids of the eligible approvers; None for all supervisors.
            expires_in: seconds to wait; None for the setting `approval_expiry_seconds`.
            on_expiry: `reject` returns an EXPIRED approval, `cancel` cancels the task.
            workspace: False if the action does not depend on a workspace's files. Otherwise
                approvers are asked again when those differ.
            task: None for the running handler's task.

        Raises:
            LeaseLost: the task's lease was lost.
            StepRefused: called inside a step, or the approval was used with other files.
            TaskWaits: the task now waits. Let it propagate.
            TooMany: the agent has too many waiting tasks. Let it propagate.
        """
        if kind not in _KINDS:
            raise ValueError(f"kind must be one of {', '.join(sorted(_KINDS))}")
        task = given_or_in_hand(task)
        arguments.flag("workspace", workspace)
        body: dict[str, Any] = {
            "task_id": task.id,
            "lease_token": task.lease_token,
            "action": _written(action),
            "subject": kind,
            "key": _wait_key(task, key),
            "summary": with_warning(task, summary and arguments.text("summary", summary)),
            "cost_usd": exact_usd("cost", cost),
            "preconditions": arguments.names("preconditions", preconditions),
            "quorum": None if quorum is None else arguments.whole("quorum", quorum, 1, 20),
            "eligible_role": role and arguments.text("role", role),
            "eligible_people": None if people is None else arguments.names("people", people),
            "expires_in_seconds": _whole_seconds(expires_in),
            "on_expiry": arguments.text("on_expiry", on_expiry),
        }
        approval = suspending(task, lambda: self._ask(task, body, workspace=workspace))
        if approval.status == "PENDING":
            _leave(task, f"for approval of {summary or key}")
        return approval

    def _ask(self, task: Task[Any], body: Mapping[str, Any], *, workspace: bool) -> Approval:
        files = files_precondition(task) if workspace else []
        body = {**body, "preconditions": [*body["preconditions"], *files]}
        # A retry arrives after the lease has ended, so it needs a key to find the first response.
        headers = {"Idempotency-Key": str(uuid.uuid4())}
        with _between_steps():
            approval: Approval = self._call(
                "POST", "/api/approvals", body, headers=headers, read=Approval.from_json
            )
        check_files(task, approved_files(approval.preconditions), files)
        return approval

    def use_approval(
        self,
        approval: Approval,
        action: str | bytes,
        *,
        completes: bool = False,
        task: Task[Any] | None = None,
    ) -> Approval:
        """Mark an approval as used. Perform the action only after this returns.

        Args:
            approval: the result of `request_approval`.
            action: what you are about to send or run. It must equal the approved bytes.
            completes: True if no action follows, or a `once` step records its outcome. The
                approval then needs no `finish_approval`.
            task: None for the running handler's task. It is needed only with a workspace.

        Raises:
            Conflict: the action differs, the approval was used or has expired, or a precondition
                fails.
            Forbidden: the task's lease was lost.
            StepRefused: a workspace's files have changed since the request.
        """
        body: dict[str, Any] = {"digest": hashlib.sha256(_as_bytes(action)).hexdigest()}
        if arguments.flag("completes", completes):
            body["completes"] = True
        if not approval.approved:
            raise Conflict("the action was not approved", code="wrong_state")
        if approved := approved_files(approval.preconditions):
            task = given_or_in_hand(task)
            check_files(task, approved, files_precondition(task))
        path = f"/api/approvals/{quote(approval.id, safe='')}/use"
        headers = {"Idempotency-Key": str(uuid.uuid4())}
        return cast(
            Approval, self._call("POST", path, body, headers=headers, read=Approval.from_json)
        )

    def finish_approval(self, approval: Approval) -> None:
        """Record that the approved action has succeeded, so that later attempts skip it.

        Raises:
            Conflict: the approval was not used.
            Forbidden: the task's lease was lost.
        """
        path = f"/api/approvals/{quote(approval.id, safe='')}/finish"
        self._call("POST", path, {}, read=Approval.from_json)


def _as_bytes(action: object) -> bytes:
    if isinstance(action, str):
        return action.encode()
    if isinstance(action, bytes):
        return action
    raise TypeError(f"action must be a str or bytes, not {type(action).__name__}")


def _written(action: object) -> str | dict[str, str]:
    """Return the action as JSON has it: a text, or bytes that are none in base64."""
    content = _as_bytes(action)
    try:
        return content.decode()
    except UnicodeDecodeError:
        return {"base64": base64.b64encode(content).decode()}


def _whole_seconds(expires_in: float | None) -> int | None:
    if expires_in is None:
        return None
    return math.ceil(arguments.seconds("expires_in", expires_in, most=_MAX_EXPIRY_SECONDS))
