"""A sandbox for the length of a block: made before it, gone after it."""

from __future__ import annotations

import io
import math
import os
import tarfile
import time
import uuid
from collections.abc import Callable, Coroutine, Iterable, Mapping
from contextlib import ExitStack
from dataclasses import dataclass
from datetime import datetime
from functools import partial
from pathlib import Path, PurePosixPath
from typing import Any, cast
from urllib.parse import urlencode

from devart._core import arguments
from devart._core.errors import Conflict, DevartError, Unavailable
from devart._core.logs import get_logger
from devart._core.models import parse_time
from devart._core.threads import InThread
from devart._transport.calls import Call
from devart._transport.transport import Patience
from devart._workspaces.guard import Guard

_log = get_logger("devart.sandbox")

_MAX_COMMAND_SECONDS = 3600
# The API holds the question open for so long.
_LONGEST_WAIT_SECONDS = 30
# For whatever is around a command or a file.
_ANSWER_SECONDS = 30.0
_ARCHIVE_SECONDS = 600.0
# It ends by itself, too.
_LEAVING_PATIENCE = Patience(answer_seconds=5.0, retry_seconds=10.0)
_BEGINNING = frozenset({"REQUESTED", "PROVISIONING"})


@dataclass(frozen=True)
class CommandResult:
    """The result of a command in a sandbox.

    Attributes:
        exit_code: 0 on success, 128 or more after a signal, None after a timeout.
        stdout: its output, with invalid UTF-8 replaced.
        stderr: its error output, likewise.
        truncated: whether either was cut at 1 MiB.
    """

    exit_code: int | None
    stdout: str = ""
    stderr: str = ""
    truncated: bool = False

    @property
    def ok(self) -> bool:
        """Whether the exit code is 0."""
        return self.exit_code == 0

    @classmethod
    def from_json(cls, answer: Mapping[str, Any]) -> CommandResult:
        """Read an outcome."""
        return cls(
            exit_code=answer["exit_code"],
            stdout=answer["stdout"],
            stderr=answer["stderr"],
            truncated=bool(answer["is_truncated"]),
        )


