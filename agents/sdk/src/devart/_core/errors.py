"""What can go wrong between an agent and the API, as one family of exceptions.

The API answers errors as RFC 9457 `application/problem+json` with a stable `code`. Catch the class
that you can act upon, or `DevartError` for all of them.
"""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime
from decimal import Decimal
from typing import Any

from devart._core import arguments
from devart._core.models import parse_time


class DevartError(Exception):
    """The base class of all errors of calls to devart.

    Attributes:
        status: the HTTP status, or None if no response arrived.
        code: the API's stable error code, such as `lease_lost`.
        detail: the error message.
        extra: the other members of the problem document.
        retry_after_seconds: the Retry-After header, if there was one.
        path: the path of the request, if one was sent.
    """

    retry_after_seconds: float | None = None
    path: str | None = None

    def __init__(
        self,
        detail: str,
        *,
        status: int | None = None,
        code: str = "error",
        extra: Mapping[str, Any] | None = None,
    ) -> None:
        super().__init__(detail)
        self.detail = detail
        self.status = status
        self.code = code
        self.extra: Mapping[str, Any] = extra or {}

    def __str__(self) -> str:
        answered = f"{self.status} {self.code}" if self.status else self.code
        return f"{self.detail} ({answered})"


class Unauthorized(DevartError):
    """401: the API key is unknown, expired or revoked."""


class Forbidden(DevartError):
    """403: the agent is deactivated, or the task or hold belongs to another agent."""


class NotFound(DevartError):
    """404: the task or service does not exist or is not visible to this agent.

    If a handler lets it propagate, the task fails permanently, unless a sandbox raised it.
    """


class Conflict(DevartError):
    """409: the resource's state does not allow this call."""


class LeaseLost(Conflict):
    """409: the task's lease expired or the task was cancelled. Stop working on it."""


class TooMany(Conflict):
    """409: the agent has reached its limit of waiting tasks or sandboxes.

    If a handler lets it propagate, the task is offered to other agents at once and to this one
    later, without using a retry.
    """


class BudgetRefused(DevartError):
    """402: the call is over budget, has no price, or is stopped or deferred. Nothing was charged.

    Attributes:
        service_id: the requested service.
    """

    service_id: str | None = None

    @property
    def reason(self) -> str | None:
        """The reason as text.

        Programs read `code`: budget_exceeded, price_unknown, no_estimate or too_much_held. For an
        extension it can also be hold_over or reserve_anew: start another `spend` block.
        """
        return self.extra.get("reason")

    @property
    def stopped(self) -> bool:
        """Whether a stop or pause caused the refusal."""
        return self._is_for("stopped", "paused")

    @property
    def deferred(self) -> bool:
        """Whether the service is deferred because its provider rate-limited it."""
        return self._is_for("service_deferred")

    @property
    def deferred_until(self) -> datetime | None:
        """When the deferral ends, if known."""
        text = self.extra.get("deferred_until")
        try:
            return parse_time(text) if isinstance(text, str) else None
        except ValueError:
            return None

    def _is_for(self, *words: str) -> bool:
        return self.code in words or str(self.reason or "").startswith(words)

    @property
    def remaining_usd(self) -> Decimal | None:
        """Dollars left in the budget that refused, if known."""
        return _money(self.extra.get("remaining_usd"))

    @property
    def needed_usd(self) -> Decimal | None:
        """Dollars that the call needed, if known."""
        return _money(self.extra.get("needed_usd"))

    @property
    def max_affordable_units(self) -> dict[str, int | Decimal] | None:
        """How many units `remaining_usd` buys, in the requested mix or else of each unit alone."""
        units = self.extra.get("max_affordable_units")
        return None if units is None else dict(units)

    @property
    def scope(self) -> str | None:
        """The budget that refused, if known: service, agent, task, run, user or total."""
        return self.extra.get("scope")

    @property
    def task_status(self) -> str | None:
        """The task's new status if the refusal ended its lease, else None.

        AWAITING_APPROVAL if it waits for a budget increase. TODO or SCHEDULED if the agent has
        reached its limit of waiting tasks.
        """
        return self.extra.get("task_status")

    @property
    def approval_id(self) -> str | None:
        """The approval that the task waits for."""
        return self.extra.get("approval_id")


class InvalidArgument(DevartError):
    """400, 413, 414, 422 or 431: the API rejected the request.

    If a handler lets it propagate, the task fails permanently, unless a sandbox raised it.
    """

    @property
    def field_errors(self) -> dict[str, str]:
        """Error messages by field name; empty if the API named no field."""
        field = self.extra.get("field")
        return {str(field): self.detail} if field else {}


