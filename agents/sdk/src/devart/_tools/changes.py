"""Finding the changes to a context, and making them again in place."""

from __future__ import annotations

import hashlib
import io
import time
from collections import UserDict, UserList, deque
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from decimal import Decimal
from typing import Any, NamedTuple

from devart._core.models import Task
from devart._core.present import Present
from devart._tools import list_items
from devart._tools.objects import attributes, is_own, is_record
from devart._tools.typed_json import Decoder, Encoder, is_scalar

_ABSENT = object()
_DICTS = (dict, UserDict)
_LISTS = (list, deque, UserList)


class OtherStart(ValueError):
    """A context differs from the one that a change was made to."""


@dataclass
class Change:
    """One change, as it is stored.

    Attributes:
        place: what changed, such as `context.cart`.
        action: `set` or `delete` a member, `extend` or `fill` a list, `update` a set, or `unsaved`.
        form: the changed object, the member's key and the new value. For `unsaved`, the reason.
        before: if the new value may derive from the old one, a fingerprint of the old one.
        after: a fingerprint of the new value.
    """

    place: str
    action: str
    form: Any
    before: str | None = None
    after: str | None = None

    def overlaps(self, place: str) -> bool:
        """Return whether this is a change of `place`, of a part of it, or of what contains it."""
        return f"{place}.".startswith(f"{self.place}.") or self.place.startswith(f"{place}.")


class Difference(NamedTuple):
    """A change before it is stored. `old` and `new` are a member's values, or else the contents."""

    target: object
    path: tuple[Any, ...]
    action: str
    key: Any
    value: Any
    old: Any
    new: Any

    @property
    def is_member(self) -> bool:
        """Whether it changes an attribute, or an item of a mapping."""
        return self.action in ("set", "delete")


class Snapshot:
    """A shallow copy of each object in a context. Clients and locks are not looked into."""

    def __init__(self, name: str, root: object, home: str) -> None:
        self._name = name
        self._home = home
        self._objects: dict[int, tuple[object, tuple[Any, ...], Any]] = {}
        queue: deque[tuple[object, tuple[Any, ...]]] = deque([(root, ())])
        while queue:
            value, path = queue.popleft()
            if id(value) not in self._objects:
                content = self._content(value, path)
                self._objects[id(value)] = value, path, content
                queue.extend(
                    (item, (*path, key))
                    for key, item in _members(content)
                    if not is_scalar(item) or isinstance(item, bytearray)
                )

    def differences(self, later: Snapshot) -> Iterator[Difference]:
        """Yield what has changed up to a later snapshot."""
        for identity, (target, path, old) in self._objects.items():
            new = later._objects[identity][2] if identity in later._objects else None
            for action, key, value in () if old is None or new is None else _differences(old, new):
                before, after = (old.get(key), value) if isinstance(old, dict) else (old, new)
                yield Difference(target, path, action, key, value, before, after)

    def place(self, difference: Difference) -> str:
        """Return the name of what has changed."""
        return self._place((*difference.path, *([difference.key] if difference.is_member else [])))

    def encoder(self) -> Encoder:
        """Return an encoder that refers to this snapshot's objects by their paths."""
        return Encoder(self._home, self._refer)

    def change(self, difference: Difference, encoder: Encoder) -> Change:
        """Return a difference as it is stored. The changes of one entry share an encoder."""
        target, _, action, key, value, before, after = difference
        reason = f"a {type(target).__name__} cannot be stored"
        change = Change(self.place(difference), "unsaved", reason)
        if action == "unsaved":
            return change
        try:
            change.form, change.action = encoder.encode([target, key, value]), action
        except (TypeError, RecursionError) as error:
            change.form = str(error)
            return change
        if action != "update" and _may_derive(after, before):
            change.before, change.after = fingerprint(before), fingerprint(after)
        return change

    def changed_items(self, differences: list[Difference]) -> list[list[Any]]:
        """Describe each item of a list that has changed inside, by its unchanged members."""
        found, by_path = {}, {path: content for _, path, content in self._objects.values()}
        keys: dict[tuple[Any, ...], list[Any]] = {}
        for difference in differences:
            keys.setdefault(difference.path, []).append(difference.key)
        for path, changed in keys.items():
            for end in range(1, len(path) + 1):
                siblings, item = by_path[path[: end - 1]], by_path[path[:end]]
                if isinstance(siblings, list) and isinstance(item, dict):
                    kept = {
                        key: it for key, it in item.items() if end < len(path) or key not in changed
                    }
                    place = self._place(path[:end])
                    form = Encoder(self._home).encode(path[:end])
                    found[place] = [place, form, len(siblings), list_items.describe(kept)]
        return list(found.values())

    def adopt(self, later: Snapshot, made: list[list[Any]]) -> None:
        """Take in replayed changes, but not what running calls have changed at the same time."""
        contents = {identity: content for identity, (_, _, content) in self._objects.items()}
        for target, key, _ in made:
            old, new = contents.get(id(target)), later._objects.get(id(target), (None,))[-1]
            if not (isinstance(old, dict) and isinstance(new, dict)):
                contents[id(target)] = new
            elif key in new:
                old[key] = new[key]
            else:
                old.pop(key, None)
        self._objects = {
            identity: (value, path, contents.get(identity, content))
            for identity, (value, path, content) in later._objects.items()
        }

    def _place(self, path: tuple[Any, ...]) -> str:
        return ".".join(map(str, (self._name, *path))).removeprefix(".")

    def _content(self, value: Any, path: tuple[Any, ...]) -> Any:
        for kinds, copy in ((_DICTS, dict), ((*_LISTS, tuple), list), (set, set)):
            if isinstance(value, kinds):
                return copy(value)
        if isinstance(value, (io.StringIO, io.BytesIO)):
            return value.closed or value.getvalue()
        cls = type(value)
        if isinstance(value, bytearray) or hasattr(cls, "__array__"):
            return repr(value)
        own, record = is_own(cls, self._home), is_record(cls, self._home)
        if isinstance(value, (Task, type)) or not (own or record or not path):
            return None
        members = attributes(value).items()
        return {name: it for name, it in members if (own and record) or not name.startswith("_")}

    def _refer(self, value: object) -> Any:
        if id(value) not in self._objects or isinstance(value, (tuple, frozenset)):
            return None
        return Encoder(self._home).encode(self._objects[id(value)][1])


