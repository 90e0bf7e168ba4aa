"""The program that standby.py starts: PROCESS_ID PATH...

It reads the numbers of signals from standard input, and passes them on to standard output. That is
a socket, from which it reads what `Standby` tells, in lines of JSON. Until it acts it imports
little, so that it stays small; then it uses the agent's `sys.path`.
"""

from __future__ import annotations

import json
import os
import resource
import select
import signal
import sys
import threading
import time
from contextlib import suppress

_SIGNALS = (signal.SIGINT, signal.SIGTERM)
_WAKEUP, _LINE = 0, 1
_TICK_SECONDS = 0.25
# How long the agent has to give its tasks back by itself, and then to end.
_GIVING_BACK_SECONDS = 2.0
_ENDING_SECONDS = 5.0
# For one that has begun to: more than it waits for the API (worker.py).
_LONGER_SECONDS = 20.0


class _Agent:
    """What is known of the process that started this one."""

    def __init__(self, process_id: int) -> None:
        self.process_id = process_id
        self.in_hand: dict[str, list[str]] = {}
        self.ending_seconds = _ENDING_SECONDS
        self._open = {_WAKEUP, _LINE}
        self._unread = b""
        self._stop_signals = 0

    def is_at_work(self) -> bool:
        """Whether it lives, and listens to signals or has a task."""
        try:
            os.kill(self.process_id, 0)  # a process that it has forked may keep the sockets open
        except OSError:
            return False
        return _LINE in self._open and (_WAKEUP in self._open or bool(self.in_hand))

    def stays_although_told_twice(self, seconds: float) -> bool:
        """Whether it has got a second signal, and is at work for that long yet."""
        end = time.monotonic() + seconds
        while self._stop_signals > 1 and self.is_at_work():
            if time.monotonic() > end:
                return True
            self.follow()
        return False

    def follow(self) -> None:
        """Take in what comes within a moment."""
        for descriptor in select.select(self._open, [], [], _TICK_SECONDS)[0]:
            if not (read := os.read(descriptor, 65536)):
                self._open.remove(descriptor)
            elif descriptor == _WAKEUP:
                self._stop_signals += sum(number in _SIGNALS for number in read)
                with suppress(BlockingIOError):  # the agent reads nothing, as of a profiler's timer
                    os.write(_LINE, read)
            else:
                *lines, self._unread = (self._unread + read).split(b"\n")
                for line in lines:
                    self._hear(json.loads(line))

    def _hear(self, words: list[str]) -> None:
        match words:
            case ["note", lease_token, *lease]:
                self.in_hand[lease_token] = lease
            case ["forget", lease_token]:
                self.in_hand.pop(lease_token, None)
            case ["count_anew"]:
                self._stop_signals = 0
            case ["wait_longer"]:
                self.ending_seconds = _LONGER_SECONDS


def _give_all_back(agent: _Agent, path: list[str]) -> None:
    sys.path[:] = path
    from devart.client import Client  # noqa: PLC0415 - see above

    def give_back(lease_token: str, api_url: str, api_key: str, task_id: str) -> None:
        try:
            with Client(api_url, api_key) as client:
                client._give_back(task_id, lease_token)
        except Exception as error:  # nothing is lost: the lease ends by itself
            _say(f"could not give task {task_id} back: {error}")

    returning = [
        threading.Thread(target=give_back, args=(lease_token, *lease))
        for lease_token, lease in agent.in_hand.items()
    ]
    for thread in returning:
        thread.start()
    for thread in returning:
        thread.join()


def _kill(process_id: int) -> None:
    os.kill(process_id, signal.SIGKILL)
    if process_id == 1 and sys.platform == "linux":
        # A container's first process takes that signal from the kernel only.
        resource.prlimit(process_id, resource.RLIMIT_CPU, (0, 0))
    _say("the agent did not end at a second signal, and was killed")


def _say(what: str) -> None:
    if sys.stderr is not None:
        with suppress(OSError):
            sys.stderr.write(f"devart: {what}\n")


def _stand_by(agent: _Agent, path: list[str]) -> None:
    while agent.is_at_work():
        agent.follow()
        if not agent.stays_although_told_twice(_GIVING_BACK_SECONDS):
            continue
        try:
            _give_all_back(agent, path)
        except ImportError as error:
            _say(f"could not give the tasks back: {error}")
        if agent.stays_although_told_twice(agent.ending_seconds):
            _kill(agent.process_id)
            return


def _main(process_id: str, *path: str) -> None:
    # A service manager sends them to all processes of the service.
    for number in _SIGNALS:
        signal.signal(number, signal.SIG_IGN)
    # Every orphan is a child of the first process.
    if process_id != "1" and os.fork():
        os._exit(0)
    os.set_blocking(_LINE, False)
    with suppress(ConnectionError):  # the agent has ended
        _stand_by(_Agent(int(process_id)), list(path))


if __name__ == "__main__":
    _main(*sys.argv[1:])
