"""Repeating a saved change in a folder, without writing outside it."""

from __future__ import annotations

import contextlib
import os
import shutil
import time
from collections.abc import Iterable, Iterator
from pathlib import Path

from devart._workspaces.disk.credentials import PLACEHOLDER, is_config, refill
from devart._workspaces.disk.repository import is_in_git, is_object
from devart._workspaces.disk.states import (
    Changes,
    Refused,
    State,
    identity,
    is_a,
    no_follow,
    printable,
    read_name,
    read_state,
    remove,
)


def restore(root: str, changes: Changes, blobs: str, present: Iterable[str]) -> list[str]:
    """Apply changes, given the folder with their contents and the paths that a scan has found.

    Return the git configurations that now lack a credential.
    """
    found = {path: _state(root, path) for path in changes}
    _check(changes, found, present)
    wanted = {
        path: after
        for path, (_, after) in sorted(changes.items())
        if found[path] != after and not (found[path] and is_object(path))
    }
    for path, after in reversed(wanted.items()):
        if found[path] and not (after and is_a(after["type"], found[path])):
            _delete(root, path)
    for path, after in wanted.items():
        if after is not None:
            _make_parents(root, path)
            with _writable_parent(f"{root}/{path}"):
                _create(f"{root}/{path}", after, blobs)
    files = [it for it, (_, after) in changes.items() if is_a("file", after)]
    for path in files:
        if not is_in_git(path):  # Their order tells `make` what is out of date.
            os.utime(f"{root}/{path}", ns=(time.time_ns(),) * 2, follow_symlinks=False)
    configs = [it for it in files if is_config(f"/{it}")]
    return [printable(it) for it in configs if PLACEHOLDER in Path(root, it).read_bytes()]


def _check(changes: Changes, found: dict[str, State | None], present: Iterable[str]) -> None:
    differing = [it for it in changes if identity(found[it]) not in map(identity, changes[it])]
    gone = {it for it in changes if is_a("dir", found[it]) and not is_a("dir", changes[it][1])}
    if gone:
        differing += [it for it in present if it not in changes and os.path.dirname(it) in gone]
    for path in differing:
        if not is_in_git(path):
            raise Refused(
                f"{printable(path)} is neither as the recorded call found it nor as it left it. "
                "Code outside of tools and steps must write the same files in every attempt: "
                "choose the commit of a checkout in a step"
            )


def _parents(root: str, path: str) -> Iterator[str]:
    for name in path.split("/")[:-1]:
        root = f"{root}/{name}"
        yield root


def _state(root: str, path: str) -> State | None:
    return None if any(map(os.path.islink, _parents(root, path))) else read_state(f"{root}/{path}")


def _make_parents(root: str, path: str) -> None:
    for parent in _parents(root, path):
        if not os.path.lexists(parent):
            os.mkdir(parent)
        elif os.path.islink(parent) or not os.path.isdir(parent):
            raise Refused(printable(f"{path} cannot be restored, because {parent} is not a folder"))


def _delete(root: str, path: str) -> None:
    target = f"{root}/{path}"
    # This clone may have refs that the recorded one did not.
    if not (is_in_git(os.path.dirname(path)) and os.path.isdir(target) and os.listdir(target)):
        with _writable_parent(target):
            remove(target)


def _create(path: str, state: State, blobs: str) -> None:
    if state["type"] == "link":
        remove(path)
        os.symlink(read_name("target", state), path)
        return
    if state["type"] == "file":
        blob = f"{blobs}/{state['sha256']}"
        if is_config(path) and is_a("file", read_state(path)):
            config = refill(Path(blob).read_bytes(), Path(path).read_bytes())
            blob = f"{blobs}/config"
            Path(blob).write_bytes(config)
        _write(path, blob)
    elif not is_a("dir", read_state(path)):
        remove(path)
        os.mkdir(path)
    os.chmod(path, state["mode"] & 0o777)


def _write(path: str, blob: str) -> None:
    """Write in place if possible, since the handler may have the file open."""
    with contextlib.suppress(OSError):
        if os.lstat(path).st_nlink == 1:  # Another hard link may be outside the workspace.
            _copy(blob, path)
            return
    remove(path)
    _copy(blob, path)


def _copy(blob: str, path: str) -> None:
    with open(blob, "rb") as source, open(path, "wb", opener=no_follow) as file:
        shutil.copyfileobj(source, file)


@contextlib.contextmanager
def _writable_parent(path: str) -> Iterator[None]:
    parent = os.path.dirname(path)
    with contextlib.ExitStack() as undo:
        if not os.access(parent, os.W_OK):
            undo.callback(os.chmod, parent, os.stat(parent).st_mode)
            os.chmod(parent, 0o700)
        yield