class Sandbox:
    """An isolated environment for untrusted code. Created by `Client.sandbox`.

    ::

        with sdk.sandbox() as box:
            box.write("/work/test_it.py", code)
            result = box.run(["python3", "/work/test_it.py"], timeout=60)
            if not result.ok:
                raise TaskFailed(result.stderr)

    - Entering starts the sandbox. Leaving deletes it and its files.
    - It also ends when it expires, its task's lease is lost or its agent is deactivated. Calls then
      raise `Conflict` or `NotFound`.
    - A stop, a pause or an exhausted budget suspends it: calls raise `Conflict`, and its files
      stay.

    In a coroutine, use `async with` and the `_async` methods.

    Attributes:
        id: its UUID; None before the block.
        runner: `kubernetes`, or `local`, which isolates less.
        expires_at: when it expires.
    """

    def __init__(
        self,
        call: Call,
        request: Callable[[], str],
        start_seconds: float,
        in_thread: InThread,
    ) -> None:
        self.id: str | None = None
        self.runner: str | None = None
        self.expires_at: datetime | None = None
        self._call = call
        self._request = request
        self._start_seconds = start_seconds
        self._in_thread = in_thread
        self._attach: Callable[[Sandbox, ExitStack], None] = lambda *_: None
        self._at_end = ExitStack()
        self._guard: Guard | None = None

    def __enter__(self) -> Sandbox:
        if self.id is not None:
            raise RuntimeError("a Sandbox can be entered only once: call sandbox() again")
        self.id = self._request()
        try:
            self._wait_until_it_runs()
            self._attach(self, self._at_end)
        except BaseException:
            self._end()
            raise
        return self

    def __exit__(self, kind: object, error: BaseException | None, trace: object) -> None:
        self._end()

    async def __aenter__(self) -> Sandbox:
        # Cancelled, the thread goes on, and what it makes would be nobody's.
        return await self._in_thread(self.__enter__, Sandbox._end)

    async def __aexit__(self, kind: object, error: BaseException | None, trace: object) -> None:
        await self._in_thread(self._end)

    def run(
        self, command: Iterable[str], *, stdin: str | None = None, timeout: float = 60.0
    ) -> CommandResult:
        """Run a command and return its result, also if it fails. It is never retried.

        Args:
            command: the program and its arguments. For a shell, pass `["sh", "-c", "..."]`.
            stdin: its input. For binary data, `write` a file.
            timeout: seconds until it is killed, up to 3,600.

        Raises:
            Conflict: the sandbox is not running.
            NotFound: the sandbox no longer exists.
            Unavailable: the response was lost; the command may or may not have run.
        """
        seconds = arguments.seconds("timeout", timeout, most=_MAX_COMMAND_SECONDS)
        parts, stdin = _command(command), None if stdin is None else arguments.text("stdin", stdin)
        if self._guard:
            self._guard.check()
            self._guard.before_change()
        return self._run(parts, stdin, seconds)

    def _run(
        self, command: list[str], stdin: str | None = None, seconds: float = 60.0
    ) -> CommandResult:
        body = {"command": command, "stdin": stdin, "timeout_seconds": max(1, math.ceil(seconds))}
        patience = Patience(answer_seconds=seconds + _ANSWER_SECONDS)
        try:
            path, read = self._path("exec"), CommandResult.from_json
            answer = self._call("POST", path, body, patience, _key(), read=read)
        except Conflict as refusal:
            if refusal.code != "duplicate":
                raise
            raise Unavailable(
                "the command's response was lost; it may or may not have run", code="no_answer"
            ) from refusal
        return cast(CommandResult, answer)

    def read(self, path: str | PurePosixPath) -> bytes:
        """Return the contents of a file, given its absolute path.

        Raises:
            Conflict: the sandbox is not running.
            NotFound: the file or the sandbox does not exist.
            IsADirectoryError: it is a folder; use `archive`.
            DevartError: it is larger than 256 MiB (`too_large`).
            tarfile.TarError: the sandbox sent an invalid archive.
        """
        packed = self.archive(path)
        # Whoever packed it is not trusted: nothing in it may unpack to more than was sent.
        with tarfile.open(fileobj=io.BytesIO(packed), mode="r:") as archive:
            first = archive.next()
            if first is not None and first.size > len(packed):
                raise tarfile.ReadError(f"{path} was truncated in transfer")
            content = None if first is None else archive.extractfile(first)
            if content is None:
                raise IsADirectoryError(f"{path} is not a regular file: use archive()")
            return content.read()

    def archive(self, path: str | PurePosixPath) -> bytes:
        """Return a file or folder as an uncompressed tar archive. Raises as `read` does.

        The archive is untrusted input: extract it with `mode="r:"` and `filter="data"`.
        """
        if self._guard:
            self._guard.check(_absolute(path))
        patience = Patience(answer_seconds=_ARCHIVE_SECONDS)
        found = self._call("GET", self._files(_absolute(path)), None, patience, read=_bytes)
        return cast(bytes, found)

    def write(self, path: str | PurePosixPath, content: str | bytes | Path) -> None:
        """Write a file, creating its parent folders.

        Args:
            path: its absolute path.
            content: text, bytes, or the `Path` of a local file or folder to copy.

        Raises:
            Conflict, NotFound: as for `run`.
            OSError: the local path cannot be read.
        """
        target = _absolute(path)
        if not target.name:
            raise ValueError("path must include a file name")
        folder, entries = target.parent, {target.name: content}
        if not folder.name and isinstance(content, Path) and content.is_dir():
            # In a pod, /work and /tmp belong to root, so tar cannot set their times.
            folder, entries = target, {it.name: it for it in sorted(content.iterdir())}
        packed = _packed(entries)
        if self._guard:
            self._guard.before_change()
        self._transfer("PUT", folder, packed)
        if self._guard:
            self._guard.note_written(partial(_is_written, target, content))

    def _transfer(self, method: str, path: PurePosixPath, body: object) -> None:
        self._call(method, self._files(path), body, Patience(answer_seconds=_ARCHIVE_SECONDS))

    def extend(self, seconds: float) -> datetime | None:
        """Extend the sandbox's lifetime by `seconds` and return its new expiry.

        Raises:
            Conflict, NotFound: as for `run`.
            InvalidArgument: the lifetime is above the configured maximum.
        """
        body = {"seconds": math.ceil(arguments.seconds("seconds", seconds, least=1.0))}
        self._note(self._call("POST", self._path("extend"), body, headers=_key(), read=_state))
        return self.expires_at

    def run_async(
        self, command: Iterable[str], *, stdin: str | None = None, timeout: float = 60.0
    ) -> Coroutine[Any, Any, CommandResult]:
        """Async `run`."""
        return self._in_thread(partial(self.run, command, stdin=stdin, timeout=timeout))

    def read_async(self, path: str | PurePosixPath) -> Coroutine[Any, Any, bytes]:
        """Async `read`."""
        return self._in_thread(partial(self.read, path))

    def write_async(
        self, path: str | PurePosixPath, content: str | bytes | Path
    ) -> Coroutine[Any, Any, None]:
        """Async `write`."""
        return self._in_thread(partial(self.write, path, content))

    def extend_async(self, seconds: float) -> Coroutine[Any, Any, datetime | None]:
        """Async `extend`."""
        return self._in_thread(partial(self.extend, seconds))

    def _wait_until_it_runs(self) -> None:
        give_up_at = time.monotonic() + self._start_seconds
        while True:
            left = max(0, min(_LONGEST_WAIT_SECONDS, math.ceil(give_up_at - time.monotonic())))
            patience = Patience(answer_seconds=left + _ANSWER_SECONDS)
            path = f"{self._path()}?wait_seconds={left}"
            status, why = self._note(self._call("GET", path, None, patience, read=_state))
            if status == "RUNNING":
                return
            if status not in _BEGINNING:
                ended = f"the sandbox is {status}"
                raise Conflict(f"{ended}: {why}" if why else ended, code="wrong_state")
            if left == 0:
                why = why or "no reason was reported"
                raise Unavailable(
                    f"the sandbox did not start within {self._start_seconds:g} seconds: {why}",
                    code="not_running",
                )

    def _note(self, row: Any) -> tuple[str, str | None]:
        """Note what may change, and return its status and why it is so."""
        until = row["expires_at"]
        self.runner = row["runner"]
        self.expires_at = None if until is None else parse_time(until)
        return row["status"], row["phase_reason"] or row["reason"]

    def _end(self) -> None:
        self._at_end.close()
        try:
            self._call("DELETE", self._path(), {}, _LEAVING_PATIENCE)
        except (DevartError, RuntimeError) as error:
            said = (self.id, self.expires_at, error)
            _log.warning("could not stop sandbox %s, it expires at %s: %s", *said)

    def _files(self, path: PurePosixPath) -> str:
        return f"{self._path('files')}?{urlencode({'path': str(path)})}"

    def _path(self, action: str = "") -> str:
        if self.id is None:
            raise RuntimeError("the sandbox is not running: call this inside the `with` block")
        return f"/api/sandboxes/{self.id}{action and '/'}{action}"


