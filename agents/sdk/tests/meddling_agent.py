"""A program whose handler meddles with signals, and then blocks the main thread in a library.

API_URL LOOP WAY; test_signals.py starts it. The loop "own" is that of the blocking client.
"""

from __future__ import annotations

import asyncio
import contextlib
import os
import signal
import sys
from collections.abc import Callable
from signal import signal as imported_early
from typing import Any

from loops import RUNS
from slow_agent import block_deafly

from devart import AgentSDK, AsyncAgentSDK, Task


def _add_and_remove(number: int) -> None:
    asyncio.get_running_loop().add_signal_handler(number, print)
    asyncio.get_running_loop().remove_signal_handler(number)


def _set_descriptor(_: int) -> None:
    _, writer = os.pipe()
    os.set_blocking(writer, False)
    signal.set_wakeup_fd(writer, warn_on_full_buffer=False)


def _set_both(number: int) -> None:
    signal.signal(number, lambda *_: None)
    _set_descriptor(number)


WAYS: dict[str, Callable[[Any], object]] = {
    "add_and_remove": _add_and_remove,
    "default": lambda number: signal.signal(number, signal.SIG_DFL),
    "ignore_sigterm": lambda _: signal.signal(signal.SIGTERM, signal.SIG_IGN),
    "ignore_a_moment": lambda number: signal.signal(number, signal.signal(number, signal.SIG_IGN)),
    "imported_early": lambda number: imported_early(number, signal.SIG_DFL),
    "own_handler": lambda number: signal.signal(number, lambda *_: None),
    "own_descriptor": _set_descriptor,
    "no_descriptor": lambda _: signal.set_wakeup_fd(-1),
    "both": _set_both,
}


async def _consume(api_url: str, handler: Callable[[Task], object]) -> None:
    async with AsyncAgentSDK(api_url, "dva_key") as sdk:
        await sdk.start_consuming(handler, signals=True)


def main(api_url: str, loop_name: str, way: str) -> None:
    """Run until two signals come."""
    # Outside of the main thread Python refuses all of it.
    refusals = (ValueError, RuntimeError) if loop_name == "own" else ()

    async def handle(task: Task) -> None:
        for number in (signal.SIGINT, signal.SIGTERM):
            with contextlib.suppress(*refusals):
                WAYS[way](number)
        await block_deafly(task)

    if loop_name == "own":
        with AgentSDK(api_url, "dva_key") as sdk:
            sdk.start_consuming(handle)
    else:
        RUNS[loop_name](_consume(api_url, handle))


if __name__ == "__main__":
    main(*sys.argv[1:])
