"""Running git without this machine's configuration, and fetching a task's commit."""

from __future__ import annotations

import os
import re
import subprocess
from collections.abc import Mapping
from pathlib import Path

from devart._core.errors import TaskFailed
from devart._transport.proxies import is_loopback
from devart._transport.transport import _credential

_TIMEOUT_SECONDS = 1800
_INHERITED = re.compile(r"PATH|SYSTEMROOT|GIT_SSL_\w+|SSL_CERT_\w+|\w+_PROXY", re.IGNORECASE)


class Git:
    """A working tree with a git directory that no tool has written to."""

    def __init__(self, folder: Path, directory: Path) -> None:
        self.folder = folder
        self.directory = directory

    def __call__(
        self, *arguments: str, stdin: bytes = b"", config: Mapping[str, str] | None = None
    ) -> bytes:
        """Run a command and return its output. `config` stays out of files and the process list."""
        environment = {name: it for name, it in os.environ.items() if _INHERITED.fullmatch(name)}
        settings = {"gc.auto": "0", "maintenance.auto": "false", **(config or {})}
        environment.update(
            GIT_DIR=str(self.directory),
            GIT_WORK_TREE=str(self.folder),
            GIT_TERMINAL_PROMPT="0",
            # A .gitattributes could select a filter program that this machine configures.
            GIT_CONFIG_NOSYSTEM="1",
            GIT_CONFIG_GLOBAL=os.devnull,
            GIT_CONFIG_COUNT=str(len(settings)),
        )
        for at, (name, value) in enumerate(settings.items()):
            environment |= {f"GIT_CONFIG_KEY_{at}": name, f"GIT_CONFIG_VALUE_{at}": value}
        try:
            return subprocess.run(
                # With -C, a relative entry of PATH does not find a `git` in the folder.
                ["git", "-C", str(self.folder), *arguments],
                input=stdin,
                env=environment,
                capture_output=True,
                check=True,
                timeout=_TIMEOUT_SECONDS,
            ).stdout
        except FileNotFoundError:
            raise TaskFailed("git was not found: install git 2.31 or later") from None
        except subprocess.CalledProcessError as error:
            cause = error.stderr.decode(errors="replace").strip()[-2000:]
            raise TaskFailed(f"git {arguments[0]} failed: {cause}") from None

    def fetch(self, url: str, key: str, *refs: str) -> None:
        """Fetch commits or refs, with their history, from devart's git proxy."""
        [(header, value)] = _credential(key).items()
        config = {
            "http.extraHeader": f"{header}: {value}",
            "http.followRedirects": "false",
        }
        if is_loopback(url):
            config["http.proxy"] = ""
        self("fetch", "--quiet", "--no-tags", "--no-recurse-submodules", url, *refs, config=config)