def decode(changes: list[Change], root: object, home: str) -> list[Any]:
    """Return the operands of each change. Their paths are valid until the first one is made."""

    def resolve(path: Any) -> object:
        return follow(root, Decoder(home, resolve).decode(path))

    decoder = Decoder(home, resolve)
    return [None if it.action == "unsaved" else decoder.decode(it.form) for it in changes]


def make(change: Change, operands: list[Any], *, raced: bool) -> None:
    """Make a change. `raced` says that a call which ran in this attempt changed the same place."""
    target, key, value = operands
    current = member(target, key) if change.action in ("set", "delete") else target
    if change.before not in (None, found := fingerprint(current)):
        if found == change.after and not raced and _is_made(change, current, value):
            return  # The context outlives the attempt.
        if not (change.action == "extend" if raced else _is_time(current)):
            raise OtherStart(f"it changed {change.place}, which now starts from another value")
    if change.action == "update":
        target.difference_update(key)
        target.update(value)
    elif change.action in ("extend", "fill"):
        if change.action == "fill":
            target.clear()
        target.extend(value)
    elif not isinstance(target, _DICTS):
        object.__setattr__(target, key, value)
        if change.action == "delete":
            object.__delattr__(target, key)
    elif change.action == "set":
        target[key] = value
    else:
        target.pop(key, None)


def check_items(items: list[list[Any]], root: object, home: str) -> None:
    """Raise if the items of lists that `Snapshot.changed_items` described have moved."""
    for place, path, length, members in items:
        *outer, index = Decoder(home, lambda _: None).decode(path)
        if list_items.has_moved(list(follow(root, outer)), index, length, members):
            raise OtherStart(f"it changed {place}, which is now another item of its list")


def member(target: Any, key: Any) -> Any:
    """Return an attribute or an item of a mapping, or None."""
    return target.get(key) if isinstance(target, _DICTS) else getattr(target, key, None)


def follow(value: Any, path: Iterable[Any]) -> Any:
    """Return the object at the end of a path."""
    for key in path:
        is_container = isinstance(value, (*_DICTS, *_LISTS, tuple))
        value = value[key] if is_container else getattr(value, key)
    return value


def _is_time(value: object) -> bool:
    """Return whether a value is a recent time, which differs at the start of each attempt."""
    return isinstance(value, float) and Present(time.time() - 86_400).has_number(value)


def _is_made(change: Change, current: Any, value: Any) -> bool:
    if change.action == "set":
        return bool(current == value)
    return bool(list(current)[-len(value) :] == value)


def _members(content: object) -> Iterator[tuple[Any, Any]]:
    if isinstance(content, dict):
        yield from content.items()
    elif isinstance(content, list):
        yield from enumerate(content)


def _differences(old: Any, new: Any) -> Iterator[tuple[str, Any, Any]]:
    if isinstance(old, dict):
        yield from (("delete", key, None) for key in old if key not in new)
        for key, value in new.items():
            if not _is_same(old.get(key, _ABSENT), value):
                yield "set", key, value
    elif isinstance(old, list):
        if len(new) < len(old) or not all(map(_is_same, old, new)):
            yield "fill", None, new
        elif len(new) > len(old):
            yield "extend", None, new[len(old) :]
    elif old != new:
        yield ("update", old - new, new - old) if isinstance(old, set) else ("unsaved", None, None)


def _is_same(old: object, new: object) -> bool:
    return old is new or (is_scalar(old) and type(old) is type(new) and old == new)


def _may_derive(new: object, old: object) -> bool:
    """Return whether a change may be a sum or a concatenation, which an assignment would spoil."""
    if isinstance(new, str):
        return isinstance(old, str) and new.startswith(old)
    kinds = (int, float, Decimal, list, tuple, dict, set)
    return isinstance(new, kinds) and not isinstance(new, bool)


def fingerprint(value: object) -> str:
    """Identify a collection by its length, since its items may have new ids or times."""
    if isinstance(value, (*_DICTS, *_LISTS, tuple, set)):
        return f"{len(value)} items"
    text = repr(value) if is_scalar(value) else type(value).__name__
    return hashlib.sha256(text.encode()).hexdigest()[:16]
