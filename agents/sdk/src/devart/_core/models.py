"""What the API hands out: tasks and the answers to an agent's calls.

Each `from_json` takes a decoded answer and ignores members that it does not know, so that a newer
API keeps working; it raises `KeyError`, `TypeError` or `ValueError` on one that lacks what the SDK
relies on.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import datetime
from decimal import Decimal
from typing import Any

from devart._core.attempt import Attempt
from devart._core.claimed_hold import ClaimedHold
from devart._core.floats import with_floats
from devart._core.lost_lease import LostLease
from devart._core.pull_request import PullRequest
from devart._core.step_names import StepNames
from devart._core.stops import Stop, StopNotice

Units = Mapping[str, int | Decimal | float]
"""Quantities by the names of a service's units: `{"input_token": 1200, "output_token": 300}`."""

Cost = tuple[Decimal | int | None, Units | None]
"""US dollars or usage."""


@dataclass(eq=False)
class Task[PayloadT = Any]:
    """A task that this agent has claimed and holds a lease on.

    It can be copied and pickled. `Task[Order]` is a task whose payload `read_payload` converted to
    an `Order`.

    Attributes:
        id: the task's UUID.
        priority: CRITICAL, HIGH, MEDIUM or LOW.
        payload: the task's input. JSON numbers with a fraction are floats.
        attempt: 1 at the first claim, one more at each later claim.
        lease_token: proof of the claim, sent with every report.
        lease_expires_at: the lease's end as of the claim or the last `extend_lease`. Heartbeats
            extend it further.
        service_id: the service to bill, if the task has one.
        hold_id: the hold for the task's estimated cost, until a `spend` block takes it over.
        traceparent: the W3C trace context of the task's creator. With `devart[otel]` the handler
            runs in a child span.
        trust: `internal`, or `external` if the task contains untrusted input.
        reported: whether the outcome was reported.
        lease_lost: set when the SDK learns that the lease was lost. An async handler is cancelled;
            a plain one should check it and return.
        claimed_hold: internal state of `hold_id`.
        stop_notice: internal state of `should_stop`.
        step_names: internal state of this attempt's steps.
        pull_request: the pull request in the payload, if any.
        attempt_state: internal state of this attempt's tool calls and gateway key.
    """

    id: str
    title: str
    description: str | None
    priority: str
    payload: PayloadT
    attempt: int
    lease_token: str = field(repr=False)
    lease_expires_at: datetime
    service_id: str | None
    workflow_run_id: str | None
    traceparent: str | None = None
    hold_id: str | None = None
    trust: str = "internal"
    reported: bool = field(default=False, repr=False)
    lease_lost: LostLease = field(default_factory=LostLease, repr=False)
    claimed_hold: ClaimedHold = field(default_factory=ClaimedHold, repr=False)
    stop_notice: StopNotice = field(default_factory=StopNotice, repr=False)
    step_names: StepNames = field(default_factory=StepNames, repr=False)
    pull_request: PullRequest | None = field(default=None, repr=False)
    attempt_state: Attempt = field(default_factory=Attempt, repr=False)

    @classmethod
    def from_json(cls: type[Task[Any]], row: Mapping[str, Any]) -> Task[Any]:
        """Read one row of a claim."""
        return cls(
            id=row["task_id"],
            title=row["title"],
            description=row.get("description"),
            priority=row["priority"],
            payload=with_floats(row.get("payload")),
            attempt=int(row["attempt"]),
            lease_token=row["lease_token"],
            lease_expires_at=parse_time(row["lease_expires_at"]),
            service_id=row.get("service_id"),
            workflow_run_id=row.get("workflow_run_id"),
            traceparent=row.get("traceparent"),
            hold_id=row.get("hold_id"),
            trust=row.get("trust", "internal"),
            pull_request=PullRequest.in_payload(row.get("payload")),
        )

    @property
    def message(self) -> str:
        """The description, or else the title: the whole text that an application sent."""
        return self.description or self.title

    def holds_money_for(self, service_id: str) -> bool:
        """Whether the task has an unused hold on this service."""
        if self.service_id != service_id:
            return False
        is_here = self.hold_id is not None and not self.claimed_hold.taken
        return is_here or self.claimed_hold.comes_back

    def take_hold(self, service_id: str) -> str | None:
        """Take over the task's hold for one `spend` block, if it is unused. Thread-safe."""
        if not self.holds_money_for(service_id):
            return None
        self.claimed_hold.wait()
        if self.hold_id is None or not self.claimed_hold.take():
            return None
        hold_id, self.hold_id = self.hold_id, None
        return hold_id

    def put_hold_back(self, hold_id: str) -> None:
        """Undo `take_hold`."""
        self.hold_id = hold_id
        self.claimed_hold.put_back()

    @property
    def should_stop(self) -> bool:
        """Whether the lease was lost or a stop or pause applies. Check it during long work.

        If it is true, raise `TaskStopped`: the task is requeued without using a retry. Stops arrive
        with the next heartbeat.
        """
        return self.stop_reason is not None

    @property
    def stop_reason(self) -> str | None:
        """Why `should_stop` is true, or None."""
        if self.lease_lost.is_set():
            return "the task's lease was lost"
        return self.stop_notice.reason


