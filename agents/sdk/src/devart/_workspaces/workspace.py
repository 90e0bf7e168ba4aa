"""One open workspace: its folder, its stored changes and its setup."""

from __future__ import annotations

import inspect
from collections.abc import Callable
from contextvars import ContextVar
from pathlib import Path
from typing import Any, Protocol

from devart._core.attempt import Work
from devart._core.errors import DevartError, StepRefused, TaskFailed, TaskStopped
from devart._workspaces.disk.states import Refused
from devart._workspaces.store import Store

in_setup: ContextVar[bool] = ContextVar("devart_in_setup", default=False)


class Folder(Protocol):
    """A folder on this machine or in a sandbox. `archive` is always on this machine."""

    archive: Path

    def call(self, operation: str, *arguments: object) -> Any:
        """Call a method of the folder's `Tree`."""

    def close(self) -> None:
        """Delete what it has on this machine."""


class Workspace:
    """Saves and repeats the changes of a folder.

    Attributes:
        digest: of the files at the last scan.
    """

    def __init__(self, store: Store, folder: Folder, setup: Callable[[], object] | None) -> None:
        self.store = store
        self.folder = folder
        self.digest = ""
        self._setup = setup
        self._changed: dict[str, str] | None = None
        self._applied: set[str] = set()
        self._outdated: set[str] = set()

    def scan(self, owners: list[Work], room: int) -> None:
        """Find what has changed, and store it if any calls or steps own it."""
        report = self.folder.call("save", room) if owners else self.folder.call("scan")
        self._note(report)
        if "files" in report:
            self._applied.add(self.store.save(self.folder.archive, report["files"], owners))

    def apply(
        self, change: str, owners: list[Work], warn: Callable[[str], None], *, if_same: bool
    ) -> bool:
        """Repeat a change unless the folder has it, and return whether it has it now."""
        if change not in self._applied:
            self.store.download(change, self.folder.archive)
            if (report := self.folder.call("apply", if_same)) is None:
                return False
            self._note(report)
            self._applied.add(change)
            self._outdated.update(report["excluded"])
            for path in report["redacted"]:
                warn(
                    f"{path} was restored without a credential, so git cannot authenticate. Set "
                    "the credential outside of tools and steps, or use a credential helper."
                )
            self.store.note_replayed(change, owners)
        return True

    def changed(self) -> dict[str, str]:
        """Return short hashes of the files that have changed since `note_call`."""
        return self.folder.call("summary") if self._changed is None else self._changed

    def note_call(self) -> None:
        """Note that a call runs or is replayed with the current digest."""
        self._changed = {}

    def set_up(self) -> None:
        """Run the setup, if there is one."""
        token = in_setup.set(True)
        try:
            if self._setup and inspect.iscoroutine(result := self._setup()):
                result.close()
                raise Refused("setup returned a coroutine, but must be a plain function")
        finally:
            in_setup.reset(token)

    def update_dependencies(self, warn: Callable[[str], None]) -> None:
        """Run the setup again if replayed calls had changed excluded folders."""
        outdated, self._outdated = ", ".join(sorted(self._outdated)), set()
        if outdated and self._setup is None:
            warn(
                f"A replayed call had changed {outdated}, which the workspace excludes and does "
                "not restore. Pass setup= to install dependencies again."
            )
        elif outdated:
            try:
                self.set_up()
            except (DevartError, StepRefused, TaskStopped):
                raise
            except Exception as error:
                raise TaskFailed(
                    f"setup ran again to restore {outdated}, so it must also work in a folder that "
                    f"has files. It raised {type(error).__name__}: {error}"
                ) from error
            if changed := list(self.folder.call("scan")["changed"]):
                raise Refused(
                    f"setup ran again to restore {outdated}, and changed {', '.join(changed[:5])}. "
                    "When it runs again, it must change only excluded files"
                )

    def _note(self, report: dict[str, Any]) -> None:
        self.digest = report["digest"]
        if self._changed is not None:
            self._changed.update(report["changed"])
