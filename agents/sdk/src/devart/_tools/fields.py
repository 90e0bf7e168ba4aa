"""Digests of a context's fields, by which the database tells whether a call is the recorded one."""

from __future__ import annotations

import contextlib
import hashlib
import re
from collections import UserList, deque
from collections.abc import Iterator, Mapping
from decimal import Decimal
from enum import Enum
from typing import Any

from devart._core.present import Present
from devart._tools.objects import attributes, is_own, is_record, package_of
from devart._tools.typed_json import is_scalar

# The fields of these roots go by their own names.
_MAIN_ROOTS = ("context", "deps")
# The database knows the fields of a method's object by this root.
_OWNER = "self"
# What LangGraph keeps in its state beside the application's fields.
_FRAMEWORK_STATE = frozenset({"messages", "remaining_steps", "is_last_step", "jump_to"})
# It is new in each attempt, as the time is.
_GATEWAY_KEY = re.compile(r"dvg_[0-9a-f]{32}_[0-9a-f]+")
# Anything larger or deeper is one field.
_MAX_MEMBERS = 100
_MAX_NESTED_MEMBERS = 20
_MAX_DEPTH = 3
_MAX_NAME_CHARACTERS = 150
_MAX_FIELDS = 1000


class Fields:
    """Reads the application's data in a call's contexts.

    Args:
        roots: the contexts by name.
        home: the package of the tool.
        volatile: the names of the fields to leave out.
        started: when the attempt began, from `time.time`.
    """

    def __init__(
        self, roots: Mapping[str, Any], home: str, volatile: frozenset[str], started: float
    ) -> None:
        self._roots = roots
        self._home = home
        self._volatile = volatile
        self._started = started

    def digests(self) -> dict[str, str]:
        """Return a digest of each field, and a second one without the current time if it has it."""
        present = Present(self._started)
        found: dict[str, str] = {}
        for root, context in self._roots.items():
            for name, value in self._fields((root,), context):
                texts = list(self._texts(value, present))
                if texts and len(found) < _MAX_FIELDS:
                    exact, masked = (_digest(it[side] for it in texts) for side in (0, 1))
                    found[name] = exact if exact == masked else f"{exact} {masked}"
        return found

    def _fields(self, path: tuple[str, ...], value: object) -> Iterator[tuple[str, object]]:
        shown = path[1:] if path[0] in _MAIN_ROOTS and len(path) > 1 else path
        name = ".".join(shown)
        if not self._volatile.isdisjoint((name, ".".join(path), name.rpartition(".")[2])):
            return
        members = self._members(value)
        if len(path) == 1 and members is not None and path[0] not in (*_MAIN_ROOTS, _OWNER):
            members = {key: it for key, it in members.items() if key not in _FRAMEWORK_STATE}
            if not members:
                return
        most = _MAX_MEMBERS if len(path) == 1 else _MAX_NESTED_MEMBERS
        # Other keys are data, which a name must not show.
        if members and len(path) <= _MAX_DEPTH and len(members) <= most and _are_names(members):
            for key, member in members.items():
                yield from self._fields((*path, key), member)
        else:
            yield name[-_MAX_NAME_CHARACTERS:], value

    def _members(self, value: object) -> dict[Any, Any] | None:
        """Return the members of a mapping or of one of the application's objects."""
        try:
            return self._read_members(value)
        except Exception:  # A part of `self` that cannot be read must not hide the others.
            if _OWNER in self._roots:
                return None
            raise

    def _read_members(self, value: object) -> dict[Any, Any] | None:
        if isinstance(value, dict):
            return dict(value)
        cls = type(value)
        if is_scalar(value) or isinstance(value, type):
            return None
        if callable(value) and value is not self._roots.get(_OWNER):
            return None
        if not (is_own(cls, self._home) or package_of(cls) == "types"):
            return None
        if isinstance(value, Mapping):
            return dict(value)
        has_private = is_record(cls, self._home)
        found = attributes(value).items()
        return {
            key: it
            for key, it in found
            if not key.startswith("__") and (has_private or not key.startswith("_"))
        }

    def _texts(self, value: object, present: Present) -> Iterator[tuple[str, str]]:
        """Yield each part as it is, and without the current time. A library's object has none."""
        pending, seen = [value], set[int]()
        while pending:
            if is_scalar(value := pending.pop()):
                yield _scalar(value, present)
            elif id(value) in seen:
                continue
            elif (members := self._members(value)) is not None:
                seen.add(id(value))
                kept = [it for it in members.items() if it[0] not in self._volatile]
                yield "{", "{"
                for key, member in sorted(kept, key=lambda it: str(it[0])):
                    pending += [member, key]
            elif isinstance(value, (set, frozenset)):
                pending += sorted(filter(is_scalar, value), key=repr)
                yield "[", "["
            elif isinstance(value, (list, tuple, deque, UserList)):
                seen.add(id(value))
                pending += list(value)
                yield "[", "["


def owner_digests(
    owner: object, home: str, volatile: frozenset[str], started: float
) -> dict[str, str]:
    """`Fields.digests` for the object of a method. Empty if there is none, or it is unreadable."""
    with contextlib.suppress(Exception):  # Its class may raise anything.
        if isinstance(owner, tuple):
            owner = owner._asdict() if hasattr(owner, "_asdict") else list(owner)
        if owner is not None:
            return Fields({_OWNER: owner}, home, volatile, started).digests()
    return {}


def _are_names(members: Mapping[Any, Any]) -> bool:
    return all(isinstance(key, str) and key.isidentifier() for key in members)


def _scalar(value: object, present: Present) -> tuple[str, str]:
    if isinstance(value, Enum):
        value = value.name
    if isinstance(value, (int, float)) and present.has_number(value):
        return repr(value), "<now>"
    text = format(value.normalize(), "f") if isinstance(value, Decimal) else str(value)
    # A number is the same whichever type a database driver gave it.
    text = text.removesuffix(".0") if isinstance(value, float) else text
    return text, present.masked(_GATEWAY_KEY.sub("<key>", text))


def _digest(texts: Iterator[str]) -> str:
    return hashlib.sha256("\0".join(texts).encode(errors="backslashreplace")).hexdigest()[:16]
