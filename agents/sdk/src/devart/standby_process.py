"""The program that standby.py starts: PROCESS_ID DESCRIPTOR PATH...

It reads the numbers of signals from the descriptor, and passes them on to standard output. Standard
input has a line of JSON for each lease that begins or ends. Until it acts it imports little, so
that it stays small; then it uses the agent's `sys.path`.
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
_TICK_SECONDS = 0.25
# How long the agent has to give its tasks back by itself, and then to end.
_GIVING_BACK_SECONDS = 2.0
_ENDING_SECONDS = 5.0


class _Agent:
    """What is known of the process that started this one."""

    def __init__(self, process_id: int, signals: int) -> None:
        self.process_id = process_id
        self._signals = signals
        self._open = {signals, sys.stdin.fileno()}
        self._unread = b""
        self._stop_signals = 0
        self.in_hand: dict[str, list[str]] = {}

    @property
    def is_done(self) -> bool:
        """Whether it has ended, or neither listens to signals nor has a task."""
        # A process that it has forked may keep the descriptors open.
        if os.getppid() != self.process_id or sys.stdin.fileno() not in self._open:
            return True
        return self._signals not in self._open and not self.in_hand

    @property
    def is_told_twice(self) -> bool:
        """Whether it has got a second SIGINT or SIGTERM."""
        return self._stop_signals > 1

    def follow(self) -> None:
        """Take in what comes within a moment."""
        for descriptor in select.select(self._open, [], [], _TICK_SECONDS)[0]:
            if not (read := os.read(descriptor, 65536)):
                self._open.remove(descriptor)
            elif descriptor == self._signals:
                self._stop_signals += sum(number in _SIGNALS for number in read)
                os.write(sys.stdout.fileno(), read)
            else:
                *lines, self._unread = (self._unread + read).split(b"\n")
                for line in lines:
                    self._take_note(*json.loads(line))

    def is_done_within(self, seconds: float) -> bool:
        """Follow it for that long at most."""
        end = time.monotonic() + seconds
        while not self.is_done and time.monotonic() < end:
            self.follow()
        return self.is_done

    def _take_note(self, lease_token: str, lease: list[str] | None) -> None:
        if lease is None:
            self.in_hand.pop(lease_token, None)
        else:
            self.in_hand[lease_token] = lease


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


def _say(what: str) -> None:
    with suppress(OSError):
        os.write(sys.stderr.fileno(), f"devart: {what}\n".encode(errors="replace"))


def _main(process_id: str, signals: str, *path: str) -> None:
    # A service manager sends them to all processes of the service.
    for number in _SIGNALS:
        signal.signal(number, signal.SIG_IGN)
    agent = _Agent(int(process_id), int(signals))
    while not (agent.is_done or agent.is_told_twice):
        agent.follow()
    if agent.is_done_within(_GIVING_BACK_SECONDS):
        return
    try:
        _give_all_back(agent, list(path))
    finally:
        if not agent.is_done_within(_ENDING_SECONDS):
            _kill(agent.process_id)
            _say("the agent did not end at a second signal, and was killed")


if __name__ == "__main__":
    with suppress(ConnectionError):  # the agent has ended
        _main(*sys.argv[1:])
