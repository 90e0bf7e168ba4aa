"""A mark that a process is at work, for those that share no memory with it."""

from __future__ import annotations

import contextlib
import os
import sys
import tempfile
from pathlib import Path

if sys.platform != "win32":
    import fcntl

_marks: dict[int, int] = {}
"""The open file of each process that put a mark up; a fork inherits that of its parent."""


def put_up() -> None:
    """Say that this process is at work, until `take_down` or its end.

    The lock says so, and not the file, which a process that is killed leaves behind. Where files
    cannot be locked nobody is told.
    """
    if sys.platform == "win32":
        return
    with contextlib.suppress(OSError):
        mark = os.open(_path(os.getpid()), os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW, 0o600)
        _marks[os.getpid()] = mark
        fcntl.lockf(mark, fcntl.LOCK_SH)


def take_down() -> None:
    """Say that it is not any more."""
    if (mark := _marks.pop(os.getpid(), None)) is not None:
        with contextlib.suppress(OSError):
            _path(os.getpid()).unlink()
        os.close(mark)


def is_up(process_id: int) -> bool:
    """Whether another process is at work. Not of this one: to close the file ends its lock."""
    if sys.platform == "win32":
        return False
    try:
        mark = os.open(_path(process_id), os.O_RDWR | os.O_NOFOLLOW)
    except OSError:
        return False
    try:
        fcntl.lockf(mark, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except OSError:
        return True
    else:
        return False
    finally:
        os.close(mark)


def _path(process_id: int) -> Path:
    return Path(tempfile.gettempdir()) / f"devart-at-work-{process_id}"
