"""Token usage as the `openai` and `anthropic` packages report it, converted to devart's units."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from decimal import Decimal
from typing import Any, Protocol

from devart._core.errors import InvalidArgument
from devart._core.models import Units

# The unit that a kind of token is billed as when the service has no price for that kind.
_BILLED_AS = {
    "cached_input_token": "input_token",
    "cache_write_token": "input_token",
    "cache_write_1h_token": "cache_write_token",
    "cache_write_12h_token": "cache_write_token",
    "reasoning_token": "output_token",
}


class ProviderUsage(Protocol):
    """The `usage` of a response of the `openai` or `anthropic` package."""

    def model_dump(self) -> dict[str, Any]:
        """Return the fields."""


Usage = Units | ProviderUsage
"""Quantities by unit, or `response.usage` of the `openai` or `anthropic` package."""


class _Tokens(dict[str, int | Decimal | float]):
    """Units that the SDK derived from a provider's usage, as opposed to units that a user named."""


def units_of(usage: Usage | None) -> Units | None:
    """Return usage as quantities by unit, with each token counted once.

    Raises:
        TypeError: `usage` is neither a mapping nor a provider's usage.
    """
    if usage is None or isinstance(usage, _Tokens):
        return usage
    if isinstance(usage, Mapping) and not _is_providers_json(usage):
        return dict(usage)
    fields = usage.model_dump() if hasattr(usage, "model_dump") else usage
    if not (isinstance(fields, Mapping) and _has_token_counts(fields)):
        raise TypeError(
            "usage must be a dict of quantities by unit, or response.usage of the openai or "
            f"anthropic package, not {type(usage).__name__}"
        )
    return _tokens(fields)


def at_known_prices[T](send: Callable[[Units | None], T], usage: Usage | None) -> T:
    """Call `send` with the usage, billing unpriced kinds of token as plain input or output."""
    units = units_of(usage)
    while True:
        try:
            return send(units)
        except InvalidArgument as refusal:
            if not isinstance(units, _Tokens):
                raise
            unpriced = next((it for it in _BILLED_AS if it in units and it in refusal.detail), None)
            if unpriced is None:
                raise
            units, plain = _Tokens(units), _BILLED_AS[unpriced]
            units[plain] = int(units.get(plain, 0)) + int(units.pop(unpriced))


def _has_token_counts(fields: Mapping[str, Any]) -> bool:
    return "prompt_tokens" in fields or "input_tokens" in fields


def _is_providers_json(fields: Mapping[str, Any]) -> bool:
    """Tell a provider's JSON from units that happen to have the same names: those are numbers."""
    has_details = any(value is None or isinstance(value, Mapping) for value in fields.values())
    return has_details and _has_token_counts(fields)


def _tokens(fields: Mapping[str, Any]) -> _Tokens:
    # OpenAI includes cached tokens in the input count. Anthropic reports them beside it.
    details = fields.get("prompt_tokens_details") or fields.get("input_tokens_details")
    cached, written = _count(details, "cached_tokens"), _count(details, "cache_write_tokens")
    plain_input = _count(fields, "prompt_tokens", "input_tokens") - cached - written
    for_an_hour = _count(fields.get("cache_creation"), "ephemeral_1h_input_tokens")
    lifetimes = details.get("cache_write_tokens_details") if details else None
    for_12_hours = min(_count(lifetimes, "ttl_12h_tokens"), written)
    written += _count(fields, "cache_creation_input_tokens") - for_an_hour - for_12_hours
    # Both include reasoning in the output count.
    details = fields.get("completion_tokens_details") or fields.get("output_tokens_details")
    output = _count(fields, "completion_tokens", "output_tokens")
    reasoning = min(_count(details, "reasoning_tokens", "thinking_tokens"), output)
    others = {
        "cached_input_token": cached + _count(fields, "cache_read_input_tokens"),
        "cache_write_token": written,
        "cache_write_1h_token": for_an_hour,
        "cache_write_12h_token": for_12_hours,
        "output_token": output - reasoning,
        "reasoning_token": reasoning,
    }
    used = {unit: count for unit, count in others.items() if count > 0}
    return _Tokens(input_token=max(plain_input, 0), **used)


def _count(fields: Mapping[str, Any] | None, *names: str) -> int:
    return next((int(fields[name]) for name in names if fields and fields.get(name)), 0)
