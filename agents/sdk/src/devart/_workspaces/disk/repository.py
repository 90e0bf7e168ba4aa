"""What a scan needs to know about a git repository."""

from __future__ import annotations

import bisect
import os
import re
import subprocess

_OBJECT = re.compile(r"(^|/)\.git/(modules/.+/)?objects/")


def is_in_git(path: str) -> bool:
    """Return whether a path is `.git` or inside it."""
    return "/.git/" in f"/{path}/"


def is_object(path: str) -> bool:
    """Return whether a path is in git's object store."""
    return _OBJECT.search(path) is not None


def branch_file(root: str, head: str) -> str:
    """Return the path of the branch that the file `head` names, which may not exist."""
    return head.removesuffix("HEAD") + _text(f"{root}/{head}").removeprefix("ref: ")


class Repository:
    """A folder that has a `.git`."""

    def __init__(self, folder: str) -> None:
        self._folder = folder
        self._version: object = None
        self._tracked: list[bytes] | None = None

    def head(self) -> str:
        """Return the commit of HEAD, or "" if there is none."""
        own = self._git_folder()
        head = _text(f"{own}/HEAD")
        if not head.startswith("ref: "):
            return head
        ref, common = head[5:], os.path.join(own, _text(f"{own}/commondir"))
        if commit := _text(f"{common}/{ref}"):
            return commit
        if packed := re.search(rf"(?m)^(\w+) {re.escape(ref)}$", _text(f"{common}/packed-refs")):
            return packed[1]
        return (self._git("rev-parse", "--verify", "HEAD") or b"").decode().strip()

    def tracks(self, path: str) -> bool:
        """Return whether git tracks this file, or a file in this folder."""
        index, name = f"{self._git_folder()}/index", path[len(self._folder) :]
        if not os.path.isfile(index):
            return False
        found = os.stat(index)
        if (version := (found.st_ino, found.st_ctime_ns, found.st_size)) != self._version:
            listed = self._git("ls-files", "-z")
            self._version = version
            self._tracked = (
                None if listed is None else sorted(it + b"/" for it in listed.split(b"\0"))
            )
        if self._tracked is None:  # Without git, keep whatever the index mentions.
            content = _text(index)
            return f"{name}/" in content or f"{name}\0" in content
        prefix = os.fsencode(f"{name}/")
        at = bisect.bisect_left(self._tracked, prefix)
        return at < len(self._tracked) and self._tracked[at].startswith(prefix)

    def _git_folder(self) -> str:
        elsewhere = _text(f"{self._folder}.git").removeprefix("gitdir: ")
        return os.path.join(self._folder, elsewhere or ".git")

    def _git(self, *arguments: str) -> bytes | None:
        # A tool can write .git/config, where core.fsmonitor and remotes name programs to run.
        command = ["git", "--git-dir=.git", "-c", "core.fsmonitor=", *arguments]
        environment = {"PATH": os.environ.get("PATH", os.defpath), "GIT_ALLOW_PROTOCOL": ""}
        try:
            return subprocess.run(
                command,
                cwd=self._folder,
                env=environment,
                capture_output=True,
                check=True,
                timeout=60,
            ).stdout
        except (OSError, subprocess.SubprocessError):
            return None


def _text(path: str) -> str:
    if not os.path.isfile(path):
        return ""
    with open(path, "rb") as file:
        return os.fsdecode(file.read()).strip()
