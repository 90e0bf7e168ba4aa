"""What the values of Python look like as JSON.

| Python | JSON |
|---|---|
| None, bool, str, int, finite float and Decimal | themselves, numbers exactly |
| an enum's member | its value's form |
| dataclass, Pydantic model | an object of its fields |
| dict and other mappings | an object; its keys must be strings |
| list, tuple | an array |
| set, frozenset | an array in the order of its elements' JSON text |
| datetime with a zone, date, time | ISO 8601 text |
| timedelta | seconds, a number |
| UUID, path | text |
| anything else | what the hook returns for it |
"""

from __future__ import annotations

import dataclasses
import json
import math
from collections.abc import Callable, Iterable, Mapping
from collections.abc import Set as AbstractSet
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum
from pathlib import PurePath
from typing import Any, NoReturn
from uuid import UUID

from devart._core.exact_decimal import millionths
from devart._core.text import first_not_storable, storable, with_pairs_joined

Hook = Callable[[Any], Any]
"""Takes a value that has no JSON form of its own, and returns one that has. Raises `TypeError` when
it does not know either."""

# Python refuses to write longer integers, and a Decimal is written by other means.
_MAX_INT_BITS = 10_000


def json_form(
    value: object,
    name: str = "the value",
    hook: Hook | None = None,
    *,
    escape: bool = False,
    any_keys: bool = False,
) -> Any:
    """Convert a result or payload to None, bool, str, int, float, Decimal, list and dict.

    Dataclasses, Pydantic models and mappings become objects. Tuples and sets become arrays. Dates,
    times, UUIDs and paths become strings, a timedelta seconds, and an enum member its value.

    Args:
        value: the value to convert.
        name: what error messages call it.
        hook: converts any other type, and raises `TypeError` if it cannot.
        escape: whether to escape NUL and lone surrogates instead of raising.
        any_keys: whether a key such as 7 becomes "7" instead of raising. A lookup of 7 then misses.

    Raises:
        TypeError: a part is not JSON serializable, or a key is not a string; the message gives its
            path.
        ValueError: a number is not finite, a string cannot be stored, a datetime has no time zone,
            a key is duplicated, or the value contains itself.
    """
    try:
        return _Form(hook, escape, any_keys).of(value, name)
    except RecursionError:
        raise ValueError(f"{name} is nested too deeply for JSON") from None


def check_key(key: object, place: str) -> None:
    """Raise `TypeError` for a key that JSON would turn into text, so that a lookup misses it."""
    if not isinstance(key, str):
        raise TypeError(
            f"a key of {place} has the type {type(key).__name__}, but JSON has only strings as "
            "keys: write str(key)"
        )


def marked(form: Any) -> Any:
    """Mark what `json_form` returned, so that it is not gone through again. Change it no more."""
    if isinstance(form, dict):
        return _FormObject(form)
    return _FormArray(form) if isinstance(form, list) else form


class _FormObject(dict[str, Any]):
    """An object all of whose parts are in JSON form."""


class _FormArray(list[Any]):
    """An array all of whose parts are in JSON form."""


