"""Telling a task's data from the clients, caches and credentials of its process."""

from __future__ import annotations

import dis
import io
import logging
import re
import time
from collections import UserList, deque
from collections.abc import Iterable, Mapping
from types import FunctionType, SimpleNamespace

from devart._tools.changes import Difference
from devart._tools.objects import attributes, package_of
from devart._tools.typed_json import is_scalar
from devart._tools.variables import is_application

_CACHE = re.compile(r"(^|[_.])cache[sd]?($|[_.])", re.IGNORECASE)
_CREDENTIAL = re.compile(
    r"_*((access|refresh|auth|api|bearer|id|oauth)[-_]?)?token"
    r"|_*(auth|authorization|credentials|password|secret|(api|access|private|secret)[-_]?key)",
    re.IGNORECASE,
)
# Beside a client or a credential, these say whether it is usable.
_STATUS = re.compile(r"connected|initiali[sz]ed|logged_in|authenticated|expir|until", re.IGNORECASE)
_URL = re.compile(r"[a-z][a-z0-9+.-]*://\S+")
_CLIENT_METHODS = ("close", "aclose", "dispose", "acquire", "add_done_callback")
_HELPERS = ("_thread", "threading", "asyncio", "logging")
_MAX_DEPTH = 2
_MAX_MEMBERS = 100


def is_cache(name: str) -> bool:
    """Return whether the name of an attribute or a variable says that it may be lost."""
    return _CACHE.search(name) is not None


def without_plumbing(
    differences: Iterable[Difference], home: str, since: float
) -> list[Difference]:
    """Return the changes to data. `since` is when they began, from `time.monotonic`."""
    found = [(it, _is_plumbing(it, home, since)) for it in differences]
    renewed = {id(it.target) for it, is_plumbing in found if is_plumbing}
    return [
        it
        for it, is_plumbing in found
        if not (is_plumbing or (id(it.target) in renewed and _has_name(it, _STATUS)))
    ]


def _has_name(difference: Difference, pattern: re.Pattern[str]) -> bool:
    return isinstance(difference.key, str) and pattern.search(difference.key) is not None


def _is_plumbing(difference: Difference, home: str, since: float) -> bool:
    key, old, new = difference.key, difference.old, difference.new
    if difference.action == "unsaved":
        return False
    if not difference.is_member:  # a pool, or the times of a rate limiter
        items = [*old, *new]
        return all(_is_client(it, home) or _is_clock(it, 0) for it in items) and any(
            _is_client(it, home) or _is_clock(it, since) for it in items
        )
    if isinstance(key, str) and _CREDENTIAL.fullmatch(key):
        return True
    if _is_clock(new, since) or _is_client(old if new is None else new, home):
        return True
    return old is None and _holds_client(new, home) and not _has_data(new, home, since)


def _is_clock(value: object, since: float) -> bool:
    """Return whether a value is from `time.monotonic`, which means nothing on another machine."""
    return type(value) is float and since <= value <= time.monotonic() and value != round(value, 4)


def _is_client(value: object, home: str) -> bool:
    cls = type(value)
    if cls is tuple:
        return any(_is_client(it, home) for it in value)  # type: ignore[attr-defined]
    if issubclass(cls, (io.StringIO, io.BytesIO)) or package_of(cls) in ("PIL", "builtins"):
        return False
    if hasattr(cls, "__array__") or cls.__name__.endswith("Response"):
        return False
    return issubclass(cls, logging.Logger) or any(
        name in vars(base)
        for base in cls.__mro__
        if not is_application(base.__module__, home)
        for name in _CLIENT_METHODS
    )


def _has_data(wrapper: object, home: str, since: float) -> bool:
    """Return whether an object has more than clients, what they need, and its initial values."""
    pending: list[tuple[object, list[object]]] = [(wrapper, [])]
    seen: set[int] = set()
    while pending:
        value, initial = pending.pop()
        if is_scalar(value):
            is_initial = any(type(it) is type(value) and it == value for it in initial)
            is_url = isinstance(value, str) and _URL.fullmatch(value)
            if value and not (is_initial or is_url or _is_clock(value, since)):
                return True
        elif id(value) not in seen and not _is_client(value, home):
            seen.add(id(value))
            if isinstance(value, (list, UserList, deque, tuple, set, frozenset)):
                if not all(_is_client(it, home) or _is_clock(it, since) for it in value):
                    return True
            elif isinstance(value, Mapping):
                # Its keys are data too, whatever their values.
                found = [it for it in value.items() if not _is_left_out(*it, home)]
                if not all(key in initial for key, _ in found):
                    return True
                pending += [(it, initial) for _, it in found]
            elif type(value) is SimpleNamespace or is_application(type(value).__module__, home):
                initial = _initial_values(type(value))
                members = attributes(value).items()
                pending += [(it, initial) for key, it in members if not _is_left_out(key, it, home)]
    return False


def _is_left_out(name: object, value: object, home: str) -> bool:
    return _is_client(value, home) or (
        isinstance(name, str)
        and bool(is_cache(name) or _CREDENTIAL.fullmatch(name) or _STATUS.search(name))
    )


def _initial_values(cls: type) -> list[object]:
    """Return the constants and defaults of a class's constructors, such as a timeout."""
    found: list[object] = []
    for base in cls.__mro__:
        if isinstance(init := vars(base).get("__init__"), FunctionType):
            found += [*(init.__defaults__ or ()), *(init.__kwdefaults__ or {}).values()]
            code = dis.get_instructions(init)
            found += [it.argval for it in code if it.opname in ("LOAD_CONST", "LOAD_SMALL_INT")]
    return found


def _holds_client(value: object, home: str) -> bool:
    """Return whether an object wraps a client. The application's data may have a lock or a log."""
    pending = deque([(value, 0)])
    while pending:
        value, depth = pending.popleft()
        if is_scalar(value) or callable(value):
            continue
        is_own = is_application(type(value).__module__, home)
        for member in list(attributes(value).values())[:_MAX_MEMBERS]:
            if not _is_client(member, home):
                pending += [(member, depth + 1)] if depth < _MAX_DEPTH else []
            elif not is_own or package_of(type(member)) not in _HELPERS:
                return True
    return False
