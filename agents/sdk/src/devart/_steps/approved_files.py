"""Making an approval count only for the files with which it was requested.

The request gets a precondition that is always true and names their digest. The API asks again when
the preconditions differ, unless the approval was used.
"""

from __future__ import annotations

import threading
from collections.abc import Iterable
from typing import Any

from devart._core.attempt import Work
from devart._core.errors import StepRefused
from devart._core.models import Task
from devart._steps.parallel import when_idle
from devart._workspaces.recorder import recorder_of
from devart._workspaces.work_files import WorkFiles

_PREFIX = "'workspace files "


def files_precondition(task: Task[Any]) -> list[str]:
    """Return the precondition for the current files, or nothing without an open workspace."""
    if not ((recorder := recorder_of(task)) and recorder.open):
        return []
    work = Work(task.attempt_state, "")
    work.thread, work.enclosing = threading.get_ident(), task.attempt_state.enclosing()
    files = WorkFiles(task, work, "an approval")
    try:
        with files.queued(blocking=True):
            when_idle(task, files.take)
        return [f"{_PREFIX}{recorder.digest()[:32]}' != ''"]
    finally:
        files.release()


def approved_files(preconditions: Iterable[str]) -> list[str]:
    """Return what `files_precondition` has added to an approval's preconditions."""
    return [it for it in preconditions if it.startswith(_PREFIX)]


def check_files(task: Task[Any], approved: list[str], current: list[str]) -> None:
    """End the attempt if an approval was given for other files."""
    if approved and current and approved != current:
        problem = (
            "the action was approved or has already run with other files in the workspace. Change "
            "files in tools or steps before request_approval, or pass it workspace=False if the "
            "action does not depend on them"
        )
        raise task.attempt_state.interrupt(StepRefused(problem))