class _Form:
    def __init__(self, hook: Hook | None, escape: bool, any_keys: bool) -> None:
        self._hook = hook
        self._escape = escape
        self._any_keys = any_keys
        self._open: set[int] = set()

    def of(self, value: Any, place: str) -> Any:
        while isinstance(value, Enum):
            value = value.value
        if value is None or isinstance(value, bool):
            return value
        if isinstance(value, str):
            return storable(str(value)) if self._escape else _text(value, place)
        if isinstance(value, (int, float, Decimal)):
            return _number(value, place)
        if (text := _text_form(value, place)) is not None:
            return text
        if isinstance(value, timedelta):
            return _seconds(value)
        return self._nested(value, place)

    def _nested(self, value: Any, place: str) -> Any:
        if isinstance(value, (_FormObject, _FormArray)):
            return value
        if id(value) in self._open:
            raise ValueError(f"{place} contains itself (Circular reference)")
        self._open.add(id(value))
        try:
            return self._of_parts(value, place)
        finally:
            self._open.discard(id(value))

    def _of_parts(self, value: Any, place: str) -> Any:
        if dataclasses.is_dataclass(value) and not isinstance(value, type):
            fields = [field.name for field in dataclasses.fields(value)]
            return {name: self.of(getattr(value, name), f"{place}.{name}") for name in fields}
        if isinstance(value, Mapping):
            return self._object(value, place)
        if isinstance(value, (list, tuple)):
            return self._array(value, place)
        if isinstance(value, AbstractSet):
            return sorted(self._array(value, place), key=_order)
        return self.of(self._converted(value, place), place)

    def _converted(self, value: Any, place: str) -> Any:
        """Convert by the user's hook, or else as a Pydantic model."""
        is_model = hasattr(type(value), "model_dump")
        if self._hook is not None:
            try:
                return self._hook(value)
            except TypeError:
                if not is_model:
                    raise
        if not is_model:
            _refuse(value, place)
        # With aliases, so that `model_validate` reads it back.
        return value.model_dump(mode="json", by_alias=True)

    def _array(self, items: Iterable[object], place: str) -> list[Any]:
        return [self.of(item, f"{place}[{index}]") for index, item in enumerate(items)]

    def _object(self, members: Mapping[Any, object], place: str) -> dict[str, Any]:
        form: dict[str, Any] = {}
        for key, value in members.items():
            name = self._key(key, place)
            if name in form:
                raise ValueError(f"{place} has the duplicate key {name[:100]!r}")
            form[name] = self.of(value, f"{place}.{name[:100]}")
        return form

    def _key(self, key: object, place: str) -> str:
        if not self._any_keys:
            check_key(key, place)
        if isinstance(key, (tuple, frozenset)):
            raise TypeError(f"a key of {place} must be a string or a scalar, not an array")
        form = self.of(key, f"a key of {place}")
        if isinstance(form, str):
            return form
        if isinstance(form, (dict, list)):
            raise TypeError(f"a key of {place} must be a string or a scalar")
        return str(form) if isinstance(form, Decimal) else json.dumps(form)


def _text(value: str, place: str) -> str:
    if first_not_storable(value) is None:
        return str(value)
    value = with_pairs_joined(value)
    if (wrong := first_not_storable(value)) is not None:
        raise ValueError(f"{place} contains the character {wrong}, which cannot be stored")
    return str(value)


def _number(value: int | float | Decimal, place: str) -> int | float | Decimal:
    if isinstance(value, int):
        # Also for what only derives from int, whose own text may be anything.
        return int(value) if value.bit_length() < _MAX_INT_BITS else Decimal(int(value))
    if not (value.is_finite() if isinstance(value, Decimal) else math.isfinite(value)):
        raise ValueError(f"{place} is {value}, which is not JSON compliant")
    return value if isinstance(value, Decimal) else float(value)


def _text_form(value: object, place: str) -> str | None:
    if isinstance(value, datetime) and value.utcoffset() is None:
        raise ValueError(f"{place} is a datetime without a time zone")
    if isinstance(value, (date, time)):
        return value.isoformat()
    return str(value) if isinstance(value, (UUID, PurePath)) else None


def _seconds(value: timedelta) -> int | Decimal:
    microseconds = value // timedelta(microseconds=1)
    whole, rest = divmod(microseconds, 1_000_000)
    return whole if rest == 0 else millionths(microseconds)


def _order(form: object) -> str:
    return json.dumps(form, sort_keys=True, default=str)


def _refuse(value: object, place: str) -> NoReturn:
    hint = "; encode it, as base64 for example" if isinstance(value, (bytes, bytearray)) else ""
    raise TypeError(f"a {type(value).__name__} is not JSON serializable, in {place}{hint}")
