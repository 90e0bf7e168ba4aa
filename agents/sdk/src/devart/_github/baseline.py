"""The files of a checkout that are not the agent's work."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path

from devart._github.git import Git

_GENERATED = ("node_modules", ".venv", "__pycache__", ".pytest_cache")
_LOCK_FILE = re.compile(
    rb"(^|/)(package-lock\.json|npm-shrinkwrap\.json|pnpm-lock\.yaml|bun\.lockb?|go(\.work)?\.sum"
    rb"|packages\.lock\.json|gradle\.lockfile|Package\.resolved"
    rb"|(yarn|deno|uv|poetry|pdm|pixi|Pipfile|Cargo|Gemfile|composer|mix|pubspec|flake)\.lock)$"
)


@dataclass
class Baseline:
    """It stays in memory, where tools cannot change it.

    Attributes:
        ignored: git's patterns for dependencies, caches and the new files of the setup.
        changes: the setup's other changes, as `staged_changes` lists them.
    """

    ignored: bytes = b""
    changes: dict[bytes, bytes] = field(default_factory=dict)

    def ignore_generated(self, git: Git) -> None:
        """Ignore the folders of dependencies and caches, unless the repository tracks them."""
        names = [it for it in _GENERATED if not git("ls-files", f":(glob)**/{it}/**")]
        self._ignore(git, "".join(f"{it}/\n" for it in names).encode())

    def ignore_new_files(self, git: Git, carried: set[bytes]) -> None:
        """Ignore each untracked file, except lock files and those of an earlier turn."""
        self._ignore(git, environments(git))
        new = git("ls-files", "--others", "--exclude-standard", "-z").split(b"\0")[:-1]
        paths = [it for it in new if it not in carried and not _LOCK_FILE.search(it)]
        self._ignore(git, _patterns(paths))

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


def environments(git: Git) -> bytes:
    """Return patterns for the virtual environments that the index does not have."""
    files = git("ls-files", "--others", "-z", "*/pyvenv.cfg").split(b"\0")
    return _patterns(it.removesuffix(b"pyvenv.cfg") for it in files if it.endswith(b"/pyvenv.cfg"))


def staged_changes(git: Git, parent: str) -> dict[bytes, bytes]:
    """Return the old and new modes and blobs of each path that the index changes."""
    fields = git("diff-index", "--cached", "-z", parent, "--").split(b"\0")[:-1]
    return dict(zip(fields[1::2], fields[::2], strict=True))


def _patterns(paths: Iterable[bytes]) -> bytes:
    escaped = (re.sub(rb"[\[*?\\ ]", rb"\\\g<0>", it) for it in paths)
    return b"".join(b"/%s\n" % re.sub(rb"[\r\n]", b"?", it) for it in escaped)
