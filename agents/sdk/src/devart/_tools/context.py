"""Recording and replaying what tool calls change in a framework's context.

Parallel calls share a context, and nothing shows which of them made a change. So each start and end
of a call closes an entry, which is stored with all the calls that were running. A replay applies
each entry once, in the original order.
"""

from __future__ import annotations

import threading
import time
import uuid
from collections.abc import Container, Iterator, Mapping
from typing import Any

from devart._core.attempt import Attempt, Work
from devart._tools import changes
from devart._tools.changes import Change, Difference, Snapshot
from devart._tools.typed_json import is_scalar

# How long a call waits for a parallel one that came first. The model may not make that call again.
_ORDER_SECONDS = 5.0
_PAUSE_SECONDS = 0.01

# Has an `id`, its `changes`, the `items` of lists that they are in, the keys of the `calls` that
# may have made them, and the id and calls of the entry that it comes `after`.
Entry = dict[str, Any]


def context_journals(attempt: Attempt, roots: Mapping[str, Any], home: str) -> dict[str, Journal]:
    """Return the attempt's journal of each of a framework's contexts."""
    return {
        name: attempt.journals.setdefault(id(root), Journal(name, root, home))
        for name, root in roots.items()
        if not is_scalar(root)
    }


class Contexts:
    """The contexts of one call. The methods raise if a replay would leave other data in them."""

    def __init__(self, work: Work, journals: Mapping[str, Journal]) -> None:
        self.journals = journals
        self._work = work
        self.note_undecided()

    def note_undecided(self) -> None:
        """Make parallel calls wait, since this one may have changes to replay."""
        for journal in self.journals.values():
            journal.undecided.add(self._work)

    def note_decided(self) -> None:
        """Let parallel calls start, since this one has no changes to replay, or no more."""
        for journal in self.journals.values():
            journal.undecided.discard(self._work)

    def start(self) -> Iterator[float]:
        """Yield pauses until parallel calls are replayed, and start to record."""
        self.note_decided()
        deadline = time.monotonic() + _ORDER_SECONDS
        for journal in self.journals.values():
            while journal.undecided and time.monotonic() < deadline:
                yield _PAUSE_SECONDS
            journal.start(self._work)

    def finish(self) -> dict[str, list[Entry]]:
        """Return the call's entries by context."""
        taken: set[int] = set()
        found = {name: it.finish(self._work, taken) for name, it in self.journals.items()}
        return {name: entries for name, entries in found.items() if entries}

    def replay(self, recorded: Mapping[str, list[Entry]]) -> Iterator[float]:
        """Yield pauses until the call's entries are applied."""
        for name, entries in recorded.items():
            if name not in self.journals:
                raise ValueError(f"it changed {name}, which this call does not have")
            self.journals[name].replay(entries, waits=True)
        self.note_decided()
        deadline = time.monotonic() + _ORDER_SECONDS
        for name, entries in recorded.items():
            while not self.journals[name].replay(entries, waits=time.monotonic() < deadline):
                yield _PAUSE_SECONDS


