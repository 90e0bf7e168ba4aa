"""Whether an agent is at work, as whatever its handlers start sees it as well."""

from __future__ import annotations

import mmap
import multiprocessing
import os
import threading
from collections.abc import Callable
from weakref import WeakValueDictionary

from devart._worker import work_mark

_locks: dict[int, threading.Lock] = {}
# Where this was imported. What is forked from there shares its memory.
_HOME = os.getpid()


class AtWork:
    """Set while any client of an agent consumes. Made by `of_agent`.

    A process pool may be older than the work, or younger. So the flag is in memory that a process
    shares with those that it forks; what one of these sets is its own. A process that
    `multiprocessing` starts in another way has none of that memory: it looks for the mark of the
    one that started it.
    """

    def __init__(self) -> None:
        self._of_ancestors: list[mmap.mmap] = []
        self._own = mmap.mmap(-1, 1)
        self._clients = 0
        self._process_id = os.getpid()

    def is_set(self) -> bool:
        """Whether the agent consumes here, or in a process that this one was started by."""
        flags = (self._own, *self._of_ancestors)
        return any(flag[0] for flag in flags) or _is_parent_at_work()

    def begin(self) -> None:
        """Say that a client begins to consume in this process."""
        with _lock():
            if self._process_id != os.getpid():
                self._of_ancestors.append(self._own)
                self._own, self._process_id = mmap.mmap(-1, 1), os.getpid()
                self._clients = 0
            self._clients += 1
            self._own[0] = True

    def end(self) -> None:
        """Say that it has ended."""
        with _lock():
            self._clients -= 1
            self._own[0] = self._clients > 0


_by_agent: WeakValueDictionary[tuple[str, str], AtWork] = WeakValueDictionary()


def of_agent(api_url: str, api_key: str) -> AtWork:
    """Return what all clients of an agent share: a thread of a handler may have one of its own."""
    with _lock():
        return _by_agent.setdefault((api_url, api_key), AtWork())


_consuming: dict[int, list[Callable[[], str]]] = {}


def begin_to_consume(own_id: Callable[[], str]) -> None:
    """Note a client that consumes in this process, by what returns the id of its agent."""
    with _lock():
        if not _consuming.get(os.getpid()):
            work_mark.put_up()
        _consuming.setdefault(os.getpid(), []).append(own_id)


def end_to_consume(own_id: Callable[[], str]) -> None:
    """Forget it."""
    with _lock():
        _consuming[os.getpid()].remove(own_id)
        if not _consuming[os.getpid()]:
            work_mark.take_down()


def others_who_consume(own_id: Callable[[], str]) -> list[Callable[[], str]]:
    """Return the same of all other clients that consume in this process."""
    with _lock():
        return [other for other in _consuming.get(os.getpid(), ()) if other != own_id]


def _lock() -> threading.Lock:
    """Return that of this process: a fork may copy one that is held, and nobody to let it go."""
    return _locks.setdefault(os.getpid(), threading.Lock())


def _is_parent_at_work() -> bool:
    """Whether the process that started this one is at work; one that forked it shares memory."""
    parent = multiprocessing.parent_process()
    return parent is not None and parent.pid != _HOME and work_mark.is_up(parent.pid or 0)
