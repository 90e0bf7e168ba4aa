"""A program that signals end by an exception, while code of its handler runs.

API_URL LOOP PLACE; test_signals.py starts it.
"""

from __future__ import annotations

import asyncio
import functools
import signal
import sys
import time
from collections.abc import Callable

from loops import RUNS

from devart import AsyncAgentSDK, Task


def _be_busy() -> None:
    sys.stdout.write("working\n")
    sys.stdout.flush()
    # In short sleeps: a signal that comes just before one does not end it.
    while True:
        time.sleep(0.01)


async def _be_busy_async() -> None:
    _be_busy()


PLACES: dict[str, Callable[[], object]] = {
    "handler": _be_busy,
    "create_task": lambda: asyncio.create_task(_be_busy_async()),
    "hand_built_task": lambda: asyncio.Task(_be_busy_async()),
    "callback": lambda: asyncio.get_running_loop().call_soon(_be_busy),
}


def _leave(status: int, *_: object) -> None:
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    sys.exit(status)


async def _consume(api_url: str, place: str) -> None:
    async def handle(_: Task) -> None:
        PLACES[place]()
        await asyncio.Event().wait()

    # As before Python 3.11, and since then at the second Ctrl-C.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    signal.signal(signal.SIGTERM, functools.partial(_leave, 7))
    async with AsyncAgentSDK(api_url, "dva_key") as sdk:
        await sdk.start_consuming(handle, max_tasks=1)


if __name__ == "__main__":
    RUNS[sys.argv[2]](_consume(sys.argv[1], sys.argv[3]))
