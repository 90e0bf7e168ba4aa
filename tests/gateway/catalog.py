"""Prints the price in genai-prices of every name that it matches, as JSON."""

import json
import sys
from collections.abc import Iterator
from datetime import UTC, datetime
from typing import Any

from genai_prices.data import providers

# By their ids in genai-prices, the providers as the gateway's users name them.
NAMES = {
    **{it: it for it in ("anthropic", "azure", "cerebras", "deepseek", "fireworks", "groq")},
    **{it: it for it in ("mistral", "openai", "openrouter", "together")},
    "google": "gemini",
    "x-ai": "xai",
}
SUFFIXES = ("", "-001", "-latest", "-tts", "-20261201", "-2026-12-01")


def names(clause: Any) -> Iterator[str]:
    """Yield the names that a clause spells out, and variants if it matches more than one."""
    members = vars(clause)
    for inner in members.get("or_") or members.get("and_") or ():
        yield from names(inner)
    if "equals" in members:
        yield clause.equals
    for kind in ("starts_with", "ends_with", "contains"):
        if kind in members:
            yield from (members[kind] + suffix for suffix in SUFFIXES)


def base(price: Any) -> float:
    """Return a price below its first threshold."""
    return float(getattr(price, "base", price) or 0)


def expected() -> Iterator[dict[str, object]]:
    """Yield the prices of text. Prices that depend on the hour are left out."""
    now = datetime.now(UTC)
    for provider in (it for it in providers if it.id in NAMES):
        asked = {name for model in provider.models for name in names(model.match)}
        for listed in provider.models:
            if "regex" in repr(listed.match):
                asked |= {listed.id + suffix for suffix in SUFFIXES}
        for name in sorted(asked):
            model = provider.find_model(name)
            if model is None or "TimeOfDate" in repr(model.prices):
                continue
            prices = vars(model.get_prices(now))
            thresholds = {t.start for it in prices.values() for t in getattr(it, "tiers", ())}
            # The catalog has only the prices of tokens, with at most one threshold.
            if prices.get("input_mtok") is not None and len(thresholds) < 2:
                usd = [base(prices.get(f"{it}_mtok")) for it in ("input", "output", "cache_read")]
                yield {"provider": NAMES[provider.id], "name": name, "usd": usd}


json.dump(list(expected()), sys.stdout)
