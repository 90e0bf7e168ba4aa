"""Noticing that a sandbox without a workspace lacks the changes of replayed calls.

A call that edits or deletes a file that the handler put there records its checksum, and the sandbox
is refused while the file differs. A file that calls created may be a scratch file, so it only
causes a warning, as does any change whose author or content is unknown.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Mapping
from pathlib import PurePosixPath
from typing import Any

from devart._core.attempt import Attempt, Work
from devart._core.errors import StepRefused
from devart._core.models import Task
from devart._workspaces.probe import Run, checksums, list_files

ROOT = PurePosixPath("/work")
_MAX_PATHS = 100
_MAX_WARNED = 20
_MAX_SUMMARY = 500
# A server in the background writes these during any call.
_LOGS = (".log", ".out")

# The checksum by relative path, or None for a warning. "." stands for unknown files.
_Changed = dict[str, str | None]


def guards_of(task: Task[Any]) -> Guards:
    """Return the guards of an attempt."""
    guards: Guards = task.attempt_state.files.setdefault(Guards, Guards(task.attempt_state))
    return guards


def with_warning(task: Task[Any], summary: str | None) -> str | None:
    """Add a warning to an approval's summary, if the wait will lose changes to a sandbox."""
    paths = guards_of(task).unrecorded()
    if not paths or len(summary or "") > _MAX_SUMMARY:
        return summary
    return " ".join(filter(None, [summary, _warning(paths)]))[:_MAX_SUMMARY]


class Guards:
    """The guards of one attempt, by a key that is the same in every attempt."""

    def __init__(self, attempt: Attempt) -> None:
        self._attempt = attempt
        self._by_key: dict[str, Guard] = {}

    def next(self) -> Guard:
        """Return the guard of the caller's next sandbox."""
        if works := self._attempt.enclosing():
            return self._get(f"{works[-1].key}/{works[-1].next_occurrence(b'sandbox')}")
        return self._get(str(self._attempt.next_occurrence(b"sandbox")))

    def finish(self, work: Work) -> dict[str, _Changed]:
        """Return what a call or step has changed in each sandbox."""
        found = {key: guard.finish(work) for key, guard in self._by_key.copy().items()}
        return {key: changed for key, changed in found.items() if changed}

    def replay(self, work: Work, recorded: Mapping[str, _Changed]) -> None:
        """Note what a replayed call had changed."""
        for key, changed in recorded.items():
            self._get(key).replay(work, changed)

    def unrecorded(self) -> list[str]:
        """Return the paths to warn of."""
        guards = [it for it in self._by_key.copy().values() if not it.is_closed]
        paths = sorted({path for guard in guards for path in guard.unrecorded.copy()})
        return [str(ROOT / it)[:200] for it in paths[:_MAX_WARNED]]

    def _get(self, key: str) -> Guard:
        return self._by_key.setdefault(key, Guard(self._attempt))