@dataclass(frozen=True)
class TaskRecord:
    """The state of a task.

    Attributes:
        id: the task's UUID.
        status: BLOCKED, AWAITING_APPROVAL, SCHEDULED, TODO, IN_PROGRESS, WAITING, DONE, SKIPPED,
            FAILED or CANCELLED.
        priority: CRITICAL, HIGH, MEDIUM or LOW.
        payload: the task's input.
        result: its result, once it is DONE.
        attempt: how often it was claimed.
        last_error: the error of the last failed attempt.
        run_at: its earliest start, if set.
        service_id: the service to bill.
        estimated_cost_usd: dollars reserved when it is claimed.
        trust: `internal`, or `external` if it contains untrusted input.
        concurrency_key: its concurrency key, if any.
        concurrency_limit: the most tasks of that key that run at once.
        description: its description, if any.
        customer: the application's id of its customer.
        conversation: the application's id of its conversation.
    """

    id: str
    title: str
    status: str
    priority: str
    parent_task_id: str | None
    payload: Any
    result: Any
    attempt: int
    last_error: str | None
    run_at: datetime | None
    service_id: str | None
    estimated_cost_usd: Decimal | None
    trust: str = "internal"
    concurrency_key: str | None = None
    concurrency_limit: int | None = None
    description: str | None = None
    customer: str | None = None
    conversation: str | None = None

    @classmethod
    def from_json(cls, row: Mapping[str, Any]) -> TaskRecord:
        """Read a task's row."""
        return cls(
            id=row["id"],
            title=row["title"],
            status=row["status"],
            priority=row["priority"],
            parent_task_id=row.get("parent_task_id"),
            payload=with_floats(row.get("payload")),
            result=with_floats(row.get("result")),
            attempt=int(row["attempt"]),
            last_error=row.get("last_error"),
            run_at=_optional_time(row.get("run_at")),
            service_id=row.get("service_id"),
            estimated_cost_usd=_optional_money(row.get("estimated_cost_usd")),
            trust=row.get("trust", "internal"),
            concurrency_key=row.get("concurrency_key"),
            concurrency_limit=row.get("concurrency_limit"),
            description=row.get("description"),
            customer=row.get("customer"),
            conversation=row.get("conversation"),
        )


_STATUSES = frozenset(
    {
        "BLOCKED",
        "AWAITING_APPROVAL",
        "SCHEDULED",
        "TODO",
        "IN_PROGRESS",
        "WAITING",
        "DONE",
        "SKIPPED",
        "FAILED",
        "CANCELLED",
    }
)


