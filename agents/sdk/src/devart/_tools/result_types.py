"""The types of the results of steps and tools, where JSON alone would change them."""

from __future__ import annotations

import contextlib
import dataclasses
import math
from collections.abc import Iterator, Mapping
from decimal import Decimal
from typing import Any

from devart._tools.objects import attributes, is_record
from devart._tools.typed_json import Decoder, Encoder, is_scalar


def is_plain(value: object, *, decimals: bool = False) -> bool:
    """Return whether JSON keeps all of a value's types. It may be able to keep `decimals`."""

    def is_kept(part: Any) -> bool:
        cls = type(part)
        if cls is dict:
            return all(type(key) is str for key in part)
        if cls is Decimal:
            return decimals and part.is_finite()
        return math.isfinite(part) if cls is float else cls in (type(None), bool, int, str, list)

    return all(map(is_kept, parts_of(value, "")))


def parts_of(value: object, home: str) -> Iterator[Any]:
    """Yield a value and the values inside it. `home` is the package of the tool."""
    # Holds each value, so that its id is not reused.
    seen: dict[int, object] = {}
    pending = [value]
    while pending:
        yield (part := pending.pop())
        if is_scalar(part) or id(part) in seen:
            continue
        seen[id(part)] = part
        if isinstance(part, Mapping):
            pending += part.values()
        elif isinstance(part, (list, tuple, set, frozenset)):
            pending += part
        elif is_record(type(part), home):
            members = attributes(part).items()
            pending += [it for name, it in members if name != "__pydantic_fields_set__"]


def typed_form(value: object) -> Any:
    """Return the form from which `from_typed_form` rebuilds a value, or None if it cannot."""
    with contextlib.suppress(Exception):  # An unknown class, or a value that contains itself.
        form = _DataEncoder("").encode(value)
        from_typed_form(form)
        return form
    return None


def from_typed_form(form: Any) -> Any:
    """Rebuild a value, or raise if one of its classes is gone or has changed."""
    return Decoder("", _no_reference).decode(form)


class _DataEncoder(Encoder):
    """Refuses objects that may hold more than their author meant to be stored, such as a key."""

    def _instance(self, value: Any) -> list[Any]:
        cls = type(value)
        if hasattr(cls, "model_construct"):
            has_excluded = any(field.exclude for field in cls.model_fields.values())
            is_data = not (has_excluded or cls.__private_attributes__)
        else:
            is_data = is_scalar(value) or dataclasses.is_dataclass(cls) or not is_record(cls, "")
        if not is_data:
            raise TypeError(f"a {cls.__qualname__} is not plain data")
        return super()._instance(value)


def _no_reference(_: object) -> Any:
    raise TypeError("the result refers to an argument of a tool")
