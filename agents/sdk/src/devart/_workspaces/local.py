"""A workspace's folder on the worker's machine."""

from __future__ import annotations

import contextlib
import os
import re
import sys
import tempfile
import time
import uuid
import weakref
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from devart._core.errors import StepRefused, TaskFailed, TaskStopped
from devart._core.logs import get_logger
from devart._workspaces.disk.states import remove
from devart._workspaces.disk.tree import ARCHIVE, Tree

if sys.platform != "win32":
    import fcntl

_log = get_logger("devart.workspaces")

_PATH = re.compile(r"(/(?!\.\./)[^/]+)*/devart-workspace-[0-9a-f-]{36}/work")
# The previous attempt may still be deleting its files.
_LOCK_SECONDS = 2.0


def new_path() -> str:
    """Return a path for a task that has none yet."""
    if sys.platform == "win32":
        raise StepRefused("sdk.workspace() does not work on Windows: use a sandbox's workspace")
    return str(Path(tempfile.gettempdir(), f"devart-workspace-{uuid.uuid4()}", "work").resolve())


class LocalFolder:
    """An empty folder at the recorded path. Its parent is locked, and holds temporary files."""

    def __init__(self, path: str, exclude: Sequence[str]) -> None:
        if not _PATH.fullmatch(path):
            raise StepRefused(f"the recorded path {path!r} is not that of a Python SDK's workspace")
        parent = os.path.dirname(path)
        deadline = time.monotonic() + _LOCK_SECONDS
        while (lock := _lock(parent)) is None:
            if time.monotonic() > deadline:
                raise TaskStopped(f"an earlier attempt or a fork is still using {path}")
            time.sleep(0.02)
        self._release = weakref.finalize(self, _release, parent, lock, os.getpid())
        for name in os.listdir(parent):
            remove(f"{parent}/{name}")
        os.mkdir(path)
        self.archive = Path(parent, ARCHIVE)
        self._tree = Tree(path, parent, exclude)

    def call(self, operation: str, *arguments: object) -> Any:
        """Call a method of the folder's `Tree`."""
        return getattr(self._tree, operation)(*arguments)

    def close(self) -> None:
        """Delete and unlock the folder."""
        self._release()


def _lock(folder: str) -> int | None:
    try:
        with contextlib.suppress(FileExistsError):
            os.makedirs(folder, 0o700)
    except OSError as error:
        raise TaskFailed(
            f"cannot create the workspace {folder}: {error.strerror}. It has the same path in "
            "every attempt, so give all workers the same writable TMPDIR"
        ) from error
    with contextlib.suppress(BlockingIOError, FileNotFoundError), contextlib.ExitStack() as undo:
        if os.path.islink(folder) or os.lstat(folder).st_uid != os.geteuid():
            raise TaskFailed(f"the workspace {folder} is a link or another user's: delete it")
        lock = os.open(folder, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
        undo.callback(os.close, lock)
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        # Its last holder may have deleted it meanwhile.
        found = os.fstat(lock)
        if os.path.samestat(found, os.lstat(folder)) and found.st_uid == os.geteuid():
            undo.pop_all()
            return lock
    return None


def _release(folder: str, lock: int, process_id: int) -> None:
    if process_id != os.getpid():
        return
    try:
        remove(folder)
    except OSError as error:
        _log.warning("could not delete the workspace %s: %s", folder, error)
    finally:
        fcntl.flock(lock, fcntl.LOCK_UN)
        os.close(lock)
