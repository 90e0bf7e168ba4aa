"""Recording and replaying what a tool changes in its `self`, its closure and its globals.

These are journaled as a context is. Unlike a context, they often outlive the attempt, as a counter
or a test's list of calls does. Such an object must not get a change twice, and other tasks may have
changed it since.
"""

from __future__ import annotations

import contextlib
import dataclasses
import hashlib
import json
import time
import uuid
from collections import UserDict, UserList, deque
from collections.abc import Callable, Iterator, Mapping
from decimal import Decimal
from types import SimpleNamespace
from typing import Any, NamedTuple

from devart._core.models import Task
from devart._core.text import text_of
from devart._tools import changes, list_items, long_lived, plumbing
from devart._tools.changes import Change, Difference, Snapshot
from devart._tools.context import Entry, Journal
from devart._tools.error_attributes import has_credential
from devart._tools.injected import context_members
from devart._tools.objects import FRAMEWORKS, attributes, is_record, package_of
from devart._tools.typed_json import Decoder, Encoder, is_scalar
from devart._tools.variables import Binding, identity_of, is_application, name_of, variables

# Every call copies its state twice, so a large index or catalog is not looked into.
_MAX_OBJECTS = 10_000
_MAX_ITEMS = 20_000
_FEW_ITEMS = 100
_MAX_CHARACTERS = 1024 * 1024
_COLLECTIONS = (dict, UserDict, list, UserList, deque, tuple, set)
_SIGNS_OF_DATA = ("__dataclass_fields__", "model_construct", "__array__", "getvalue")
# Their data classes are agents and models, which keep counters of their own.
_LIBRARIES = (*FRAMEWORKS, "deepagents", "devart", "google")


class StateError(ValueError):
    """A change to a tool's state cannot be replayed. `name` would leave it out, in `volatile`."""

    def __init__(self, reason: str, name: str) -> None:
        super().__init__(reason)
        self.name = name


def state_journals(
    task: Task,
    function: Callable[..., Any],
    owner: object,
    home: str,
    volatile: frozenset[str],
) -> dict[str, Journal]:
    """Return the attempt's journal of each variable in which a tool can keep data."""
    attempt = task.attempt_state
    if not attempt.journals:
        long_lived.forget_unused()
    return {
        key: attempt.journals.get(identity_of(root))
        or attempt.journals.setdefault(
            identity_of(root), _StateJournal(name_of(key), root, home, volatile, task)
        )
        for key, root in variables(function, owner, home).items()
        if not is_left_out(name_of(key), volatile) and _is_data(root, home)
    }


def is_left_out(name: str, volatile: frozenset[str]) -> bool:
    """Return whether a variable is a cache, or listed as volatile."""
    return plumbing.is_cache(name) or _is_volatile(name, volatile)


def _is_volatile(place: str, volatile: frozenset[str]) -> bool:
    parts = place.split(".")
    return not volatile.isdisjoint([*parts, *(".".join(parts[:n]) for n in range(len(parts) + 1))])


def _is_data(value: object, home: str) -> bool:
    cls = type(value)
    if issubclass(cls, _COLLECTIONS) or is_application(cls.__module__, home):
        return True
    if package_of(cls).startswith(_LIBRARIES):
        return context_members(value) is not None
    return cls is SimpleNamespace or any(hasattr(cls, it) for it in _SIGNS_OF_DATA)


class _StateSnapshot(Snapshot):
    def __init__(self, name: str, root: object, home: str, volatile: frozenset[str]) -> None:
        self._volatile = volatile
        self._taken = time.monotonic()
        self._room = _MAX_ITEMS
        super().__init__(name, root, home)

    def differences(self, later: Snapshot) -> Iterator[Difference]:
        found = [
            it
            for it in super().differences(later)
            if not _is_volatile(self.place(it), self._volatile)
        ]
        yield from plumbing.without_plumbing(found, self._home, self._taken)

    def _content(self, value: Any, path: tuple[Any, ...]) -> Any:
        with contextlib.suppress(Exception):  # A part that cannot be read must not fail the call.
            if len(self._objects) >= _MAX_OBJECTS or not _is_data(value, self._home):
                return None
            if isinstance(value, _COLLECTIONS):
                if (size := len(value)) > _FEW_ITEMS:
                    if size > self._room:
                        return None
                    self._room -= size
                return super()._content(value, path)
            if (members := context_members(value)) is None:
                members = self._members(value, path)
            if not isinstance(members, dict):
                return members
            return {name: it for name, it in members.items() if not plumbing.is_cache(name)}
        return None

    def _members(self, value: object, path: tuple[Any, ...]) -> Any:
        own = [it for it in type(value).__mro__ if is_application(it.__module__, self._home)]
        if not own or is_record(type(value), self._home):
            return super()._content(value, path)
        # The other private attributes are those of a library's base class.
        assigned = {name for it in own for name in getattr(it, "__static_attributes__", ())}
        found = attributes(value).items()
        return {name: it for name, it in found if name in assigned or not name.startswith("_")}


class _Site(NamedTuple):
    """Where a change was made. An entry has one for each of its changes, in `sites`.

    Attributes:
        address: the form of the changed object's path, and of a list with the member's key, if any.
        found, left: digests of the value before and after the change.
        is_shared: whether another attempt had used the object.
        is_count: whether it changed a counter, which other tasks go on with.
    """

    address: Any
    found: str
    left: str
    is_shared: bool
    is_count: bool