class Guard:
    """The guard of one sandbox.

    Attributes:
        unrecorded: the paths that calls and steps have changed.
        is_closed: whether the sandbox has ended or has opted out.
    """

    def __init__(self, attempt: Attempt) -> None:
        self.unrecorded: set[str] = set()
        self.is_closed = False
        self._attempt = attempt
        self._lock = threading.Lock()
        self._run: Run = lambda _: None
        self._warn: Callable[[str], None] | None = None
        self._is_workspace = False
        self._creators: list[Work] = []
        # The files before each running call's first use. None if they are unknown.
        self._before: dict[Work, dict[str, str] | None] = {}
        self._nested: dict[Work, _Changed] = {}
        self._created: set[str] = set()
        self._lacking: dict[str, str] = {}
        # The changes of replayed calls that cannot be checked.
        self._doubtful: set[str] = set()

    def open(self, run: Run, warn: Callable[[str], None], *, is_workspace: bool) -> None:
        """Start to watch. A workspace can lack only what was recorded before it became one."""
        self._run, self._warn, self._is_workspace = run, warn, is_workspace
        self._creators = self._attempt.enclosing()

    def close(self) -> None:
        """Stop watching and warning."""
        self.is_closed, self._lacking = True, {}

    def before_change(self) -> None:
        """List the files, if this is a call's first command or write."""
        if self.is_closed or self._is_workspace:
            return
        with self._lock:
            enclosing = self._attempt.enclosing()
            # A thread without the caller's context may work for any running call.
            works = enclosing or list(self._attempt.running.copy())
            if new := [it for it in works if self._watches(it) and it not in self._before]:
                # The last of several overlapping calls answers for all their changes.
                shared = [self._before[it] for it in self._others(works)]
                files = None if not enclosing else shared[0] if shared else list_files(self._run)
                self._before.update(dict.fromkeys(new, files))

    def note_written(self, has_written: Callable[[PurePosixPath], bool]) -> None:
        """Forget the lost changes of files that have been replaced."""
        with self._lock:
            self._lacking = {it: s for it, s in self._lacking.items() if not has_written(ROOT / it)}

    def check(self, used: PurePosixPath = ROOT) -> None:
        """End the attempt if a file at or below this path lacks a replayed change."""
        with self._lock:
            paths = [it for it in self._lacking if (ROOT / it).is_relative_to(used)]
            for path, found in checksums(self._run, paths[:_MAX_PATHS]).items():
                if found != self._lacking[path]:
                    raise self._attempt.interrupt(StepRefused(_lacks(path)))
                del self._lacking[path]
            self._warn_once(self._doubtful)

    def replay(self, work: Work, changed: _Changed) -> None:
        """Note what a replayed call had changed."""
        if self.is_closed:
            return
        with self._lock:
            self.unrecorded.update(changed)
            self._lacking.update({it: found for it, found in changed.items() if found is not None})
            self._doubtful.update(it for it, found in changed.items() if found is None)
            for outer in filter(self._watches, work.enclosing):
                self._nested.setdefault(outer, {}).update(changed)

    def finish(self, work: Work) -> _Changed:
        """Return what a call or step has changed."""
        if self.is_closed:
            return {}
        with self._lock:
            changed = self._nested.pop(work, {})
            if work in self._creators:  # The sandbox outlives it, and a replay will not create it.
                changed["."] = None
            elif work in self._before:
                changed |= self._changes(work, self._before.pop(work))
            self.unrecorded.update(changed)
            if work.call_id is None:  # A step has no record from which its replay could warn.
                self._warn_once(set(changed))
            return changed

    def _changes(self, work: Work, before: dict[str, str] | None) -> _Changed:
        if before is None or (after := list_files(self._run)) is None:
            return {".": None}
        paths = sorted({path for path, _ in before.items() ^ after.items()})
        self._created.update(after.keys() - before.keys())
        edited = [it for it in paths if it not in self._created and not it.endswith(_LOGS)]
        if self._others(work.enclosing) or work.call_id is None:
            edited = []
        return {**dict.fromkeys(paths[:_MAX_WARNED]), **checksums(self._run, edited[:_MAX_PATHS])}

    def _warn_once(self, paths: set[str]) -> None:
        if self._warn and paths:
            self._warn(_warning([str(ROOT / it) for it in sorted(paths)]))
            self._warn = None

    def _watches(self, work: Work) -> bool:
        return work.is_replayable and work not in self._creators

    def _others(self, works: list[Work]) -> list[Work]:
        return [it for it in self._before if it.is_open and it not in works]


def _warning(paths: list[str]) -> str:
    return (
        "After a wait or a retry, the task continues without its changes to a sandbox that is not "
        f"a workspace ({', '.join(paths[:3])}). Open the sandbox with workspace=True."
    )


def _lacks(path: str) -> str:
    return (
        f"the sandbox lacks a change to {ROOT / path}: the tool call that made it was replayed, "
        "and its files were not recorded. Use sdk.sandbox(workspace=True) and start a new task, or "
        "pass workspace=False if later commands do not need the files of earlier calls"
    )
