"""The operations on a workspace's files. Their arguments and results are small JSON values."""

from __future__ import annotations

import hashlib
import os
import tempfile
from collections.abc import Sequence
from typing import Any

from devart._workspaces.disk.archive import StillChanging, pack, unpack
from devart._workspaces.disk.repository import branch_file, is_in_git
from devart._workspaces.disk.restore import restore
from devart._workspaces.disk.scanner import Scanner
from devart._workspaces.disk.states import Changes, Refused, identity, is_a, printable

ARCHIVE = "change.tar.gz"
MAX_NAMED = 200
_MAX_LISTED = 1000
_PACK_TRIES = 5
_TIED_TO_HEAD = ("index", "reftable/tables.list")


class Tree:
    """A folder and its last scan. The arguments are those of `Scanner`.

    `save` writes the file `ARCHIVE` in `scratch`, and `apply` reads it.
    """

    def __init__(
        self, root: str, scratch: str, exclude: Sequence[str], skip: Sequence[str] = ()
    ) -> None:
        self._root = root
        self._scratch = scratch
        self._archive = f"{scratch}/{ARCHIVE}"
        self._scanner = Scanner(root, scratch, exclude, skip)
        self._hashes: dict[str, int] = {}
        self._heads: dict[str, str] = {}
        self._sum = 0

    def scan(self) -> dict[str, Any]:
        """Return the `digest` of the files, and short hashes of those that have `changed`."""
        return self._report(self._scanner.scan())

    def save(self, room: int) -> dict[str, Any]:
        """Scan. If anything has changed, pack it into `room` bytes and also list its `files`."""
        dependencies = self._scanner.dependencies
        changes: Changes = {}
        for _ in range(_PACK_TRIES):
            changes = self._scanner.scan(changes)
            differing = dependencies.items() ^ self._scanner.dependencies.items()
            excluded = sorted({printable(path) for path, _ in differing})[:20]
            if not (changes or excluded):
                return self._report(changes)
            notes = {"digest": self._digest(), "excluded": excluded, "heads": self._bases(changes)}
            try:
                pack(self._archive, self._root, self._branches(changes) | changes, notes, room)
            except StillChanging as error:
                path = str(error)
            else:
                return {**self._report(changes), "files": _listed(changes)}
        raise Refused(
            f"{path} keeps changing: stop the process that writes it, or add it to exclude="
        )

    def apply(self, if_same: bool) -> dict[str, Any] | None:
        """Repeat a change, scan, and also return the `excluded` paths that the change touched.

        `redacted` has the git configurations that lack a credential.
        With `if_same`, return None instead unless all files are as the change found them.
        """
        with tempfile.TemporaryDirectory(dir=self._scratch) as blobs:
            changes, manifest = unpack(self._archive, blobs)
            os.unlink(self._archive)
            if if_same and manifest.get("digest") not in (None, self._digest()):
                return None
            self._check_bases(manifest.get("heads", {}))
            redacted = restore(self._root, changes, blobs, self._scanner.states)
        return {**self.scan(), "excluded": manifest.get("excluded", []), "redacted": redacted}

    def summary(self) -> dict[str, str]:
        """Return short hashes of all files or, if they are too many, of the top-level entries."""
        states = self._scanner.states
        files = {it: n for it, n in self._hashes.items() if not is_a("dir", states.get(it))}
        if len(files) <= MAX_NAMED:
            return _short(files)
        sums: dict[str, int] = {}
        for path, number in files.items():
            top = "".join(path.partition("/")[:2])
            sums[top] = sums.get(top, 0) + number
        return _short(sums)

    def _branches(self, changes: Changes) -> Changes:
        """Return the branches that were checked out, which may have moved in a later clone."""
        states = self._scanner.states
        paths = [branch_file(self._root, it) for it in self._scanner.heads if it in changes]
        # Tables of refs have other names in every clone, so a list needs all of its tables.
        lists = [it for it in changes if it.endswith("/reftable/tables.list") and is_in_git(it)]
        if folders := tuple(it.removesuffix("tables.list") for it in lists):
            paths += [it for it in states if it.startswith(folders)]
        return {it: (states[it], states[it]) for it in paths if it in states}

    def _bases(self, changes: Changes) -> dict[str, list[str]]:
        """Return HEAD's commits before and after, where a file that is tied to it has changed."""
        return {
            path: [self._heads.get(path, ""), commit]
            for path, commit in self._scanner.heads.items()
            if any(path.removesuffix("HEAD") + it in changes for it in _TIED_TO_HEAD)
        }

    def _check_bases(self, bases: dict[str, list[str]]) -> None:
        """With the index of another commit, the next commit would revert the difference."""
        for path, commits in bases.items():
            if self._heads.get(path, "") not in commits:
                raise Refused(
                    f"{printable(path)} is at another commit than when it was recorded. Choose the "
                    "commit of a checkout in a step, and make commits in tools or steps"
                )

    def _report(self, changes: Changes) -> dict[str, Any]:
        texts = {it: identity(after) for it, (_, after) in changes.items() if not is_in_git(it)}
        texts |= dict.fromkeys(self._heads, "") | self._scanner.heads
        self._heads = self._scanner.heads
        changed = {}
        for path, text in texts.items():
            old, new = self._hashes.pop(path, 0), 0
            if text:
                digest = hashlib.sha512(os.fsencode(f"{path}\0{text}")).digest()
                new = self._hashes[path] = int.from_bytes(digest, "big")
            if new != old:
                self._sum += new - old
                changed[path] = new
        return {"digest": self._digest(), "changed": _short(changed)}

    def _digest(self) -> str:
        return hashlib.sha256(hex(self._sum).encode()).hexdigest()


def _short(hashes: dict[str, int]) -> dict[str, str]:
    first = sorted(hashes.items())[:MAX_NAMED]
    return {printable(path): f"{number:x}"[-12:] if number else "" for path, number in first}


def _listed(changes: Changes) -> list[dict[str, Any]]:
    files = []
    for path, states in sorted(changes.items()):
        before, after = (None if is_a("dir", it) else it for it in states)
        if (before or after) and not is_in_git(path):
            status = "modified" if before and after else "added" if after else "deleted"
            files.append(
                {"path": printable(path), "status": status, "size": (after or {}).get("size", 0)}
            )
    return files[:_MAX_LISTED]
