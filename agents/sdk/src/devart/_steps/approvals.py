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
from devart._core.usd import exact_usd
from devart._steps.durable import _between_steps, _given_or_in_hand, _leave, _next_key
from devart._transport.calls import Calls

_KINDS = frozenset({"sandbox", "publish", "command"})
_STATUSES = frozenset({"PENDING", "APPROVED", "REJECTED", "EXPIRED"})
_MAX_EXPIRY_SECONDS = 365 * 86_400


@dataclass(frozen=True)
class Approval:
    """What people said to an action.

    Attributes:
        id: the approval's UUID.
        status: APPROVED, REJECTED, or EXPIRED when nobody decided in time.
        decision: approve; reject; revise, when something else may be asked; expire.
        note: what they said with it.
        used: whether the action was begun: by this approval never again.
        usable_until: until when it may be.
    """

    id: str
    status: str
    decision: str | None
    note: str | None
    used: bool
    usable_until: datetime | None

    @property
    def approved(self) -> bool:
        """Whether the action may be carried out, or was."""
        return self.status == "APPROVED"

    @classmethod
    def from_json(cls, answer: Mapping[str, Any]) -> Approval:
        """Read an approval; one with another status is not devart's."""
        if answer["status"] not in _STATUSES:
            raise ValueError(f"an approval has no status {str(answer['status'])[:40]!r}")
        until = answer.get("usable_until")
        return cls(
            id=answer["id"],
            status=answer["status"],
            decision=answer.get("decision"),
            note=answer.get("note"),
            used=answer.get("consumed_at") is not None,
            usable_until=None if until is None else parse_time(until),
        )


class Approvals(Calls):
    """Asks people, and uses what they approved. A part of `Client`.

    What is approved is what happens, byte by byte::

        command = "kubectl apply -f release.yaml"
        approval = sdk.request_approval(command, summary="Release 1.2", expires_in=86_400)
        if not approval.approved:
            return {"released": False, "why": approval.note}
        if not approval.used:
            sdk.use_approval(approval, command)
            run(command)

    At `request_approval` the task leaves the agent. When people have decided, some agent takes it
    again, asks the same, and is answered. `use_approval` lets it happen once: after a crash behind
    it `used` is True, and whether the action took place has to be looked up where it does.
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
        task: Task[Any] | None = None,
    ) -> Approval:
        """Return what people say to exactly this action; until then the task leaves this agent.

        An action that a standing grant covers is approved at once.

        Args:
            action: what is to be sent or run: up to 256 KiB, which people see.
            key: tells several questions of a task apart, up to 200 characters. Keys that come again
                within an attempt are counted.
            kind: command, publish or sandbox.
            summary: for people, what it is; up to 500 characters.
            cost: for people and standing grants, US dollars that it costs.
            preconditions: expressions that must hold when it is used, over `task`, `services` and
                `now`, such as `services.gpt.status == 'ACTIVE'`.
            quorum: how many must approve; not fewer than the setting `approval_quorum`.
            role: `admin`, if only admins are asked.
            people: ids of those who are asked; None for everybody who supervises.
            expires_in: for how many seconds to wait at most; None for the setting
                `approval_expiry_seconds`.
            on_expiry: what follows then: `reject` returns an approval that is EXPIRED, `cancel`
                ends the task. Silence is never a yes.
            task: None for the task in hand.

        Raises:
            LeaseLost: the task is no longer this agent's.
            StepRefused: it would wait while one of its steps runs. Ask between steps.
            TaskWaits: it waits from now on. Let it pass.
            TooMany: this agent left too many tasks that wait. Let it pass.
            TypeError, ValueError: an argument is not what it has to be.
        """
        if kind not in _KINDS:
            raise ValueError(f"kind must be one of {', '.join(sorted(_KINDS))}")
        task = _given_or_in_hand(task)
        body = {
            "task_id": task.id,
            "lease_token": task.lease_token,
            "action": _written(action),
            "subject": kind,
            "key": _next_key(task, key),
            "summary": summary and arguments.text("summary", summary),
            "cost_usd": exact_usd("cost", cost),
            "preconditions": arguments.names("preconditions", preconditions),
            "quorum": None if quorum is None else arguments.whole("quorum", quorum, 1, 20),
            "eligible_role": role and arguments.text("role", role),
            "eligible_people": None if people is None else arguments.names("people", people),
            "expires_in_seconds": _whole_seconds(expires_in),
            "on_expiry": arguments.text("on_expiry", on_expiry),
        }
        # By the time that a lost answer is asked for again, the task has left: the key finds the
        # first answer.
        headers = {"Idempotency-Key": str(uuid.uuid4())}
        with _between_steps():
            approval = cast(
                Approval,
                self._call(
                    "POST", "/api/approvals", body, headers=headers, read=Approval.from_json
                ),
            )
        if approval.status == "PENDING":
            _leave(task, f"people decide about {summary or key}")
        return approval

    def use_approval(self, approval: Approval, action: str | bytes) -> Approval:
        """Say that the action begins now; carry it out only when this returns.

        Args:
            approval: what `request_approval` returned.
            action: what is really sent or run, not what was asked for: one other byte, and it is
                refused.

        Raises:
            Conflict: it is another action, was used already, is over, or one of its preconditions
                does not hold.
            Forbidden: the task is no longer this agent's.
        """
        digest = hashlib.sha256(_as_bytes(action)).hexdigest()
        if not approval.approved:
            raise Conflict("the action was not approved", code="wrong_state")
        path = f"/api/approvals/{quote(approval.id, safe='')}/use"
        headers = {"Idempotency-Key": str(uuid.uuid4())}
        return cast(
            Approval,
            self._call("POST", path, {"digest": digest}, headers=headers, read=Approval.from_json),
        )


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
