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
_NO_SIGPIPE = getattr(socket, "MSG_NOSIGNAL", 0)


class Standby:
    """Reads signals by way of that process, and tells it which tasks are in hand.

    Where it cannot be started, and when it has died, signals are read all the same.
    """

    def __init__(self, signals: socket.socket) -> None:
        self._signals = signals
        self._process_id = os.getpid()
        self._lock = threading.Lock()
        self._line, theirs = socket.socketpair()
        self._line.settimeout(_PATIENCE_SECONDS)
        signals.settimeout(None)
        with theirs:
            self._process = _start(signals, theirs)

    def count_anew(self) -> None:
        """Tell that a run begins, for which the next signal is the first."""
        self._tell("count_anew")

    def wait_longer(self) -> None:
        """Tell that this process gives its tasks back by itself, for which it may need a while."""
        self._tell("wait_longer")

    def note(self, api_url: str, api_key: str, task_id: str, lease_token: str) -> None:
        """Tell of a task that is in hand."""
        self._tell("note", lease_token, api_url, api_key, task_id)

    def forget(self, lease_token: str) -> None:
        """Tell that a task is not in hand any more."""
        self._tell("forget", lease_token)

    def signal_numbers(self) -> Iterator[int]:
        """Yield what is written to the wakeup descriptor, until that is shut down."""
        yield from _bytes_of(self._line)
        with self._lock:
            self._line.close()
        with self._signals:
            yield from _bytes_of(self._signals)
        if self._process is not None:
            self._process.wait()

    def _tell(self, *words: str) -> None:
        if self._process_id != os.getpid():
            return
        with self._lock, suppress(OSError):  # it has ended
            try:
                self._line.sendall(json.dumps(words).encode() + b"\n", _NO_SIGPIPE)
            except TimeoutError:  # it must not act on what it knew before
                self._line.shutdown(socket.SHUT_RDWR)


def _bytes_of(source: socket.socket) -> Iterator[int]:
    while True:
        try:
            if not (read := source.recv(1)):
                return
        except TimeoutError:
            continue
        except ConnectionError:
            return
        yield read[0]


def _start(signals: socket.socket, line: socket.socket) -> subprocess.Popen[bytes] | None:
    # In a frozen or embedded Python the executable is another program.
    is_python = Path(sys.executable or "").name.lower().startswith(("python", "pypy"))
    if os.name != "posix" or not is_python or not _PROGRAM.is_file():
        return None
    arguments = [_PROGRAM, os.getpid(), *sys.path, _PROGRAM.parents[1]]
    try:
        process = subprocess.Popen(
            [sys.executable, "-S", *map(str, arguments)],
            stdin=signals.fileno(),
            stdout=line.fileno(),
            env={name: value for name, value in os.environ.items() if name != "PYTHONPATH"},
            start_new_session=True,
        )
    except OSError as error:
        _log.warning("no signal is heard while a handler keeps the interpreter: %s", error)
        return None
    # It goes on in a child of its own: a handler that waits for any child must not meet it.
    if os.getpid() != 1:
        with suppress(subprocess.TimeoutExpired):
            process.wait(_PATIENCE_SECONDS)
    return process
