"""The state of one file, link or folder, in the form that a manifest has."""

from __future__ import annotations

import contextlib
import hashlib
import io
import os
import shutil
import stat
from typing import IO, Any

from devart._workspaces.disk.credentials import is_config, redact

State = dict[str, Any]
Changes = dict[str, tuple[State | None, State | None]]
"""The states before and after, by relative path."""

CHUNK_BYTES = 256 * 1024


class Refused(Exception):
    """A change cannot be saved or restored, and a retry would not help."""


def read_state(path: str) -> State | None:
    """Return a path's state, or None for a missing file, a socket or a pipe."""
    with contextlib.suppress(FileNotFoundError, NotADirectoryError):
        mode = os.lstat(path).st_mode
        if stat.S_ISLNK(mode):
            return {"type": "link", **write_name("target", os.readlink(path))}
        if stat.S_ISDIR(mode):
            return {"type": "dir", "mode": mode & 0o777}
        if stat.S_ISREG(mode):
            digest, size = hashlib.sha256(), 0
            with open_content(path) as file:
                while chunk := file.read(CHUNK_BYTES):
                    digest.update(chunk)
                    size += len(chunk)
            return {
                "type": "file",
                "mode": mode & 0o777,
                "size": size,
                "sha256": digest.hexdigest(),
            }
    return None


def open_content(path: str) -> IO[bytes]:
    """Open a file to read the content that is recorded."""
    if not is_config(path):
        return open(path, "rb", opener=no_follow)
    with open(path, "rb", opener=no_follow) as file:
        return io.BytesIO(redact(file.read()))


def no_follow(path: str, flags: int) -> int:
    """Open a file, without following a link or waiting for a pipe."""
    return os.open(path, flags | os.O_NOFOLLOW | os.O_NONBLOCK, 0o600)


def is_a(kind: str, state: State | None) -> bool:
    """Return whether the state is of a `file`, a `link` or a `dir`."""
    return state is not None and state["type"] == kind


def identity(state: State | None) -> str:
    """Return the part of a state that is compared. Most of a mode depends on the worker's umask."""
    if state is None:
        return ""
    if state["type"] == "file":
        return f"file {state['sha256']} {state['mode'] & stat.S_IXUSR}"
    return f"link {read_name('target', state)}" if state["type"] == "link" else "dir"


def printable(name: str) -> str:
    """Replace the bytes of a name that are not UTF-8."""
    return os.fsencode(name).decode(errors="replace")


def write_name(key: str, name: str) -> dict[str, str]:
    """Return the members of a manifest for a path or a link's target."""
    text = printable(name)
    return {key: text} if text == name else {key: text, f"{key}_hex": os.fsencode(name).hex()}


def read_name(key: str, members: dict[str, Any]) -> str:
    """Undo `write_name`."""
    exact = members.get(f"{key}_hex")
    return os.fsdecode(bytes.fromhex(exact) if exact else members[key].encode())


def remove(path: str) -> None:
    """Delete whatever is at a path, including read-only folders."""
    if os.path.islink(path) or not os.path.isdir(path):
        with contextlib.suppress(FileNotFoundError):
            os.unlink(path)
        return
    try:
        shutil.rmtree(path)
    except PermissionError:
        os.chmod(path, 0o700)
        for name in os.listdir(path):
            remove(f"{path}/{name}")
        os.rmdir(path)
