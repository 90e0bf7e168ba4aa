"""Which exceptions of a handler no retry can fix."""

from __future__ import annotations

from devart._core.errors import BudgetRefused, InvalidArgument, NotFound
from devart._money.provider_errors import gateway_refusal, is_permanent

_PERMANENT_REFUSALS = frozenset({"price_unknown", "no_estimate"})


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
    return not is_permanent(error)
