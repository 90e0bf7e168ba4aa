"""The files of a checkout that are not the agent's work."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from devart._github.git import Git


@dataclass
class Baseline:
    """It stays in memory, where tools cannot change it.

    Attributes:
        rules: the checkout's `generated_files`.
        ignored: git's patterns for dependencies, caches and the new files of the setup.
        changes: the setup's other changes, as `staged_changes` lists them.
        contents: the files of those changes, as the setup left them.
        continues: whether the checkout has an earlier turn's change.
    """

    rules: Mapping[str, Any]
    ignored: bytes = b""
    changes: dict[bytes, bytes] = field(default_factory=dict)
    contents: dict[bytes, bytes] = field(default_factory=dict)
    continues: bool = False

    def is_lock_file(self, path: bytes) -> bool:
        """Return whether a package manager writes the file."""
        return os.fsdecode(path).rpartition("/")[2] in self.rules["lock_files"]

    def ignore_generated(self, git: Git) -> None:
        """Ignore the folders of dependencies and caches, unless the repository tracks them."""
        names = [it for it in self.rules["folders"] if not git("ls-files", f":(glob)**/{it}/**")]
        self._ignore(git, "".join(f"{it}/\n" for it in names).encode())

    def ignore_new_files(self, git: Git, carried: set[bytes]) -> None:
        """Ignore each untracked file, except lock files and those of an earlier turn."""
        self._ignore(git, self.environments(git))
        locks = [f":(glob)**/{it}" for it in self.rules["lock_files"]]
        locks += [f":(exclude,glob)**/{it}/**" for it in self.rules["vendored"]]
        kept = carried.union(untracked(git, *locks))
        self._ignore(git, _patterns(it for it in untracked(git) if it not in kept))

    def environments(self, git: Git) -> bytes:
        """Return patterns for the virtual environments and caches that the index does not have."""
        folders = []
        for marker in self.rules["markers"]:
            file = marker["file"].encode()
            found = git("ls-files", "--others", "-z", "{folder}/{file}".format_map(marker))
            folders += [it.removesuffix(file) for it in found.split(b"\0") if it.endswith(file)]
        return _patterns(folders)

    def _ignore(self, git: Git, patterns: bytes) -> None:
        self.ignored += patterns
        for directory in {git.directory, git.folder / ".git"}:
            if directory.is_dir():
                exclude(directory, patterns)


def exclude(directory: Path, patterns: bytes) -> None:
    """Add to the patterns that a git directory ignores."""
    (directory / "info").mkdir(exist_ok=True)
    with (directory / "info/exclude").open("ab") as file:
        file.write(b"\n" + patterns)


def untracked(git: Git, *pathspecs: str) -> list[bytes]:
    """Return the new files that are not ignored. A nested repository is one, and ends with `/`."""
    return git("ls-files", "--others", "--exclude-standard", "-z", *pathspecs).split(b"\0")[:-1]


def staged_changes(git: Git, parent: str) -> dict[bytes, bytes]:
    """Return the old and new modes and blobs of each path that the index changes."""
    fields = git("diff-index", "--cached", "-z", parent, "--").split(b"\0")[:-1]
    return dict(zip(fields[1::2], fields[::2], strict=True))


def _patterns(paths: Iterable[bytes]) -> bytes:
    escaped = (re.sub(rb"[\[*?\\ ]", rb"\\\g<0>", it) for it in paths)
    return b"".join(b"/%s\n" % re.sub(rb"[\r\n]", b"?", it) for it in escaped)
