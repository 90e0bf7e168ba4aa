"""What the parts of the SDK ask of a client, so that none of them needs the client itself."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from datetime import datetime
from decimal import Decimal
from typing import Any, Protocol

from devart._core.models import (
    Cost,
    HeartbeatAnswer,
    Hold,
    Settlement,
    StepPermit,
    Task,
    TaskRecord,
    TaskState,
    Units,
)
from devart._core.task_in_hand import NoTask


class TaskApi(Protocol):
    """Taking tasks, keeping their leases and reporting on them.

    `Client` has it, and says all about each method.
    """

    def claim(self, max_tasks: int = 1, wait_seconds: int = 0) -> list[Task]:
        """Claim tasks that the agent is able to do, the most urgent first."""

    def start(self, task_id: str, key: str | None = None) -> Task | None:
        """Claim one particular task; None when it is no longer to be had."""

    def extend_lease(
        self, task: Task, seconds: int = 60, *, retry_seconds: float | None = None
    ) -> TaskState:
        """Keep a task for `seconds` from now."""

    def give_back(self, task: Task) -> None:
        """Give a task back; another attempt follows, and costs no retry."""

    def free_slot(self, task: Task) -> None:
        """Report that the work under a lost lease has stopped."""

    def decline(self, task: Task, error: str, *, for_now: bool = False) -> TaskState:
        """Hand back a task that the agent does not know, or cannot do at the moment."""

    def json_form(self, value: object, name: str = "the value", *, any_keys: bool = False) -> Any:
        """Return what a result or payload is sent as."""

    def heartbeat(
        self, detail: Mapping[str, Any] | None = None, tasks: Iterable[Task] | None = None
    ) -> HeartbeatAnswer:
        """Say that the agent is alive, and extend leases."""

    def broker_login(self) -> tuple[str, str]:
        """Return the agent's id and its key."""

    def complete(self, task: Task, result: object = None) -> TaskState:
        """Finish a task."""

    def report_failure(
        self, task: Task, error: str, retryable: bool = True, retry_after: float | None = None
    ) -> TaskState:
        """Give a task up."""


class StepApi(Protocol):
    """What becomes of a step.

    `Client` has it, and says all about each method.
    """

    def json_form(
        self,
        value: object,
        name: str = "the value",
        *,
        escape: bool = False,
        any_keys: bool = False,
    ) -> Any:
        """Return what a result is sent as."""

    def _is_plain(self, result: object) -> bool:
        """Return whether JSON keeps all of a result's types."""

    def _typed_form(self, result: object) -> Any:
        """Return a form that keeps them, or None if there is none."""

    def _from_typed_form(self, form: Any) -> Any:
        """Rebuild a result from that form."""

    def begin_step(self, task: Task, key: str, effect: str) -> StepPermit:
        """Ask whether a step is to be done."""

    def _show_steps(self, task: Task) -> None:
        """Tell the API of the task's running steps that it has not heard of."""

    def complete_step(
        self,
        task: Task,
        key: str,
        result: Any,
        hold_id: str | None = None,
        amount_usd: Decimal | int | str | None = None,
        usage: Units | None = None,
    ) -> Settlement | None:
        """Keep a step's result, and settle its hold."""

    def fail_step(self, task: Task, key: str, error: str) -> None:
        """Keep why a step failed."""


class MoneyApi(Protocol):
    """What becomes of money that was set aside.

    `Client` has it, and says all about each method.
    """

    def reserve(  # noqa: PLR0913 - as many as a reservation has terms
        self,
        service_id: str,
        estimate_usd: Decimal | int | str | None = None,
        *,
        units: Units | None = None,
        task: Task | NoTask | None = None,
        idempotency_key: str | None = None,
        ttl: float | None = None,
        ask: bool = True,
        dispatched: bool = True,
    ) -> Hold:
        """Set money aside."""

    def settle(
        self,
        hold_id: str,
        amount_usd: Decimal | int | str | None = None,
        *,
        usage: Units | None = None,
    ) -> Settlement:
        """Replace a hold by what was really spent."""

    def settle_later(self, hold_id: str, cost: Cost) -> None:
        """Settle as soon as the API answers again."""

    def release(self, hold_id: str) -> bool:
        """Give the money of a hold back."""

    def release_unused(self, hold_id: str) -> bool:
        """Give it back if no call went out with it."""

    def mark_dispatched(
        self, hold_id: str, task: Task | None = None, *, key: str | None = None
    ) -> bool:
        """Say that the call goes out now."""

    def extend(
        self,
        hold_id: str,
        more_usd: Decimal | int | str | float | None = None,
        *,
        usage: Units | None = None,
        most: Units | None = None,
        ttl: float | None = None,
        key: str | None = None,
    ) -> Hold:
        """Set more aside under a hold."""

    def defer(
        self,
        service_id: str,
        seconds: float | None = None,
        *,
        until: datetime | None = None,
        reason: str | None = None,
    ) -> datetime | None:
        """Have a service left alone for a while."""

    def task(self, task_id: str) -> TaskRecord:
        """Look at a task."""