@dataclass(frozen=True)
class TaskState:
    """A task's state after a report.

    Attributes:
        status: such as DONE, SCHEDULED or FAILED.
        run_at: the time of the next retry, if any.
        lease_expires_at: the end of this agent's lease, if it still has one.
    """

    status: str
    run_at: datetime | None
    lease_expires_at: datetime | None

    @classmethod
    def from_json(cls, answer: Mapping[str, Any], task_id: str | None = None) -> TaskState:
        """Parse a response. Raises `ValueError` for an unknown status or another task's id."""
        if answer["status"] not in _STATUSES:
            raise ValueError(f"unknown task status {str(answer['status'])[:40]!r}")
        if task_id is not None and answer.get("task_id", task_id) != task_id:
            raise ValueError(f"the response is for another task, {str(answer['task_id'])[:40]!r}")
        return cls(
            status=answer["status"],
            run_at=_optional_time(answer.get("run_at")),
            lease_expires_at=_optional_time(answer.get("lease_expires_at")),
        )


@dataclass(frozen=True)
class StepPermit:
    """Whether a step is to be done.

    Attributes:
        status: RUNNING: do it. DONE: an earlier attempt did. ASKED: people decide about it.
        result: with DONE, what it gave.
        tries: how often it began.
        cost_usd: with DONE, US dollars that it cost.
        streamed: with DONE, whether it wrote to the task's stream.
    """

    status: str
    result: Any
    tries: int
    cost_usd: Decimal | None
    streamed: bool = False

    @classmethod
    def from_json(cls, answer: Mapping[str, Any]) -> StepPermit:
        """Read the answer to the beginning of a step; another status is not devart's."""
        if answer["status"] not in {"RUNNING", "DONE", "ASKED"}:
            raise ValueError(f"unknown step status {str(answer['status'])[:40]!r}")
        return cls(
            status=answer["status"],
            result=answer.get("result"),
            tries=int(answer["tries"]),
            cost_usd=_optional_money(answer.get("cost_usd")),
            streamed=bool(answer.get("streamed")),
        )


@dataclass(frozen=True)
class Event:
    """An event that a task waited for.

    Attributes:
        name: the event's name.
        key: distinguishes events with the same name.
        payload: the event's data.
        at: when it was emitted.
        by: who emitted it: `user:UUID`, `agent:UUID`, `service:UUID` (a service account) or
            `role:NAME` (a database role).
    """

    name: str
    key: str
    payload: Any
    at: datetime
    by: str

    @classmethod
    def from_json(cls, outcome: Mapping[str, Any]) -> Event:
        """Read the outcome of a wait."""
        return cls(
            name=outcome["name"],
            key=outcome["key"],
            payload=with_floats(outcome.get("payload")),
            at=parse_time(outcome["at"]),
            by=str(outcome["by"]),
        )


@dataclass(frozen=True)
class Child:
    """A child task, as `wait_for_children` returns it.

    Attributes:
        id: the child's UUID.
        status: DONE, SKIPPED, FAILED or CANCELLED; any other if the wait timed out.
        result: its result, if it is DONE.
        last_error: the error of its last failed attempt, which may be cut at 1,000 characters.
    """

    id: str
    title: str
    status: str
    result: Any
    last_error: str | None

    @classmethod
    def from_json(cls, row: Mapping[str, Any]) -> Child:
        """Read a child."""
        return cls(
            id=row["task_id"],
            title=row["title"],
            status=row["status"],
            result=with_floats(row.get("result")),
            last_error=row.get("last_error"),
        )


@dataclass(frozen=True)
class Charge:
    """A recorded charge.

    Attributes:
        charged_service_id: the service that was billed.
        delegated: whether that is the fallback of the requested service.
        suspended: whether this charge exhausted the budget and suspended the service.
        spent_usd: dollars spent in the current period, including this charge.
        remaining_usd: dollars left in the current period.
    """

    charged_service_id: str
    delegated: bool
    suspended: bool
    spent_usd: Decimal | None
    remaining_usd: Decimal | None

    @classmethod
    def from_json(cls, answer: Mapping[str, Any]) -> Charge:
        """Parse a response."""
        return cls(
            charged_service_id=answer["charged_service_id"],
            delegated=bool(answer.get("delegated")),
            suspended=bool(answer.get("suspended")),
            spent_usd=_optional_money(answer.get("spent_usd")),
            remaining_usd=_optional_money(answer.get("remaining_usd")),
        )


