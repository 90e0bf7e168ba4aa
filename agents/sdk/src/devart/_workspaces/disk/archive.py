"""The stored form of a change: a gzipped tar file with a manifest and the new contents."""

from __future__ import annotations

import gzip
import hashlib
import io
import json
import os
import re
import shutil
import tarfile
from collections import Counter
from collections.abc import Callable
from typing import IO, Any

from devart._workspaces.disk.states import (
    Changes,
    Refused,
    open_content,
    printable,
    read_name,
    read_state,
    write_name,
)


class StillChanging(Exception):
    """A file is no longer as the scan found it."""


def pack(archive: str, root: str, changes: Changes, notes: dict[str, Any], room: int) -> None:
    """Write an archive of at most `room` bytes. `notes` are added to its manifest."""
    oldest_first = sorted(changes.items(), key=lambda it: (_modified(f"{root}/{it[0]}"), it[0]))
    entries = [
        {**write_name("path", path), "before": before, "after": after}
        for path, (before, after) in oldest_first
    ]
    manifest = json.dumps({"version": 1, **notes, "entries": entries}).encode()
    blobs = {
        it["sha256"]: (path, it["size"]) for path, (_, it) in changes.items() if it and "size" in it
    }

    def check_size() -> None:
        if file.tell() > room:
            raise Refused(_too_large(changes, room))

    with open(archive, "wb") as file:
        with (
            gzip.GzipFile("", "wb", 4, file, mtime=0) as zipped,
            tarfile.open(fileobj=zipped, mode="w", format=tarfile.USTAR_FORMAT) as tar,
        ):
            tar.addfile(_member("manifest.json", len(manifest)), io.BytesIO(manifest))
            for digest, (path, size) in blobs.items():
                if size >= 8 << 30:  # The limit of the format.
                    raise Refused(_too_large(changes, room))
                if (
                    _add(tar, _member(f"blobs/{digest}", size), f"{root}/{path}", check_size)
                    != digest
                ):
                    raise StillChanging(printable(path))
        check_size()


def unpack(archive: str, blobs: str) -> tuple[Changes, dict[str, Any]]:
    """Extract the contents into the folder `blobs`. Return the changes and the manifest."""
    manifest: dict[str, Any] = {}
    sound = set()
    with tarfile.open(archive, "r:gz") as tar:
        for member in tar:
            content = tar.extractfile(member) if member.isfile() else None
            if content and member.name == "manifest.json":
                manifest = json.load(content)
            elif content and (name := re.fullmatch("blobs/([0-9a-f]{64})", member.name)):
                with open(f"{blobs}/{name[1]}", "wb") as file:
                    shutil.copyfileobj(content, file)
                if (read_state(file.name) or {})["sha256"] == name[1]:
                    sound.add(name[1])
    if manifest.get("version") != 1:
        raise Refused("a saved change has an unknown format: upgrade the SDK")
    changes = {read_name("path", it): (it["before"], it["after"]) for it in manifest["entries"]}
    for path, (_, after) in changes.items():
        if {"", ".", ".."} & set(path.split("/")):
            raise Refused(f"a saved change has the path {path!r}, which is outside the workspace")
        if after and after["type"] == "file" and after["sha256"] not in sound:
            raise Refused(f"the saved content of {printable(path)} is damaged")
    return changes, manifest


def _modified(path: str) -> int:
    try:
        return os.lstat(path).st_mtime_ns
    except OSError:
        return 0


def _member(name: str, size: int) -> tarfile.TarInfo:
    member = tarfile.TarInfo(name)
    member.size = size
    return member


def _add(
    tar: tarfile.TarFile, member: tarfile.TarInfo, path: str, check: Callable[[], None]
) -> str:
    """Add a file, and return the digest of what was read."""
    try:
        with open_content(path) as file:
            reader = _Reader(file, check)
            tar.addfile(member, reader)
    except (FileNotFoundError, EOFError):
        return ""
    return reader.digest.hexdigest()


class _Reader:
    def __init__(self, file: IO[bytes], check: Callable[[], None]) -> None:
        self.digest = hashlib.sha256()
        self._file = file
        self._check = check

    def read(self, size: int = -1) -> bytes:
        self._check()
        if len(chunk := self._file.read(size)) < size:
            raise EOFError
        self.digest.update(chunk)
        return chunk


def _too_large(changes: Changes, room: int) -> str:
    sizes: Counter[str] = Counter()
    for path, (_, after) in changes.items():
        sizes["/".join(path.split("/")[:-1][:2]) or path] += (after or {}).get("size", 0)
    largest = ", ".join(f"{printable(it)} ({n / 2**20:.1f} MiB)" for it, n in sizes.most_common(3))
    return (
        f"the changed files exceed the {room / 2**20:.1f} MiB that the task can still store. The "
        f"largest are in {largest}. Add them to exclude=, or create them outside of tools and steps"
    )
