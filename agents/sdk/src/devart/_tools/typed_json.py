"""JSON that keeps Python's types. Anything but a JSON scalar is an array that starts with a tag.

Decoding imports no module of the record's choice, and rebuilds only data classes.
"""

from __future__ import annotations

import base64
import contextlib
import dataclasses
import functools
import importlib
import io
import math
import sys
from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Callable, Mapping
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum
from pathlib import Path
from typing import Any
from uuid import UUID
from zoneinfo import ZoneInfo

from devart._tools.objects import attributes, is_record, package_of


def _base64(content: bytes) -> str:
    return base64.b64encode(content).decode()


def _moment(form: list[Any]) -> datetime:
    moment = datetime.fromisoformat(form[0])
    return moment.astimezone(ZoneInfo(form[1])) if form[1] else moment


# How each class is written and read.
_SCALARS: dict[type, tuple[Callable[[Any], Any], Callable[[Any], Any]]] = {
    bytes: (_base64, base64.b64decode),
    bytearray: (_base64, lambda form: bytearray(base64.b64decode(form))),
    float: (repr, float),
    Decimal: (str, Decimal),
    UUID: (str, UUID),
    type(Path()): (str, Path),
    date: (str, date.fromisoformat),
    time: (str, time.fromisoformat),
    datetime: (lambda it: [str(it), getattr(it.tzinfo, "key", None)], _moment),
    timedelta: (lambda it: [it.days, it.seconds, it.microseconds], lambda it: timedelta(*it)),
}
_COLLECTIONS = (list, tuple, set, frozenset)
_MAPPINGS = (dict, OrderedDict, Counter)
_CLASSES: dict[str, Any] = {
    cls.__name__: cls for cls in (*_SCALARS, *_COLLECTIONS, *_MAPPINGS, int, str)
}


def is_scalar(value: object) -> bool:
    """Return whether a value has no parts, so that an equal one is as good."""
    return value is None or isinstance(value, (str, int, Enum, *_SCALARS))


class Encoder:
    """Encodes values that one `Decoder` will read in the same order.

    Args:
        home: the tool's package.
        refer: returns a reference to a value that a replay has already, or else None.
        convert: converts a value of an unknown class to plain data.
    """

    def __init__(
        self,
        home: str,
        refer: Callable[[Any], Any] = lambda _: None,
        convert: Callable[[Any], Any] | None = None,
    ) -> None:
        self._home = home
        self._refer = refer
        self._convert = convert
        # Holds each value, so that its id is not reused.
        self._seen: dict[int, tuple[int, object]] = {}

    def encode(self, value: Any) -> Any:
        """Return a value's form, or raise `TypeError` or `RecursionError`."""
        cls = type(value)
        if (reference := self._refer(value)) is not None:
            return ["reference", reference]
        if value is None or cls in (str, int, bool) or (cls is float and math.isfinite(value)):
            return value
        if cls in _SCALARS:
            return [cls.__name__, _SCALARS[cls][0](value)]
        if id(value) in self._seen:
            return ["same", self._seen[id(value)][0]]
        count = len(self._seen)
        try:
            form = self._collection(value) or self._instance(value)
        except Exception:
            while len(self._seen) > count:  # The decoder will not see the parts either.
                self._seen.popitem()
            raise
        self._seen[id(value)] = len(self._seen), value
        return form

    def _collection(self, value: Any) -> list[Any] | None:
        cls = type(value)
        if cls in _COLLECTIONS:
            return [cls.__name__, *map(self.encode, value)]
        if cls in _MAPPINGS:
            return [cls.__name__, *([self.encode(k), self.encode(v)] for k, v in value.items())]
        if cls is deque:
            return ["deque", value.maxlen, self.encode(list(value))]
        if cls is defaultdict and value.default_factory in _CLASSES.values():
            return ["defaultdict", value.default_factory.__name__, self.encode(dict(value))]
        return None

    def _instance(self, value: Any) -> list[Any]:
        cls = type(value)
        if any((package_of(it), it.__name__) == ("PIL", "Image") for it in cls.__mro__):
            value.save(png := io.BytesIO(), format="png")
            return ["image", _base64(png.getvalue())]
        name = f"{cls.__module__}:{cls.__qualname__}"
        if _find(name) is cls:
            if isinstance(value, Enum):
                return ["object", name, self.encode(value.value)]
            if _is_named_tuple(cls):
                return ["object", name, self.encode(value._asdict())]
            if _is_url(cls):
                return ["object", name, str(value)]
            if is_record(cls, self._home):
                return ["object", name, self.encode(attributes(value))]
        if self._convert is None:
            raise TypeError(f"a {cls.__qualname__} cannot be stored")
        return ["converted", self.encode(self._convert(value))]


