"""An agent as a process, for tests that send it signals."""

from __future__ import annotations

import signal
import subprocess
import sys
from pathlib import Path


class AgentProcess:
    """An agent whose tasks take as many seconds as their payload says."""

    def __init__(self, *arguments: str) -> None:
        command = [sys.executable, str(Path(__file__).with_name("slow_agent.py")), *arguments]
        self._process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)

    def wait_for_line(self, expected: str) -> None:
        assert self._process.stdout is not None
        assert self._process.stdout.readline().strip() == expected

    def send(self, number: signal.Signals) -> None:
        self._process.send_signal(number)

    def send_twice(self) -> None:
        """Send two signals. Two of one kind might become one."""
        self.send(signal.SIGINT)
        self.send(signal.SIGTERM)

    def exit_status(self) -> int:
        return self._process.wait(timeout=60)

    def end(self) -> None:
        self._process.kill()
        self._process.wait()
        # Not read to its end: a child of the agent may have it, too.
        if self._process.stdout is not None:
            self._process.stdout.close()
