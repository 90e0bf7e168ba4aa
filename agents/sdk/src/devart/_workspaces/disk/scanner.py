"""Finding what changed in a folder. Only files whose metadata has changed are read."""

from __future__ import annotations

import contextlib
import fnmatch
import operator
import os
import re
from collections.abc import Sequence
from dataclasses import dataclass, field

from devart._workspaces.disk.repository import Repository, is_in_git
from devart._workspaces.disk.states import Changes, State, is_a, read_state

_CACHES = ("__pycache__", ".pytest_cache", ".mypy_cache", ".ruff_cache", ".cache", ".npm")

DEFAULT_EXCLUDE: tuple[str, ...] = ("node_modules", ".venv", "target", "*.egg-info", *_CACHES)
"""The names of the dependencies and caches that a workspace leaves out."""

# Only one of these beside it makes a folder named `target` the output of a build.
_BUILD_FILES = ("Cargo.toml", "pom.xml", "build.sbt", "project.clj", "target/CACHEDIR.TAG")

# An installation shows near the top of its folder, and reading all of it would slow every call.
_SAMPLED_ENTRIES = 500
_COARSEST_TICK_NS = 2_000_000_000

_Stamp = tuple[int, ...]
_stamp = operator.attrgetter("st_ctime_ns", "st_mtime_ns", "st_size", "st_ino")


@dataclass
class _Listing:
    """One folder at the last scan. A stamp of None must not be trusted."""

    stamp: _Stamp | None = None
    included: list[str] = field(default_factory=list)
    excluded: list[str] = field(default_factory=list)
    repository: Repository | None = None
    names: list[str] = field(default_factory=list)
    stamps: list[_Stamp | None] = field(default_factory=list)
    folders: dict[str, _Listing] = field(default_factory=dict)


