"""Floats in JSON, whose fractions `exact_json` reads as `Decimal` for the sake of money."""

from __future__ import annotations

import math
from collections.abc import Callable
from decimal import Decimal
from typing import Any

from devart._core.exact_json import TaggedNumber


def with_floats(value: Any) -> Any:
    """Copy a user's JSON with its fractions as floats. A number too large for one stays exact."""

    def convert(it: object) -> object:
        return float(it) if isinstance(it, Decimal) and math.isfinite(it) else it

    return _converted(value, convert)


def with_tags(form: Any) -> Any:
    """Copy a JSON form, and tag the numbers that would otherwise be read as another type."""

    def convert(it: object) -> object:
        if isinstance(it, float):
            return TaggedNumber(f"{Decimal(repr(it)):f}e0")
        if isinstance(it, Decimal) and it.as_tuple().exponent == 0:
            return TaggedNumber(f"{it}E0")
        return it

    return _converted(form, convert)


def without_tags(form: Any) -> Any:
    """Undo `with_tags`. A fraction without a tag stays a `Decimal`."""

    def convert(it: object) -> object:
        if not isinstance(it, TaggedNumber):
            return it
        return float(it) if str(it).endswith("e0") else Decimal(it)

    return _converted(form, convert)


def _converted(value: Any, convert: Callable[[object], object]) -> Any:
    """Copy JSON with each scalar converted. It does not recurse, so any depth is safe."""
    root = [value]
    pending: list[Any] = [root]
    while pending:
        parent = pending.pop()
        for key, item in parent.items() if isinstance(parent, dict) else enumerate(parent):
            if type(item) in (dict, list):
                parent[key] = item.copy()
                pending.append(parent[key])
            else:
                parent[key] = convert(item)
    return root[0]
