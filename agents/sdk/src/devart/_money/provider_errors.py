"""What an exception from a model client says: was the call billed, and can a retry succeed."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from devart._money.retry_after import headers_of, responses_of, status_of

# The provider may have done the work before the request timed out.
_TIMEOUTS = frozenset({408, 499})
_PERMANENT_STATUSES = frozenset({400, 401, 403, 404, 413, 422})
_MAX_ERRORS = 50


@dataclass(frozen=True)
class GatewayRefusal:
    """An error of devart's gateway itself, as opposed to a provider's error that it passed on.

    Attributes:
        code: such as `over_budget`, `lease_ended`, `stopped` or `model_not_found`.
        task_status: the task's new status, if the refusal ended its lease.
    """

    code: str
    task_status: str | None

    @property
    def ended_lease(self) -> bool:
        """Whether the task is no longer this agent's."""
        return self.task_status is not None or self.code == "lease_ended"


def gateway_refusal(error: BaseException) -> GatewayRefusal | None:
    """Return the gateway's refusal behind an exception, which a framework may have wrapped."""
    refusals = []
    for cause in causes(error):
        headers = headers_of(getattr(cause, "response", None))
        if code := headers.get("x-devart-error"):
            refusals.append(GatewayRefusal(code, headers.get("x-devart-task-status")))
    # Of parallel calls one ends the lease and says why; the others only find it ended.
    return max(refusals, key=lambda refusal: refusal.task_status is not None, default=None)


def was_rejected(error: BaseException) -> bool:
    """Return whether the exception is an HTTP 4xx response, which providers do not bill."""
    for response in responses_of(error):
        if (status := status_of(response)) is not None and headers_of(response):
            return 400 <= status < 500 and status not in _TIMEOUTS
    return False


def is_permanent(error: BaseException) -> bool:
    """Return whether a model client reports a wrong key, model or request.

    The errors of `openai` and `anthropic` have both `status_code` and `body`. Those of plain HTTP
    clients do not count: a page that is missing now may exist at the next attempt.
    """
    return hasattr(error, "body") and getattr(error, "status_code", None) in _PERMANENT_STATUSES


def causes(error: BaseException) -> Iterator[BaseException]:
    """Yield an exception and those behind it."""
    pending = [error]
    for _ in range(_MAX_ERRORS):
        if not pending:
            return
        yield (error := pending.pop(0))
        members = getattr(error, "exceptions", ())  # of an ExceptionGroup
        behind = (
            error.__cause__ or error.__context__,
            *(members if isinstance(members, tuple) else ()),
        )
        pending += [cause for cause in behind if isinstance(cause, BaseException)]
