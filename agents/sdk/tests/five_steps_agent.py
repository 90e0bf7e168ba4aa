"""An agent that is killed where it is told to: `five_steps_agent.py API_URL PROVIDER_URL SERVICE`.

Each line of its input is `KEY POINT`: a process with this key takes a task of five steps, and is
killed at the given point, counted in requests that it is about to send and answers that it has got.
Answers `killed` or `done`.
"""

from __future__ import annotations

import os
import signal
import sys
from typing import Any

import httpx

from devart import Client, Task
from devart._core.task_in_hand import in_hand
from devart._transport.transport import _tls

STEPS = ("plan", "read", "think", "write", "check")
PRICE_USD = "0.01"


class Mortal:
    """Dies at a point."""

    def __init__(self, point: int) -> None:
        self._left = point

    def live(self) -> None:
        """Come to the next point."""
        self._left -= 1
        if self._left == 0:
            os.kill(os.getpid(), signal.SIGKILL)


class MortalClient(Client):
    """A client that may die before a request and behind its answer."""

    mortal: Mortal

    def _call(self, *arguments: Any, **named: Any) -> Any:
        self.mortal.live()
        answer = super()._call(*arguments, **named)
        self.mortal.live()
        return answer


def work(client: MortalClient, provider_url: str, service_id: str) -> None:
    """Take one task, and buy each of its steps."""
    [task] = client.claim()
    with in_hand(task), httpx.Client(base_url=provider_url, verify=False) as provider:
        for name in STEPS:
            buy(client, task, provider, service_id, name)
    client.complete(task)


def buy(client: MortalClient, task: Task, provider: httpx.Client, service: str, name: str) -> None:
    """Do a step, unless it is done."""
    with client.step(name, effect="pure") as step:
        if step.done:
            assert step.result == f"{name} of {task.id}"
            return
        with client.spend(service, estimate=PRICE_USD) as spend:
            client.mortal.live()
            provider.post(f"/{task.id}/{name}").raise_for_status()
            client.mortal.live()
            step.save(f"{name} of {task.id}", spend, amount=PRICE_USD)


def main(api_url: str, provider_url: str, service_id: str) -> None:
    """Start a process for each line."""
    _tls()  # read once, and not by each process
    for line in sys.stdin:
        key, point = line.split()
        if (child := os.fork()) == 0:
            with MortalClient(api_url, key) as client:
                client.mortal = Mortal(int(point))
                work(client, provider_url, service_id)
            os._exit(0)
        _, status = os.waitpid(child, 0)
        assert status in {0, signal.SIGKILL}, f"the agent ended with {status}"
        sys.stdout.write("killed\n" if status else "done\n")
        sys.stdout.flush()


if __name__ == "__main__":
    main(*sys.argv[1:])
