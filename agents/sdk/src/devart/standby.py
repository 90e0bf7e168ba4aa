"""A second process that acts on a second signal when this one cannot (standby_process.py).

Compiled code that keeps the interpreter, such as a regular expression that backtracks, lets no
thread and no signal handler of Python's run. Only the wakeup descriptor is still written to.
"""

from __future__ import annotations

import json
import os
import socket
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from devart.logs import get_logger

_log = get_logger("devart.standby")

_PROGRAM = Path(__file__).with_name("standby_process.py")
_PATIENCE_SECONDS = 5.0


class Standby:
    """Reads signals by way of that process, and tells it which tasks are in hand.

    Where it cannot be started, and when it has died, signals are read all the same.
    """

    def __init__(self, signals: socket.socket) -> None:
        self._signals = signals
        self._process_id = os.getpid()
        self._lock = threading.Lock()
        self._notes, theirs = socket.socketpair()
        self._notes.settimeout(_PATIENCE_SECONDS)
        with theirs:
            self._process = _start(signals, theirs)

    def note(self, api_url: str, api_key: str, task_id: str, lease_token: str) -> None:
        """Tell of a task that is in hand."""
        self._tell([lease_token, [api_url, api_key, task_id]])

    def forget(self, lease_token: str) -> None:
        """Tell that a task is not in hand any more."""
        self._tell([lease_token, None])

    def signal_numbers(self) -> Iterator[int]:
        """Yield what is written to the wakeup descriptor, until that is shut down."""
        if self._process is not None and self._process.stdout is not None:
            with self._process:
                while number := self._process.stdout.read(1):
                    yield number[0]
        with self._lock:
            self._notes.close()
        with self._signals:
            while number := self._signals.recv(1):
                yield number[0]

    def _tell(self, note: object) -> None:
        if self._process is None or self._process_id != os.getpid():
            return
        with self._lock:
            try:
                self._notes.sendall(json.dumps(note).encode() + b"\n")
            except OSError:  # it must not act on what it knew before
                self._notes.close()
                with suppress(OSError):
                    self._process.kill()


def _start(signals: socket.socket, notes: socket.socket) -> subprocess.Popen[bytes] | None:
    # In a frozen or embedded Python the executable is another program.
    is_python = Path(sys.executable or "").name.lower().startswith(("python", "pypy"))
    if os.name != "posix" or not is_python or not _PROGRAM.is_file():
        return None
    arguments = [_PROGRAM, os.getpid(), signals.fileno(), *sys.path, _PROGRAM.parents[1]]
    try:
        return subprocess.Popen(
            [sys.executable, "-S", *map(str, arguments)],
            stdin=notes.fileno(),
            stdout=subprocess.PIPE,
            bufsize=0,
            pass_fds=[signals.fileno()],
            start_new_session=True,
        )
    except OSError as error:
        _log.warning("no signal is heard while a handler keeps the interpreter: %s", error)
        return None
