"""Sandboxes without a server: what their commands come to is said by a test."""

from __future__ import annotations

import io
import re
import tarfile
import uuid
from collections.abc import Callable, Mapping
from pathlib import PurePosixPath
from typing import Any
from urllib.parse import parse_qs, urlsplit

from devart._core.errors import error_from_problem
from devart._sandbox.sandbox import CommandResult

Commands = Callable[[list[str]], str | CommandResult]
"""What a command comes to: what it writes, or all of it."""

_PATH = re.compile(r"/api/sandboxes/[^/]+(?:/(exec|files|extend))?")


class RehearsedSandboxes:
    """Answers in the place of devart."""

    def __init__(self, commands: Commands, files: dict[str, bytes]) -> None:
        self._commands = commands
        self._files = files

    def answer(self, path: str, body: Mapping[str, Any]) -> Any:
        """Answer a request.

        Raises:
            NotFound: a rehearsal has nothing there.
        """
        url = urlsplit(path)
        if url.path == "/api/me":
            return {"id": str(uuid.uuid4())}
        if re.fullmatch(r"/api/agents/[^/]+/request-sandbox", url.path):
            return _running()
        if (found := _PATH.fullmatch(url.path)) is None:
            raise error_from_problem(404, {"detail": f"Rehearsal does not support {path}"})
        if found[1] == "exec":
            return self._run(body["command"])
        if found[1] != "files":
            return _running()
        [file] = parse_qs(url.query)["path"]
        return self._write(file, body["archive"]) if "archive" in body else self._read(file)

    def _run(self, command: list[str]) -> Any:
        said = self._commands(command)
        result = said if isinstance(said, CommandResult) else CommandResult(0, said)
        return {
            "exit_code": result.exit_code,
            "stdout": result.stdout,
            "stderr": result.stderr,
            "is_truncated": result.truncated,
        }

    def _write(self, folder: str, archive: bytes) -> None:
        with tarfile.open(fileobj=io.BytesIO(archive)) as packed:
            for entry in packed:
                if (content := packed.extractfile(entry)) is not None:
                    self._files[str(PurePosixPath(folder, entry.name))] = content.read()

    def _read(self, path: str) -> bytes:
        """Return the file at a path, or those below it."""
        packed = io.BytesIO()
        with tarfile.open(fileobj=packed, mode="w") as archive:
            for name, content in self._files.items():
                if path in {name, *map(str, PurePosixPath(name).parents)}:
                    entry = tarfile.TarInfo(str(PurePosixPath(name).relative_to(_above(path))))
                    entry.size = len(content)
                    archive.addfile(entry, io.BytesIO(content))
            if not archive.getmembers():
                raise error_from_problem(404, {"detail": f"{path} does not exist"})
        return packed.getvalue()


def _above(path: str) -> PurePosixPath:
    return PurePosixPath(path).parent


def _running() -> dict[str, Any]:
    return {
        "id": str(uuid.uuid4()),
        "status": "RUNNING",
        "runner": "rehearsal",
        "expires_at": None,
        "phase_reason": None,
        "reason": None,
    }
