"""A sandbox for the length of a block: made before it, gone after it."""

from __future__ import annotations

import io
import math
import os
import tarfile
import time
import uuid
from collections.abc import Callable, Coroutine, Iterable, Mapping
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
    """What came of a command.

    Attributes:
        exit_code: 0 when it went well; 128 and more when a signal ended it; None when its time was
            up.
        stdout: what it wrote, as text; other bytes than UTF-8 are replaced.
        stderr: the same of its errors.
        truncated: whether it wrote more than is here, 1 MiB of each.
    """

    exit_code: int | None
    stdout: str = ""
    stderr: str = ""
    truncated: bool = False

    @property
    def ok(self) -> bool:
        """Whether it went well."""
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
    """A place of its own for programs that are not trusted. Made by `Client.sandbox`.

    ::

        with sdk.sandbox() as box:
            box.write("/work/test_it.py", code)
            result = box.run(["python3", "/work/test_it.py"], timeout=60)
            if not result.ok:
                raise TaskFailed(result.stderr)

    - Entering asks for it and waits until it runs. Leaving ends it, and nothing in it is kept.
    - It ends as well when its time is up, when the lease of its task is lost, and when its agent is
      taken out of service: then its calls raise `Conflict` or `NotFound`.
    - When people stop or pause the work, or its budget is spent, it is suspended: calls raise
      `Conflict`, its files are kept, and it goes on with the work or the money.

    In a coroutine use `async with`, and `await box.run_async(...)`, `read_async`, `write_async`
    and `extend_async`, which do not block the event loop.

    Attributes:
        id: its UUID; None before the block.
        runner: what makes it run: `kubernetes`; or `local`, which isolates less.
        expires_at: when it ends by itself.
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

    def __enter__(self) -> Sandbox:
        if self.id is not None:
            raise RuntimeError("a sandbox is one block: make another")
        self.id = self._request()
        try:
            self._wait_until_it_runs()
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
        """Run a command, and return what came of it, also when it failed.

        It is begun once at most: should the answer be lost, this raises `Unavailable`, and whether
        the command ran is not known.

        Args:
            command: the program and its arguments. No shell reads them: for one, give
                `["sh", "-c", "..."]`.
            stdin: what it reads; for bytes that are no text, `write` a file.
            timeout: for how many seconds it may run, up to 3,600. Then it is ended.

        Raises:
            Conflict: the sandbox does not run (any more).
            NotFound: it is gone.
            TypeError, ValueError: `command` is no such list, or another argument is none.
            Unavailable: the answer was lost.
        """
        seconds = arguments.seconds("timeout", timeout, most=_MAX_COMMAND_SECONDS)
        body = {
            "command": _command(command),
            "stdin": None if stdin is None else arguments.text("stdin", stdin),
            "timeout_seconds": max(1, math.ceil(seconds)),
        }
        patience = Patience(answer_seconds=seconds + _ANSWER_SECONDS)
        try:
            path, read = self._path("exec"), CommandResult.from_json
            answer = self._call("POST", path, body, patience, _key(), read=read)
        except Conflict as refusal:
            if refusal.code != "duplicate":
                raise
            raise Unavailable(
                "the answer of a command was lost: whether it ran is not known", code="no_answer"
            ) from refusal
        return cast(CommandResult, answer)

    def read(self, path: str | PurePosixPath) -> bytes:
        """Return what is in a file.

        Raises:
            Conflict: as for `run`.
            NotFound: there is no such file, or the sandbox is gone.
            IsADirectoryError: it is a folder: read its `archive`.
            DevartError: `too_large`, more than 256 MiB.
            tarfile.TarError: the sandbox sent no archive.
            TypeError, ValueError: `path` is not absolute.
        """
        packed = self.archive(path)
        # Whoever packed it is not trusted: nothing in it may unpack to more than was sent.
        with tarfile.open(fileobj=io.BytesIO(packed), mode="r:") as archive:
            first = archive.next()
            if first is not None and first.size > len(packed):
                raise tarfile.ReadError(f"{path} is said to be larger than what came of it")
            content = None if first is None else archive.extractfile(first)
            if content is None:
                raise IsADirectoryError(f"{path} is no file: read its archive")
            return content.read()

    def archive(self, path: str | PurePosixPath) -> bytes:
        """Return a file, or a folder with all that is in it, as an uncompressed tar archive.

        A program that is not trusted made it: unpack it with `mode="r:"` and `filter="data"`.

        Raises: as `read`.
        """
        patience = Patience(answer_seconds=_ARCHIVE_SECONDS)
        found = self._call("GET", self._files(_absolute(path)), None, patience, read=_bytes)
        return cast(bytes, found)

    def write(self, path: str | PurePosixPath, content: str | bytes | Path) -> None:
        """Write a file. Folders above it are made when they are not there.

        Args:
            path: where to, absolute.
            content: what is in it; or a `Path` of this machine: a file, or a folder that is copied
                with all that is in it.

        Raises:
            Conflict, NotFound: as for `run`.
            OSError: what is to be copied cannot be read.
            TypeError, ValueError: `path` is not absolute, or there is no such content.
        """
        target = _absolute(path)
        if not target.name:
            raise ValueError("path must name a file")
        patience = Patience(answer_seconds=_ARCHIVE_SECONDS)
        self._call("PUT", self._files(target.parent), _packed(target.name, content), patience)

    def extend(self, seconds: float) -> datetime | None:
        """Let it last for so many seconds more, and return when it ends by itself now.

        Raises:
            Conflict, NotFound: as for `run`.
            InvalidArgument: that is longer than devart is set up to.
            TypeError, ValueError: `seconds` is no such number.
        """
        body = {"seconds": math.ceil(arguments.seconds("seconds", seconds, least=1.0))}
        self._note(self._call("POST", self._path("extend"), body, headers=_key(), read=_state))
        return self.expires_at

    def run_async(
        self, command: Iterable[str], *, stdin: str | None = None, timeout: float = 60.0
    ) -> Coroutine[Any, Any, CommandResult]:
        """Do as `run`, without blocking the event loop; to be awaited."""
        return self._in_thread(partial(self.run, command, stdin=stdin, timeout=timeout))

    def read_async(self, path: str | PurePosixPath) -> Coroutine[Any, Any, bytes]:
        """Do as `read`, without blocking the event loop; to be awaited."""
        return self._in_thread(partial(self.read, path))

    def write_async(
        self, path: str | PurePosixPath, content: str | bytes | Path
    ) -> Coroutine[Any, Any, None]:
        """Do as `write`, without blocking the event loop; to be awaited."""
        return self._in_thread(partial(self.write, path, content))

    def extend_async(self, seconds: float) -> Coroutine[Any, Any, datetime | None]:
        """Do as `extend`, without blocking the event loop; to be awaited."""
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
                why = why or "nothing is known of the reason"
                raise Unavailable(
                    f"the sandbox did not run within {self._start_seconds:g} seconds: {why}",
                    code="not_running",
                )

    def _note(self, row: Any) -> tuple[str, str | None]:
        """Note what may change, and return its status and why it is so."""
        until = row["expires_at"]
        self.runner = row["runner"]
        self.expires_at = None if until is None else parse_time(until)
        return row["status"], row["phase_reason"] or row["reason"]

    def _end(self) -> None:
        try:
            self._call("DELETE", self._path(), {}, _LEAVING_PATIENCE)
        except (DevartError, RuntimeError) as error:
            said = (self.id, self.expires_at, error)
            _log.warning("sandbox %s could not be ended, and ends by itself at %s: %s", *said)

    def _files(self, path: PurePosixPath) -> str:
        return f"{self._path('files')}?{urlencode({'path': str(path)})}"

    def _path(self, action: str = "") -> str:
        if self.id is None:
            raise RuntimeError("a sandbox is there within its block only")
        return f"/api/sandboxes/{self.id}{action and '/'}{action}"


def _command(command: Iterable[str]) -> list[str]:
    """Return a program and its arguments. One text alone is refused: nobody splits it."""
    if isinstance(command, (str, bytes)) or not isinstance(command, Iterable):
        raise TypeError('command must be a list of texts, such as ["sh", "-c", "ls | wc"]')
    parts = [arguments.text("command", os.fspath(part)) for part in command]
    if not parts or not parts[0]:
        raise ValueError("command must name a program")
    return parts


def _absolute(path: str | PurePosixPath) -> PurePosixPath:
    found = PurePosixPath(arguments.text("path", os.fspath(path)))
    if not found.is_absolute():
        raise ValueError("path must be absolute, such as /work/test.py")
    return found


def _packed(name: str, content: object) -> bytes:
    """Return an archive with one file or folder."""
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as archive:
        if isinstance(content, Path):
            archive.add(content, arcname=name)
        elif isinstance(content, (str, bytes)):
            data = content.encode() if isinstance(content, str) else content
            file = tarfile.TarInfo(name)
            file.size, file.mtime = len(data), int(time.time())
            archive.addfile(file, io.BytesIO(data))
        else:
            raise TypeError(
                f"content must be a text, bytes or a Path, not a {type(content).__name__}"
            )
    return packed.getvalue()


def _key() -> dict[str, str]:
    return {"Idempotency-Key": str(uuid.uuid4())}


def _state(answer: Mapping[str, Any]) -> Mapping[str, Any]:
    names = ("status", "runner", "expires_at", "phase_reason", "reason")
    return {name: answer[name] for name in names}


def _bytes(answer: object) -> bytes:
    if not isinstance(answer, bytes):
        raise TypeError("it is no archive")
    return answer
