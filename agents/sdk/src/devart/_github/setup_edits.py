"""Keeping the setup's edits of tracked files, such as a password, out of a proposal."""

from __future__ import annotations

import os
from collections.abc import Set

from devart._core.errors import TaskFailed
from devart._github.baseline import Baseline, staged_changes
from devart._github.git import Git


def read_contents(git: Git, baseline: Baseline) -> dict[bytes, bytes]:
    """Return the regular files that the setup has written, except lock files."""
    return {
        path: git("cat-file", "blob", change.split()[3].decode())
        for path, change in baseline.changes.items()
        if change.split()[1].startswith(b"100") and not baseline.is_lock_file(path)
    }


def remove_setup_edits(git: Git, parent: str, baseline: Baseline, staged: Set[bytes]) -> None:
    """Undo them in the index.

    A lock file stays if the agent changed it. Staging is enough for a new one, and for one that the
    setup may have updated for an earlier turn's change.
    """
    entries = b""
    for path, change in staged_changes(git, parent).items():
        old_mode, mode, old_blob, blob, status = change[1:].split()
        if change == baseline.changes.get(path):
            is_wanted = path in staged and (status == b"A" or baseline.continues)
            if not (is_wanted and baseline.is_lock_file(path)):
                entries += b"%s %s\t%s\0" % (old_mode, old_blob, path)
        elif path in baseline.contents and mode.startswith(b"100"):
            merged = _without_setup(git, path, blob, baseline.contents[path], old_blob)
            is_setups_mode = mode == baseline.changes[path].split()[1] and old_mode[:3] == b"100"
            entries += b"%s %s\t%s\0" % (old_mode if is_setups_mode else mode, merged, path)
    git("update-index", "-z", "--index-info", stdin=entries)


def _without_setup(git: Git, path: bytes, blob: bytes, setup: bytes, old_blob: bytes) -> bytes:
    """Return a blob that has only the agent's edit of a file."""
    files = [git.directory / it for it in ("agent", "setup", "parent")]
    try:
        files[0].write_bytes(git("cat-file", "blob", blob.decode()))
        files[1].write_bytes(setup)
        files[2].write_bytes(git("cat-file", "blob", old_blob.decode()))
        merged = git("merge-file", "--stdout", *map(str, files))
    except TaskFailed:
        raise TaskFailed(
            f"setup and the agent both changed {os.fsdecode(path)}, and the agent's edit cannot be "
            "proposed without setup's. Let setup write a file that the repository does not track",
            retryable=False,
        ) from None
    return git("hash-object", "-w", "--stdin", stdin=merged).strip()
