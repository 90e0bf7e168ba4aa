"""The client's call that opens a local workspace."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Iterable
from functools import partial
from pathlib import Path
from typing import Any

from devart._core import arguments
from devart._core.models import Task
from devart._core.task_in_hand import given_or_in_hand
from devart._logs.append import TaskLogs, line
from devart._logs.buffer import buffers
from devart._workspaces.disk.scanner import DEFAULT_EXCLUDE
from devart._workspaces.local import LocalFolder, new_path
from devart._workspaces.recorder import Recorder, recorder_of
from devart._workspaces.store import Store
from devart._workspaces.workspace import Workspace


class Workspaces(TaskLogs):
    """Folders whose changes are recorded. A part of `Client`."""

    def workspace(
        self,
        *,
        setup: Callable[[Path], object] | None = None,
        exclude: Iterable[str] = DEFAULT_EXCLUDE,
        task: Task[Any] | None = None,
    ) -> Path:
        """Return a folder in which the changes of tool calls and steps are recorded and replayed.

        Each attempt gets an empty folder at the same path, which is deleted when the attempt ends.
        Call this first in the handler, outside of tools and steps. Later calls, without options,
        return the same folder.

        Args:
            setup: a plain function that takes the folder and installs dependencies. It runs now,
                and again after the replay of a call that changed an excluded folder.
            exclude: patterns for names that are not recorded, unless git tracks the file.
            task: None for the running handler's task.

        Raises:
            StepRefused: a tool or step is running.
            TaskStopped: an earlier attempt or a fork still uses the folder. Let it propagate.
        """
        patterns, task = checked_options(setup, exclude), given_or_in_hand(task)
        recorder = self._recorder(task)

        def make() -> Workspace:
            store = Store(self, task, "local", new_path())
            folder = LocalFolder(store.path, patterns)
            return Workspace(store, folder, partial(setup, Path(store.path)) if setup else None)

        with recorder.lock:
            if "local" not in recorder.open:
                recorder.add(make)
            elif setup or patterns != DEFAULT_EXCLUDE:
                raise ValueError("the workspace is open: pass setup and exclude to the first call")
            return Path(recorder.open["local"].store.path)

    def _recorder(self, task: Task[Any]) -> Recorder:
        if (recorder := recorder_of(task)) is None:
            new = Recorder(task, partial(self._log_warning, task))
            recorder = task.attempt_state.files.setdefault(Recorder, new)
            task.attempt_state.on_end = recorder.end
        return recorder

    def _log_warning(self, task: Task[Any], text: str) -> None:
        buffers.add(self, task, line(text, "warning"))


def checked_options(setup: object, exclude: Iterable[str]) -> tuple[str, ...]:
    """Check the options of a workspace, and return the patterns."""
    if setup is not None and (not callable(setup) or inspect.iscoroutinefunction(setup)):
        raise TypeError("setup must be a plain function. An async agent runs it in a thread")
    patterns = tuple(arguments.names("exclude", exclude))
    if any("/" in it for it in patterns):
        raise ValueError("exclude takes names without a slash, such as dist or *.log")
    return patterns