class Decoder:
    """Reads what an `Encoder` wrote. `resolve` returns the value of a reference."""

    def __init__(self, home: str, resolve: Callable[[Any], Any]) -> None:
        self._home = home
        self._resolve = resolve
        self._seen: list[object] = []

    def decode(self, form: Any) -> Any:
        """Return a form's value, or raise if its class is gone or has changed."""
        if not isinstance(form, list):
            return form
        tag, *parts = form
        if tag == "reference":
            return self._resolve(parts[0])
        if tag == "same":
            return self._seen[parts[0]]
        if (cls := _CLASSES.get(tag, object)) in _SCALARS:
            return _SCALARS[cls][1](parts[0])
        if cls in _COLLECTIONS:
            value = cls(map(self.decode, parts))
        elif cls in _MAPPINGS:
            value = cls({self.decode(key): self.decode(item) for key, item in parts})
        else:
            value = self._other(tag, parts[0], self.decode(parts[-1]))
        self._seen.append(value)
        return value

    def _other(self, tag: str, detail: Any, content: Any) -> Any:
        if tag == "converted":
            return content
        if tag == "deque":
            return deque(content, detail)
        if tag == "defaultdict":
            return defaultdict(_CLASSES[detail], content)
        if tag == "image":
            png = io.BytesIO(base64.b64decode(content))
            return importlib.import_module("PIL.Image").open(png, formats=["png"])
        return self._instance(detail, content)

    def _instance(self, name: str, content: Any) -> Any:
        if (cls := _find(name)) is None:
            raise TypeError(f"the class {name} does not exist or is not imported")
        if _is_named_tuple(cls):
            return cls(**content)
        if issubclass(cls, Enum) or _is_url(cls):
            return cls(content)
        if not is_record(cls, self._home):
            raise TypeError(f"the class {name} is not a data class")
        return _record(cls, content)


def _record(cls: Any, content: Mapping[str, Any]) -> Any:
    """Rebuild an object without its validators, which have run. New fields get their defaults."""
    if hasattr(cls, "model_construct"):
        fields = list(cls.model_fields)
        value = cls.model_construct(**{name: content[name] for name in fields if name in content})
    else:
        fields, value = [], cls.__new__(cls)
    for field in dataclasses.fields(cls) if dataclasses.is_dataclass(cls) else ():
        fields += [field.name] if field.init else []
        if field.name not in content and callable(field.default_factory):
            object.__setattr__(value, field.name, field.default_factory())
    for name, item in content.items():
        object.__setattr__(value, name, item)
    if missing := [name for name in fields if not hasattr(value, name)]:
        raise TypeError(f"the stored {cls.__name__} has no field {missing[0]}")
    return value


def _find(name: str) -> Any:
    module, _, path = name.partition(":")
    with contextlib.suppress(KeyError, TypeError):
        found: Any = functools.reduce(
            lambda owner, part: vars(owner)[part], path.split("."), sys.modules[module]
        )
        return found if isinstance(found, type) else None
    return None


def _is_named_tuple(cls: type) -> bool:
    return issubclass(cls, tuple) and hasattr(cls, "_fields")


def _is_url(cls: type) -> bool:
    return package_of(cls) == "pydantic" and hasattr(cls, "unicode_string")
