"""Checking that a replayed change reaches the same item of a list, whose order may have changed."""

from __future__ import annotations

import hashlib
from collections.abc import Mapping, Sequence
from typing import Any

from devart._tools.objects import attributes
from devart._tools.typed_json import is_scalar

_MAX_MEMBERS = 20


def describe(members: Mapping[Any, Any]) -> dict[str, str]:
    """Return digests of an item's first scalar members."""
    scalars = [(key, it) for key, it in members.items() if is_scalar(it)][:_MAX_MEMBERS]
    return {str(key): _digest(it) for key, it in scalars}


def has_moved(items: Sequence[Any], index: int, length: int, recorded: Mapping[str, str]) -> bool:
    """Return whether another item fits the description better, or the recorded one seems gone."""

    def matches(item: object) -> dict[str, bool]:
        members = item if isinstance(item, Mapping) else attributes(item)
        found = {str(key): it for key, it in members.items()}
        return {key: digest == _digest(found.get(key, ...)) for key, digest in recorded.items()}

    def score(item: object) -> int:
        return sum(matches(item).values())

    if index >= len(items):
        return True
    own = score(items[index])
    if not matches(items[index]).get("id", True):
        return True
    return own < len(recorded) and (len(items) != length or max(map(score, items)) > own)


def _digest(value: object) -> str:
    return hashlib.sha256(repr(value).encode()).hexdigest()[:8] if is_scalar(value) else ""