def _command(command: Iterable[str]) -> list[str]:
    """Return a program and its arguments. One text alone is refused: nobody splits it."""
    if isinstance(command, (str, bytes)) or not isinstance(command, Iterable):
        raise TypeError("command must be a list of strings, such as ['sh', '-c', 'ls | wc']")
    parts = [arguments.text("command", os.fspath(part)) for part in command]
    if not parts or not parts[0]:
        raise ValueError("command must not be empty")
    return parts


def _absolute(path: str | PurePosixPath) -> PurePosixPath:
    found = PurePosixPath(arguments.text("path", os.fspath(path)))
    if not found.is_absolute():
        raise ValueError("path must be absolute, such as /work/test.py")
    return found


def _is_written(target: PurePosixPath, content: object, path: PurePosixPath) -> bool:
    """Return whether writing `content` to `target` replaces the file at `path`."""
    if isinstance(content, Path) and path.is_relative_to(target):
        return os.path.lexists(content / path.relative_to(target))
    return path == target


def _packed(entries: Mapping[str, object]) -> bytes:
    """Return an archive with these files and folders."""
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as archive:
        for name, content in entries.items():
            if isinstance(content, Path):
                archive.add(content, arcname=name)
            elif isinstance(content, (str, bytes)):
                data = content.encode() if isinstance(content, str) else content
                file = tarfile.TarInfo(name)
                file.size, file.mtime = len(data), int(time.time())
                archive.addfile(file, io.BytesIO(data))
            else:
                raise TypeError(
                    f"content must be a str, bytes or a Path, not a {type(content).__name__}"
                )
    return packed.getvalue()


def _key() -> dict[str, str]:
    return {"Idempotency-Key": str(uuid.uuid4())}


def _state(answer: Mapping[str, Any]) -> Mapping[str, Any]:
    names = ("status", "runner", "expires_at", "phase_reason", "reason")
    return {name: answer[name] for name in names}


def _bytes(answer: object) -> bytes:
    if not isinstance(answer, bytes):
        raise TypeError("the response is not an archive")
    return answer
