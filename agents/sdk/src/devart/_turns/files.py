"""Uploading and downloading the files of tasks, for agents and applications."""

from __future__ import annotations

import dataclasses
import hashlib
import mimetypes
import os
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any, cast
from urllib.parse import urlencode

from devart._core import arguments
from devart._core.errors import NotFound
from devart._transport.calls import Call
from devart._transport.pages import read_pages
from devart._transport.transport import BINARY, Patience

Content = bytes | str | os.PathLike[str]
"""Bytes, text to store as UTF-8, or a `Path` to read."""

Uploads = Mapping[str, Content] | Iterable[str | os.PathLike[str]]
"""Contents by name, or paths."""

_MAX_BYTES = 25 * 1024 * 1024
_TRANSFER_SECONDS = 300.0


@dataclasses.dataclass(frozen=True)
class TaskFile:
    """An input or output file of a task, without its content.

    Attributes:
        kind: `input` or `output`.
        content_type: the uploader's claim, or else from the extension. It is not checked.
        size: in bytes.
    """

    id: str
    task_id: str
    kind: str
    name: str
    content_type: str
    size: int

    @classmethod
    def from_json(cls, row: Mapping[str, Any]) -> TaskFile:
        """Parse a response."""
        return cls(**{field.name: row[field.name] for field in dataclasses.fields(cls)})


class Files:
    """The file routes."""

    def __init__(self, call: Call, patience: Patience) -> None:
        self._call = call
        self._patience = Patience(_TRANSFER_SECONDS, patience.retry_seconds)

    def of(self, task_id: str, kind: str) -> list[TaskFile]:
        """Return a task's files of one kind, sorted by name."""
        if kind not in ("input", "output"):
            raise ValueError("kind must be input or output")
        path = f"/api/tasks/{task_id}/files"
        files = read_pages(lambda _: self._call("GET", path, None), TaskFile.from_json, None)
        return sorted((it for it in files if it.kind == kind), key=lambda it: it.name)

    def named(self, task_id: str, kind: str, name: str) -> TaskFile:
        """Find a file by its name."""
        files = {it.name: it for it in self.of(task_id, kind)}
        if arguments.text("file", name) not in files:
            detail = f"task {task_id} has no {kind} file {name!r}. It has: {list(files)}"
            raise NotFound(detail, code="not_found")
        return files[name]

    def download(self, file: TaskFile) -> bytes:
        """Return a file's content."""

        def whole(content: object) -> bytes:
            if not isinstance(content, bytes) or len(content) != file.size:
                raise ValueError(f"the download of {file.name!r} is incomplete")
            return content

        path, headers = f"/api/tasks/{file.task_id}/files/{file.id}", {"Accept": BINARY}
        return cast(bytes, self._call("GET", path, None, self._patience, headers, read=whole))

    def upload(self, path: str, name: str, content: Content, headers: dict[str, str]) -> TaskFile:
        """Send a file. Its type is guessed from its name, unless the headers have one."""
        path = f"{path}?{urlencode({'name': arguments.text('name', name)})}"
        headers = {"Content-Type": guessed_type(name), **headers}
        body, read = _as_bytes(name, content), TaskFile.from_json
        return cast(TaskFile, self._call("POST", path, body, self._patience, headers, read=read))

    def upload_inputs(self, files: Uploads) -> dict[str, str]:
        """Send the files of a new task. Return a digest of each name and content, by id."""
        if isinstance(files, (str, bytes)) or not isinstance(files, Iterable):
            raise TypeError("files must be a list of paths, or a dict of contents by name")
        named = (
            files.items()
            if isinstance(files, Mapping)
            else [(path.name, path) for path in map(Path, files)]
        )
        digests = {}
        for name, content in named:
            data = _as_bytes(name, content)
            file = self.upload("/api/files", name, data, {})
            digests[file.id] = f"{name} {hashlib.sha256(data).hexdigest()}"
        return digests


def guessed_type(name: str) -> str:
    """Return the content type for a file's extension."""
    suffix = Path(name).suffix.lower()
    guess, encoding = mimetypes.guess_type(f"file{suffix}")
    return guess if guess and not encoding else BINARY


def _as_bytes(name: str, content: object) -> bytes:
    if isinstance(content, os.PathLike):
        with open(content, "rb") as file:
            content = file.read(_MAX_BYTES + 1)
    elif isinstance(content, str):
        content = content.encode()
    if not isinstance(content, (bytes, bytearray)):
        kind = type(content).__name__
        raise TypeError(f"file {name!r} must be bytes, a string or a Path, not a {kind}")
    # The API closes the connection on a larger body, which would look like an outage.
    if len(content) > _MAX_BYTES:
        raise ValueError(f"file {name!r} is over the limit of 25 MiB")
    return bytes(content)
