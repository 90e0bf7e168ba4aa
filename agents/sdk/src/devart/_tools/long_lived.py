"""Remembering which objects outlive an attempt, and which recorded changes they have already.

It uses no locks, because a process may fork at any time.
"""

from __future__ import annotations

import contextlib
import sys
import weakref
from collections import OrderedDict, deque

from devart._core.attempt import Attempt
from devart._tools.variables import Binding, identity_of

_MAX_OBJECTS = 1000
_MAX_ENTRIES = 10_000


class History:
    """What this process knows about one object or variable.

    Attributes:
        is_shared: whether more than one attempt has used it.
        entries: the ids of the latest entries that changed it.
    """

    def __init__(self, subject: object, attempt: Attempt) -> None:
        self.is_shared = False
        self.entries: deque[str] = deque(maxlen=_MAX_ENTRIES)
        self._first = weakref.ref(attempt)
        self._weak: weakref.ref[object] | None = None
        self._strong: object = None
        try:
            self._weak = weakref.ref(subject)
        except TypeError:  # A list or a dict must be held, or a new one would get its id.
            self._strong = subject

    def note(self, attempt: Attempt) -> None:
        """Note that an attempt uses the object."""
        self.is_shared |= self._first() is not attempt

    def is_gone(self) -> bool:
        """Return whether the application has dropped the object."""
        if self._weak is not None:
            return self._weak() is None
        return self._references() <= _UNUSED._references()

    def _references(self) -> int:
        return sys.getrefcount(self._strong)


_UNUSED = History([], Attempt())
_histories: OrderedDict[object, History] = OrderedDict()


def history(root: object, attempt: Attempt) -> History:
    """Return the history of an object or a `Binding` that an attempt uses."""
    key = identity_of(root)
    found = _histories.get(key)
    if found is None or found.is_gone():
        found = _histories[key] = History(root.holder if type(root) is Binding else root, attempt)
    found.note(attempt)
    with contextlib.suppress(KeyError):
        _histories.move_to_end(key)
        while len(_histories) > _MAX_OBJECTS:
            _histories.popitem(last=False)
    return found


def forget_unused() -> None:
    """Release the objects that only their histories keep alive."""
    for key, found in list(_histories.items()):
        if found.is_gone() and _histories.get(key) is found:
            _histories.pop(key, None)
