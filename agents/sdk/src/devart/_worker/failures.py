"""Which exceptions of a handler no retry can fix, and which must not use one."""

from __future__ import annotations

import re

from devart._core.errors import BudgetRefused, InvalidArgument, NotFound, Unavailable
from devart._core.text import text_of
from devart._money.provider_errors import causes, gateway_refusal, is_permanent

_PERMANENT_REFUSALS = frozenset({"price_unknown", "no_estimate"})
_NOT_CONNECTED = re.compile(r"the request to connect an account at \S+ (was declined|expired)")


def is_outage(error: BaseException, *, missed_heartbeat: bool) -> bool:
    """Return whether devart itself was unavailable.

    A request without a response counts only if a heartbeat failed too, since a wrong address would
    otherwise be tried forever.
    """
    refusal = gateway_refusal(error)
    if refusal is not None:
        return refusal.code == "database_unavailable"
    return missed_heartbeat and any(map(_got_no_response, causes(error)))


def _got_no_response(error: BaseException) -> bool:
    # By name, because model clients use httpx or httpx2.
    return isinstance(error, Unavailable) or any(
        it.__name__ == "TransportError" for it in type(error).__mro__
    )


def is_retryable(error: BaseException) -> bool:
    """Return False if the same request would be rejected again until someone fixes its cause."""
    if isinstance(error, BudgetRefused):
        return error.code not in _PERMANENT_REFUSALS
    if isinstance(error, (InvalidArgument, NotFound)):
        # The next attempt gets a new sandbox, which may survive or produce the missing file.
        return (error.path or "").startswith("/api/sandboxes/")
    refusal = gateway_refusal(error)
    if refusal is not None and refusal.code == "provider_not_configured":
        return False
    return not (is_permanent(error) or any(map(_lacks_account, causes(error))))


def _lacks_account(error: BaseException) -> bool:
    """Return whether an MCP client reports that the task gets no account at a tool server.

    A listing's error has a code. That of a call, or a wrapped one, has only text.
    """
    data = getattr(getattr(error, "error", error), "data", None)
    has_code = isinstance(data, dict) and data.get("code") == "not_connected"
    return has_code or _NOT_CONNECTED.search(text_of(error)) is not None
