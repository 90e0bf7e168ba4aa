"""A workspace's folder in a sandbox, where a copy of the SDK's own code scans and restores it."""

from __future__ import annotations

import json
import shutil
import tarfile
import tempfile
from collections.abc import Sequence
from importlib import resources
from pathlib import Path, PurePosixPath
from typing import Any

from devart._core.errors import TaskFailed
from devart._sandbox.sandbox import Sandbox, _packed
from devart._transport.transfers import Download, Upload
from devart._workspaces import disk
from devart._workspaces.disk.states import Refused
from devart._workspaces.disk.tree import ARCHIVE
from devart._workspaces.guard import ROOT

_SCRATCH = PurePosixPath("/tmp/.devart-workspace")
# A local sandbox's /tmp, and a folder of root's on a pod's volume.
_SKIPPED = (".tmp", "lost+found")
_SECONDS = 600.0
_PYTHON = ("python3", "-I", "-S", "-X", "utf8", "-c")
_MAIN = (
    "import sys; sys.path.insert(0, sys.argv[1]); "
    f"from {disk.__name__}.command import main; main(*sys.argv[1:])"
)


class SandboxFolder:
    """The folder /work of a running sandbox. Its archives are never unpacked on this machine."""

    def __init__(self, box: Sandbox, exclude: Sequence[str]) -> None:
        self._box = box
        if not box._run([*_PYTHON, "import sys, zlib; sys.exit(sys.version_info < (3, 10))"]).ok:
            raise Refused("workspace=True needs python3, version 3.10 or later, in the image")
        sources = {
            f"{disk.__name__.replace('.', '/')}/{it.name}": it.read_bytes()
            for it in resources.files(disk).iterdir()
            if it.name.endswith(".py")
        }
        box._transfer("PUT", _SCRATCH, _packed({**sources, ".gitignore": "*\n"}))
        self.call("open", str(ROOT), str(_SCRATCH), exclude, _SKIPPED)
        self._local = tempfile.TemporaryDirectory(prefix="devart-sandbox-")
        self._wrapped = Path(self._local.name, "transfer.tar")
        self.archive = Path(self._local.name, ARCHIVE)

    def call(self, operation: str, *arguments: object) -> Any:
        """Call a method of the folder's `Tree`."""
        if operation == "apply":
            self._send_archive()
        command = [*_PYTHON, _MAIN, str(_SCRATCH), operation]
        done = self._box._run(command, json.dumps(arguments), _SECONDS)
        if not done.ok or done.truncated:
            cause = done.stderr.strip().rpartition("\n")[2][:500] or f"exit code {done.exit_code}"
            raise TaskFailed(
                f"could not {operation} the sandbox's files: {cause}. Check that the sandbox has "
                f"enough memory and disk, and that no command deletes {_SCRATCH}"
            )
        response = json.loads(done.stdout)
        if "refused" in response:
            raise Refused(response["refused"])
        if operation == "save" and "files" in response["result"]:
            self._fetch_archive()
        return response["result"]

    def close(self) -> None:
        """Delete the temporary files on this machine."""
        self._local.cleanup()

    def _send_archive(self) -> None:
        with tarfile.open(self._wrapped, "w") as tar:
            tar.add(self.archive, ARCHIVE)
        self._box._transfer("PUT", _SCRATCH, Upload(self._wrapped))

    def _fetch_archive(self) -> None:
        self._box._transfer("GET", _SCRATCH / ARCHIVE, Download(self._wrapped))
        with tarfile.open(self._wrapped, "r:") as tar, self.archive.open("wb") as file:
            first = tar.next()
            is_whole = first and first.isfile() and first.size <= self._wrapped.stat().st_size
            if not (first and is_whole and (content := tar.extractfile(first))):
                raise tarfile.ReadError("the sandbox's changes were truncated in transfer")
            shutil.copyfileobj(content, file)