class Scanner:
    """Compares a folder with its last scan.

    Args:
        root: the folder.
        scratch: a folder that is touched to read the file system's clock.
        exclude: patterns for the names that are left out, unless git tracks them.
        skip: paths that are always left out.

    Attributes:
        states: the files, links and folders, by relative path.
        heads: the commit of each repository, by the path of its HEAD.
        dependencies: a fingerprint of each excluded folder that is not a cache.
    """

    def __init__(
        self, root: str, scratch: str, exclude: Sequence[str], skip: Sequence[str]
    ) -> None:
        self.states: dict[str, State] = {}
        self.heads: dict[str, str] = {}
        self.dependencies: dict[str, int] = {}
        self._root = root
        self._scratch = scratch
        self._exclude = re.compile("|".join(map(fnmatch.translate, exclude)) or "(?!)")
        self._own_patterns = [it for it in exclude if it not in DEFAULT_EXCLUDE]
        self._skip = skip
        self._top = _Listing()
        self._changes: Changes = {}
        self._began_ns = 0

    def scan(self, earlier: Changes | None = None) -> Changes:
        """Return the changes since the last scan, merged with `earlier` ones."""
        os.utime(self._scratch)
        clock = os.stat(self._scratch)
        is_same_clock = clock.st_dev == os.stat(self._root).st_dev
        self._began_ns = clock.st_ctime_ns - (0 if is_same_clock else _COARSEST_TICK_NS)
        self._changes, self.heads, self.dependencies = dict(earlier or {}), {}, {}
        self._visit("", self._top, None, in_excluded=False)
        changes, self._changes = self._changes, {}
        return {path: pair for path, pair in changes.items() if pair[0] != pair[1]}

    def _visit(
        self, prefix: str, listing: _Listing, repository: Repository | None, *, in_excluded: bool
    ) -> None:
        try:
            path = f"{self._root}/{prefix}"[:-1]
            folder = os.open(path, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
        except (FileNotFoundError, NotADirectoryError):
            self._compare(prefix, listing, [], [])
            return
        try:
            if (stamp := (*_stamp(os.fstat(folder)), in_excluded)) != listing.stamp:
                listing.stamp = self._trusted(stamp)
                self._list(prefix, listing, os.listdir(folder), in_excluded=in_excluded)
            if listing.repository is not None:
                repository = listing.repository
                self.heads[f"{prefix}.git/HEAD"] = repository.head()
            tracked = [
                it for it in listing.excluded if repository and repository.tracks(f"{path}/{it}")
            ]
            names = listing.included + tracked
            stamps = _stamps(folder, names)
        finally:
            os.close(folder)
        if stamps != listing.stamps or names != listing.names:
            self._compare(prefix, listing, names, stamps)
        for name in listing.excluded:
            if name not in _CACHES and name not in tracked:
                self.dependencies[prefix + name] = _fingerprint(f"{path}/{name}")
        for name, inner in listing.folders.items():
            self._visit(f"{prefix}{name}/", inner, repository, in_excluded=name in tracked)

    def _list(self, prefix: str, listing: _Listing, names: list[str], *, in_excluded: bool) -> None:
        if is_in_git(prefix):
            listing.included = [it for it in names if not it.endswith(".lock")]
            return
        listing.included, listing.excluded = [], []
        for name in names:
            if prefix + name not in self._skip:
                is_excluded = in_excluded or self._excludes(prefix, name)
                (listing.excluded if is_excluded else listing.included).append(name)
        repository = listing.repository or Repository(f"{self._root}/{prefix}")
        listing.repository = repository if ".git" in names else None

    def _excludes(self, prefix: str, name: str) -> bool:
        if not self._exclude.match(name):
            return False
        if name == "target" and not any(fnmatch.fnmatch(name, it) for it in self._own_patterns):
            folder = f"{self._root}/{prefix}"
            if not any(os.path.lexists(folder + it) for it in _BUILD_FILES):
                return False
        # The default names are those of folders. A file called `target` is ordinary work.
        return name not in DEFAULT_EXCLUDE or not os.path.isfile(f"{self._root}/{prefix}{name}")

    def _compare(
        self, prefix: str, listing: _Listing, names: list[str], stamps: list[_Stamp | None]
    ) -> None:
        known = dict(zip(listing.names, listing.stamps, strict=True))
        for name, stamp in zip(names, stamps, strict=True):
            if known.pop(name, None) != stamp or stamp is None:
                self._note(prefix, listing, name, read_state(f"{self._root}/{prefix}{name}"))
        for name in known:
            self._note(prefix, listing, name, None)
        listing.names, listing.stamps = names, [self._trusted(it) for it in stamps]

    def _note(self, prefix: str, listing: _Listing, name: str, state: State | None) -> None:
        path = prefix + name
        before = self.states.pop(path, None)
        self._changes[path] = self._changes.get(path, (before,))[0], state
        if state is not None:
            self.states[path] = state
        if is_a("dir", state):
            listing.folders.setdefault(name, _Listing())
        elif name in listing.folders:
            self._compare(f"{path}/", listing.folders.pop(name), [], [])

    def _trusted(self, stamp: _Stamp | None) -> _Stamp | None:
        """Drop a stamp of the clock's current tick, in which a further edit would not change it."""
        return stamp if stamp is not None and stamp[0] < self._began_ns else None


def _stamps(folder: int, names: list[str]) -> list[_Stamp | None]:
    try:
        return [_stamp(os.lstat(name, dir_fd=folder)) for name in names]
    except FileNotFoundError:
        return [None] * len(names)


def _fingerprint(root: str) -> int:
    paths, stamps = [root], []
    for path in paths:
        with contextlib.suppress(OSError):
            stamps.append(_stamp(os.lstat(path)))
            if (room := _SAMPLED_ENTRIES - len(paths)) and not os.path.islink(path):
                names = sorted(it for it in os.listdir(path) if it not in _CACHES)
                paths.extend(f"{path}/{it}" for it in names[:room])
    return hash(tuple(stamps))