class Unavailable(DevartError):
    """No response, a proxy's error page, or 408, 425, 429, 502, 503 or 504, after all retries.

    The call may or may not have taken effect.
    """


class ServerError(DevartError):
    """The API returned another 5xx status or a response that the SDK cannot parse."""


class NoResult(DevartError):
    """A task or run that an application waited for has failed, or was cancelled or skipped.

    `code` is `failed`, `cancelled` or `skipped`. The message can contain the handler's traceback,
    so do not show it to a customer.
    """


class TaskFailed(Exception):
    """Raise this in a handler to fail its task with a message instead of a traceback.

    An invalid `retryable` or `retry_after` falls back to its default and is noted in the message.

    Args:
        message: stored as the task's `last_error`.
        retryable: False fails the task permanently.
        retry_after: the minimum delay before the retry in seconds, up to a year.
    """

    # Also of a class of somebody's that leaves `__init__` out.
    retryable: bool = True
    retry_after: float | None = None

    def __init__(
        self, message: str, *, retryable: bool = True, retry_after: float | None = None
    ) -> None:
        try:
            self.retryable = arguments.flag("retryable", retryable)
        except TypeError as error:
            message = f"{message} ({error}; using True)"
        try:
            self.retry_after = arguments.retry_after(retry_after)
        except (TypeError, ValueError) as error:
            message = f"{message} ({error}; using the default backoff)"
        super().__init__(message)


class StepRefused(TaskFailed, ValueError):
    """A step cannot be saved, and a retry would only pay for it again.

    Its result cannot be stored, its name is ambiguous, its block ignores `done`, the task tried to
    wait inside it, or an approver sent it back. If a handler lets this propagate, the task fails
    permanently.
    """

    def __init__(self, message: str) -> None:
        super().__init__(message, retryable=False)


class ToolError(Exception):
    """A tool call has no result. The message is meant for the model."""


class ToolRejected(ToolError):
    """A tool call was rejected, a policy denied it, or its request expired.

    The message has the approver's comment or the policy's message.
    """


class NoEffect(ToolError):
    """Raise this in a `once` tool that has done nothing, so that it may be called again.

    After any other exception, except those in `no_effect_errors`, the tool may have taken effect,
    and a user decides first.
    """


class TaskStopped(Exception):
    """Raise this in a handler when `task.should_stop` is true.

    The task is requeued without using a retry, and can be claimed again once it is resumed.
    """


class TaskDeclined(Exception):
    """Raise this in a handler that cannot handle its task.

    A task without required capabilities is offered to other agents, without using a retry. A task
    with required capabilities was meant for this agent, so it fails permanently.
    """


class TaskWaits(BaseException):
    """Ends a handler whose task has started to wait. Let it propagate.

    It derives from `BaseException`, so that `except Exception` does not catch it.
    """


_CLASS_BY_CODE: dict[str, type[DevartError]] = {"lease_lost": LeaseLost, "too_many": TooMany}
_CLASS_BY_STATUS: dict[int, type[DevartError]] = {
    400: InvalidArgument,
    401: Unauthorized,
    402: BudgetRefused,
    403: Forbidden,
    404: NotFound,
    408: Unavailable,
    409: Conflict,
    413: InvalidArgument,
    414: InvalidArgument,
    422: InvalidArgument,
    425: Unavailable,
    429: Unavailable,
    431: InvalidArgument,
    502: Unavailable,
    503: Unavailable,
    504: Unavailable,
}


def error_from_problem(status: int, problem: object) -> DevartError:
    """Turn an error answer into its exception; `problem` is the decoded body, whatever it was."""
    members = dict(problem) if isinstance(problem, Mapping) else {}
    for member in ("type", "status"):
        members.pop(member, None)
    code = str(members.pop("code", "error"))
    title = members.pop("title", None)
    detail = str(members.pop("detail", None) or title or f"the API returned status {status}")
    return _class_for(status, code)(detail, status=status, code=code, extra=members)


def _class_for(status: int, code: str) -> type[DevartError]:
    by_status = _CLASS_BY_STATUS.get(status, ServerError if status >= 500 else DevartError)
    return _CLASS_BY_CODE.get(code, by_status)


def _money(amount: int | str | Decimal | None) -> Decimal | None:
    return None if amount is None else Decimal(amount)
