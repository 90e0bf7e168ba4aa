"""Reading the difference between a working tree and its commit.

A model's tools can write the folder's `.git`, whose configuration and hooks name programs. So git
runs in a new git directory here, which borrows only the objects and the index.
"""

from __future__ import annotations

import hashlib
import os
import re
import shutil
from collections import Counter
from typing import Any

from devart._core.errors import TaskFailed
from devart._github.baseline import Baseline, exclude, staged_changes, untracked
from devart._github.git import Git
from devart._github.setup_edits import read_contents, remove_setup_edits

_MAX_PATCH_BYTES = 25 * 1024 * 1024
_SUBMODULE = "160000"


def borrow_objects(git: Git, commit: str) -> bool:
    """Use the folder's objects unless they lead elsewhere. Return whether they have the commit."""
    objects = git.folder / ".git/objects"
    if os.path.realpath(objects) != str(objects) or os.path.lexists(objects / "info/alternates"):
        return False
    (git.directory / "objects/info/alternates").write_bytes(os.fsencode(objects))
    return b" commit " in git("cat-file", "--batch-check", stdin=commit.encode())


def forced_paths(git: Git) -> bytes:
    """Return the ignored files that the index has, as after `git add --force`."""
    entries = git("ls-files", "--stage", "--cached", "--ignored", "--exclude-standard", "-z")
    files = re.findall(rb"(\d+) \w+ \d\t([^\0]+\0)", entries)
    return b"".join(path for mode, path in files if mode != _SUBMODULE.encode())


def stage(git: Git, paths: bytes) -> None:
    """Copy these files to the index, even if they are ignored."""
    git("update-index", "--add", "--remove", "-z", "--stdin", stdin=paths)


def note_setup(git: Git, parent: str, baseline: Baseline, carried: set[bytes]) -> None:
    """Add the changes so far to the baseline, except in the paths of an earlier turn's change."""
    git("read-tree", parent)
    baseline.ignore_new_files(git, carried)
    _write_tree(git, parent, baseline)
    changes = staged_changes(git, parent)
    baseline.changes = {path: it for path, it in changes.items() if path not in carried}
    baseline.contents = read_contents(git, baseline)
    baseline.continues = bool(carried)


class Change:
    """The changed files of a working tree, without those that git ignores or the baseline has."""

    def __init__(self, git: Git, parent: str, baseline: Baseline) -> None:
        self._git = git
        self.parent = parent
        self.tree = _write_tree(git, parent, baseline)
        self.nested = [it.decode(errors="replace") for it in _nested(git)]
        self.files: list[dict[str, Any]] = []
        listed = git("diff-tree", "-r", "-z", *self._range()).decode(errors="surrogateescape")
        fields = listed.split("\0")[:-1]
        for entry, path in zip(fields[::2], fields[1::2], strict=True):
            _, mode, _, blob, status = entry.split()
            state = {"mode": mode, "blob": blob}
            self.files.append({"path": path, **(dict.fromkeys(state) if status == "D" else state)})

    def patch(self) -> bytes | None:
        """Return the patch, or None if it is too large to store."""
        file = self._git.directory / "proposal.patch"
        self._git("diff-tree", "-p", "--binary", "--full-index", f"--output={file}", *self._range())
        return file.read_bytes() if file.stat().st_size <= _MAX_PATCH_BYTES else None

    def blobs(self, max_files: int, max_bytes: int) -> bytes:
        """Return the new contents as `git cat-file --batch` prints them, if they can be sent."""
        paths = [it["path"] for it in self.files]
        for path in paths:
            if (shown := path.encode(errors="replace").decode()) != path:
                raise TaskFailed(f"the name {shown!r} is not UTF-8: rename it", retryable=False)
        _check_limit("files", dict.fromkeys(paths, 1), max_files)
        new = {it["blob"]: it["path"] for it in self.files if it["mode"] not in (None, _SUBMODULE)}
        ids = "\n".join(new).encode()
        sizes = self._git("cat-file", "--batch-check=%(objectsize)", stdin=ids).split()
        _check_limit("bytes", dict(zip(new.values(), map(int, sizes), strict=True)), max_bytes)
        return self._git("cat-file", "--batch", stdin=ids)

    def _range(self) -> list[str]:
        return ["--no-renames", "--ignore-submodules=none", self.parent, self.tree, "--"]


def _write_tree(git: Git, parent: str, baseline: Baseline) -> str:
    if (index := git.folder / ".git/index").is_file():
        shutil.copyfile(index, git.directory / "index")
    forced, staged = forced_paths(git), staged_changes(git, parent)
    git("read-tree", parent)
    entries = os.fsdecode(git("ls-files", "--stage", "-z")).split("\0")
    submodules = [it.split("\t", 1)[1] for it in entries if it.startswith(_SUBMODULE)]
    for path in submodules:
        if any((git.folder / path).glob("*")) and not (git.folder / path / ".git").exists():
            raise TaskFailed(f"a proposal cannot change the submodule {path}", retryable=False)
    # `git add` would run `git status` in each submodule, with that submodule's configuration.
    git("update-index", "--assume-unchanged", "--", *submodules)
    exclude(git.directory, b"__pycache__/\n" + baseline.environments(git))
    # git takes a new repository for an ordinary folder if the index has a path in it.
    own = [it for it in _nested(git) if not _is_clone(git, it)]
    placeholders = b"".join(b"100644 %040d\t%s.devart-placeholder\0" % (1, it) for it in own)
    git("update-index", "-z", "--index-info", stdin=placeholders)
    added = b".\0" + b"".join(b":(exclude,literal)%s\0" % it for it in _nested(git))
    git("add", "--all", "--pathspec-from-file=-", "--pathspec-file-nul", stdin=added)
    stage(git, forced)
    _keep_untouched(git, parent)
    git("update-index", "--no-assume-unchanged", "--", *submodules)
    git("update-index", "--remove", "--", *submodules)
    remove_setup_edits(git, parent, baseline, set(staged))
    return git("write-tree").decode().strip()


def _nested(git: Git) -> list[bytes]:
    """Return the new repositories, which git would refuse or take for submodules."""
    return [it for it in untracked(git) if it.endswith(b"/")]


def _is_clone(git: Git, path: bytes) -> bool:
    config = git.folder / os.fsdecode(path) / ".git/config"
    return not config.is_file() or b"[remote " in config.read_bytes()


def _keep_untouched(git: Git, parent: str) -> None:
    """Undo the conversion of line endings in files that still have the parent's bytes."""
    listed, kept = git("diff-index", "--cached", "--diff-filter=M", "-z", parent, "--"), b""
    for mode, blob, path in re.findall(rb":\d+ (\d+) (\w+) \w+ M\0([^\0]+)\0", listed):
        if mode.startswith(b"100"):
            content = (git.folder / os.fsdecode(path)).read_bytes()
            digest = hashlib.sha1(b"blob %d\0%s" % (len(content), content), usedforsecurity=False)
            if digest.hexdigest() == blob.decode():
                kept += b"%s %s\t%s\0" % (mode, blob, path)
    git("update-index", "-z", "--index-info", stdin=kept)


def _check_limit(unit: str, amounts: dict[str, int], limit: int) -> None:
    folders: Counter[str] = Counter()
    for path, amount in amounts.items():
        folders[path.split("/")[0]] += amount
    if folders.total() > limit:
        largest = ", ".join(f"{name} ({amount})" for name, amount in folders.most_common(3))
        raise TaskFailed(
            f"the change has {folders.total()} {unit}, and the limit is {limit}. Most are in "
            f"{largest}. Add generated files to .gitignore, or split the issue",
            retryable=False,
        )