class _StateJournal(Journal):
    def __init__(
        self, name: str, root: object, home: str, volatile: frozenset[str], task: Task
    ) -> None:
        # A binding has the last part of the name as its key.
        super().__init__(name.rpartition(".")[0] if type(root) is Binding else name, root, home)
        self._volatile = volatile
        self._attempt = task.attempt_state
        self._history = long_lived.history(root, self._attempt)

    def _look(self) -> Snapshot:
        return _StateSnapshot(self._name, self._root, self._home, self._volatile)

    def _is_contended(self) -> bool:
        return self._history.is_shared and self._attempt.has_company

    def _is_count(self, difference: Difference) -> bool:
        """Return whether a number was counted up or down, or other tasks may have changed it."""
        old, new = difference.old, difference.new
        return _is_number(new) and (
            self._is_contended() or (_is_number(old) and new in (old - 1, old + 1))
        )

    def _entry(self, earlier: Snapshot, differences: list[Difference]) -> Entry:
        entry: Entry = {"id": uuid.uuid4().hex, "changes": [], "sites": [], "items": []}
        entry["is_pure"] = all(it.is_pure for it in self._running)
        encoder = earlier.encoder()
        for it in differences:
            try:
                address = Encoder(self._home).encode([it.path, [it.key] if it.is_member else []])
                reason = self._why_unsaved(it, earlier)
                change = earlier.change(it, encoder) if reason is None else None
            except Exception as error:
                address, change, reason = None, None, text_of(error)
            change = change or Change(earlier.place(it), "unsaved", reason)
            is_shared = self._note(it.target, entry["id"]).is_shared
            entry["changes"].append(vars(change))
            site = _Site(address, _digest(it.old), _digest(it.new), is_shared, self._is_count(it))
            entry["sites"].append(site)
        with contextlib.suppress(TypeError):  # A key cannot be stored, so neither is the change.
            entry["items"] = earlier.changed_items(differences)
        self._note(self._root, entry["id"])
        return entry

    def _why_unsaved(self, difference: Difference, earlier: Snapshot) -> str | None:
        if self._is_contended() and not _is_number(difference.new):
            return "other tasks were running that may have made that change"
        text = json.dumps(
            [difference.key, earlier.change(difference, earlier.encoder()).form], default=str
        )
        if len(text) > _MAX_CHARACTERS:
            return "that change is larger than 1 MiB"
        return "a credential is never stored" if has_credential(text) else None

    def _note(self, target: object, entry_id: str) -> long_lived.History:
        history = long_lived.history(target, self._attempt)
        if not history.entries or history.entries[-1] != entry_id:
            history.entries.append(entry_id)
        return history

    def _apply(self, entry: Entry) -> None:
        try:
            super()._apply(entry)
        except Exception as error:
            places = [it["place"] for it in entry["changes"]]
            reason = text_of(error)
            if not (named := [it for it in places if f"changed {it}," in reason]):
                reason = f"it changed {places[0]}, which cannot be changed again ({error!r})"
            raise StateError(reason, self._field((named or places)[0])) from error
        self._note(self._root, entry["id"])

    def _field(self, place: str) -> str:
        """Return the variable or attribute that a place is in. The keys of a dict are data."""
        is_collection = isinstance(self._root, _COLLECTIONS) and type(self._root) is not Binding
        depth = len(self._name.split(".")) if self._name else 0
        return ".".join(place.split(".")[: depth + (not is_collection)])

    def _to_make(self, entry: Entry) -> list[tuple[Change, Any]]:
        is_wanted = [not _is_volatile(it["place"], self._volatile) for it in entry["changes"]]
        if not any(is_wanted):
            return []
        try:
            found = zip(super()._to_make(entry), entry["sites"], is_wanted, strict=True)
            decided = [
                (self._decide(change, operands, _Site(*site), entry), operands)
                for (change, operands), site, wanted in found
                if wanted
            ]
        except Exception:
            if entry["id"] in self._history.entries:
                return []  # It has had these changes, and the changed parts have moved since.
            raise
        return [(change, operands) for change, operands in decided if change is not None]

    def _decide(self, change: Change, operands: Any, site: _Site, entry: Entry) -> Change | None:
        """Return the change to make, or None to leave an object that outlives attempts as it is."""
        entry_id = entry["id"]
        if site.address is None:
            return None if entry_id in self._history.entries else change
        path, keys = Decoder(self._home, lambda _: None).decode(site.address)
        target = changes.follow(self._root, path)
        current = changes.member(target, keys[0]) if keys else target
        history = long_lived.history(target, self._attempt)
        has_it = entry_id in history.entries
        if not (has_it or history.is_shared or site.is_shared):
            self._note(target, entry_id)
            # A replayed step has not counted, so a counter gets the value that the call left.
            is_count = entry.get("is_pure") and change.action == "set" and _is_number(operands[2])
            return dataclasses.replace(change, before=None) if is_count else change
        if change.action in ("fill", "unsaved"):
            is_at_start = _digest(current) == site.found != site.left
        else:
            is_at_start = change.before in (None, changes.fingerprint(current))
        can_join = change.action in ("extend", "unsaved") or (
            change.action == "set" and not current
        )
        # Another task's value must not take the place of the one that this call assigned.
        is_assignment = change.action == "set" and not site.is_count
        if not (is_at_start or is_assignment or (can_join and not has_it)):
            return None
        if change.action != "unsaved":
            self._note(target, entry_id)
        return dataclasses.replace(change, before=None)


def _is_number(value: object) -> bool:
    return isinstance(value, (int, float, Decimal))


def _digest(value: object) -> str:
    """Identify a value by its items, and those by their scalar members."""

    def describe(item: object) -> object:
        if is_scalar(item):
            return repr(item)
        return list_items.describe(item if isinstance(item, Mapping) else attributes(item))

    text = changes.fingerprint(value)
    with contextlib.suppress(Exception):
        if isinstance(value, (list, UserList, deque, tuple)):
            text = repr([describe(it) for it in value])
    return hashlib.sha256(text.encode(errors="backslashreplace")).hexdigest()[:16]