@dataclass(frozen=True)
class Hold:
    """Money reserved for a call.

    Attributes:
        hold_id: the id to settle or release.
        service_id: the service that is billed.
        delegated_from: the requested service, if its fallback is billed instead.
        reason: why the fallback is billed.
        held_usd: dollars reserved.
        remaining_usd: dollars left in the tightest budget; None without a limit.
        max_affordable_units: how many units those buy; None without prices.
        expires_at: when the hold expires.
        most_usd: the call's maximum cost, if above `held_usd`. It is charged if the hold is never
            settled.
    """

    hold_id: str
    service_id: str
    delegated_from: str | None
    reason: str | None
    held_usd: Decimal
    remaining_usd: Decimal | None
    max_affordable_units: dict[str, int | Decimal] | None
    expires_at: datetime
    most_usd: Decimal | None = None

    @classmethod
    def from_json(cls, answer: Mapping[str, Any]) -> Hold:
        """Parse a response."""
        units = answer.get("max_affordable_units")
        return cls(
            hold_id=answer["hold_id"],
            service_id=answer["service_id"],
            delegated_from=answer.get("delegated_from"),
            reason=answer.get("reason"),
            held_usd=Decimal(answer["held_usd"]),
            remaining_usd=_optional_money(answer.get("remaining_usd")),
            max_affordable_units=None if units is None else dict(units),
            expires_at=parse_time(answer["expires_at"]),
            most_usd=_optional_money(answer.get("most_usd")),
        )


@dataclass(frozen=True)
class Settlement:
    """The result of settling a hold.

    Attributes:
        charged_usd: dollars charged.
        overage_usd: the part above the amount that was still reserved.
        late: whether the hold had already expired or been released.
        suspended: whether the service's budget is exhausted.
        remaining_usd: dollars left in the service's budget; None without a hard limit.
        presumed: whether this cost replaces the amount that was presumed spent when the hold
            expired.
    """

    charged_usd: Decimal
    overage_usd: Decimal
    late: bool
    suspended: bool
    remaining_usd: Decimal | None
    presumed: bool = False

    @classmethod
    def from_json(cls, answer: Mapping[str, Any]) -> Settlement:
        """Parse a response."""
        return cls(
            charged_usd=Decimal(answer["charged_usd"]),
            overage_usd=Decimal(answer["overage_usd"]),
            late=bool(answer["late"]),
            suspended=bool(answer["suspended"]),
            remaining_usd=_optional_money(answer.get("remaining_usd")),
            presumed=bool(answer.get("presumed")),
        )


@dataclass(frozen=True)
class HeartbeatAnswer:
    """The response to a heartbeat.

    Attributes:
        status: IDLE, BUSY, OFFLINE or DEACTIVATED.
        leases_extended: how many leases were extended.
        active_task_count: how many tasks the agent is running.
        stop: whether an operator asked the agent to stop.
        queues: the RabbitMQ queues that match the agent's capabilities.
        stops: the stops and pauses that apply to the agent or its tasks.
    """

    status: str
    leases_extended: int
    active_task_count: int
    stop: bool
    queues: tuple[str, ...]
    stops: tuple[Stop, ...] = ()

    @classmethod
    def from_json(cls, answer: Mapping[str, Any]) -> HeartbeatAnswer:
        """Parse a response."""
        return cls(
            status=answer["status"],
            leases_extended=int(answer["leases_extended"]),
            active_task_count=int(answer["active_task_count"]),
            stop=bool(answer["stop"]),
            queues=tuple(answer["queues"]),
            stops=tuple(Stop.from_json(stop) for stop in answer.get("stops") or ()),
        )


def parse_time(text: str) -> datetime:
    """Read an RFC 3339 time.

    Raises:
        ValueError: the text is invalid timestamp with time zone.
    """
    with suppress(ValueError):
        if (time := datetime.fromisoformat(text)).tzinfo is not None:
            return time
    raise ValueError(f"invalid timestamp with time zone: {text!r}")


def _optional_time(text: str | None) -> datetime | None:
    return None if text is None else parse_time(text)


def _optional_money(amount: int | str | Decimal | None) -> Decimal | None:
    return None if amount is None else Decimal(amount)