class Journal:
    """The changes to one context in one attempt."""

    def __init__(self, name: str, root: object, home: str) -> None:
        self.undecided: set[Work] = set()
        self._name = name
        self._root = root
        self._home = home
        self._lock = threading.Lock()
        self._running: dict[Work, list[Entry]] = {}
        self._snapshot: Snapshot | None = None
        self._last: list[Any] | None = None
        self._queued: dict[str, Entry] = {}
        self._applied: set[str] = set()
        # By call: the places that it changed by running, and the replayed changes it may have made.
        self._ran: dict[str, set[str]] = {}
        self._replayed: dict[str, list[Change]] = {}

    def start(self, work: Work) -> None:
        """Start to record for a call."""
        with self._lock:
            self._close_entry()
            self._snapshot = self._snapshot or self._look()
            self._running[work] = []

    def finish(self, work: Work, taken: set[int]) -> list[Entry]:
        """Return a call's entries. `taken` has the objects that its other journals have covered."""
        with self._lock:
            is_alone = self._running.keys() == {work}
            taken.update(self._close_entry(taken if is_alone else ()))
            self._ran.setdefault(work.key, set())
            entries = self._running.pop(work, [])
            if not self._running:
                self._snapshot = None
            return entries

    def replay(self, entries: list[Entry], *, waits: bool) -> bool:
        """Apply the entries whose turn it is, and return whether these are all applied."""
        with self._lock:
            own = {it["id"]: it for it in entries if it["id"] not in self._applied}
            self._queued.update(own)
            self._close_entry()
            for entry in () if waits else own.values():
                self._apply(entry)
            while due := next(filter(self._is_due, self._queued.values()), None):
                self._apply(due)
            return own.keys() <= self._applied

    def _look(self) -> Snapshot:
        return Snapshot(self._name, self._root, self._home)

    def _close_entry(self, taken: Container[int] = ()) -> set[int]:
        """Add an entry if anything has changed, and return the ids of the changed objects."""
        if (earlier := self._snapshot) is None:
            return set()
        self._snapshot = self._look()
        found = earlier.differences(self._snapshot)
        differences = [it for it in found if id(it.target) not in taken]
        if not differences:
            return set()
        outer = {it for work in self._running for it in work.enclosing}
        calls = [work.key for work in self._running if work not in outer]
        for call in calls:
            self._ran.setdefault(call, set()).update(map(earlier.place, differences))
            for change in self._replayed.get(call, ()):
                self._is_redone(change, [call])
        self._add({**self._entry(earlier, differences), "calls": calls})
        return {id(it.target) for it in differences}

    def _entry(self, earlier: Snapshot, differences: list[Difference]) -> Entry:
        encoder = earlier.encoder()
        stored = [vars(earlier.change(it, encoder)) for it in differences]
        items = earlier.changed_items(differences)
        return {"id": uuid.uuid4().hex, "changes": stored, "items": items}

    def _add(self, entry: Entry) -> None:
        entry = {**entry, "after": self._last}
        self._applied.add(entry["id"])
        self._last = [entry["id"], entry["calls"]]
        for entries in self._running.values():
            entries.append(entry)

    def _is_due(self, entry: Entry) -> bool:
        if entry["after"] is not None:
            earlier, calls = entry["after"]
            if earlier not in self._applied and not self._ran.keys() >= set(calls):
                return False
        # What cannot be stored may be the work of a parallel call that runs again.
        return len(entry["calls"]) == 1 or all(
            it["action"] != "unsaved" or self._is_redone(Change(**it), entry["calls"])
            for it in entry["changes"]
        )

    def _is_redone(self, change: Change, calls: list[str]) -> bool:
        """Return whether one of the calls ran again and changed the same place."""
        is_redone = any(change.overlaps(it) for call in calls for it in self._ran.get(call, ()))
        if is_redone and change.before is not None:
            raise ValueError(
                f"parallel calls changed {change.place}, and only some of them are replayed"
            )
        return is_redone

    def _to_make(self, entry: Entry) -> list[tuple[Change, Any]]:
        """Return the changes that a replay must make, each with its operands."""
        found = [Change(**it) for it in entry["changes"]]
        changes.check_items(entry.get("items", []), self._root, self._home)
        return list(zip(found, changes.decode(found, self._root, self._home), strict=True))

    def _apply(self, entry: Entry) -> None:
        due = self._to_make(entry)
        for change, operands in due:
            if self._is_redone(change, entry["calls"]):
                continue
            if change.action == "unsaved":
                raise ValueError(f"it changed {change.place}, and {change.form}")
            raced = any(change.place in places for places in self._ran.values())
            changes.make(change, operands, raced=raced)
        for call in entry["calls"]:
            self._replayed.setdefault(call, []).extend(change for change, _ in due)
        del self._queued[entry["id"]]
        self._add(entry)
        if self._snapshot is not None:
            self._snapshot.adopt(self._look(), [it for _, it in due if it is not None])
