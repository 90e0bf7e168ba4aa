"""Waiting for an asyncio event with a timeout, and blocking where no event loop runs."""

from __future__ import annotations

import asyncio
from contextlib import suppress


async def wait_for_event(event: asyncio.Event, timeout_seconds: float) -> bool:
    """Wait, and return whether the event is set."""
    with suppress(TimeoutError):
        async with asyncio.timeout(timeout_seconds):
            await event.wait()
    return event.is_set()


def refuse_in_event_loop() -> None:
    """Raise `RuntimeError` where an event loop runs, which a call that blocks would stop."""
    try:
        asyncio.get_running_loop()
    except RuntimeError:
        return
    raise RuntimeError(
        "this would block the event loop that runs in this thread: use AsyncAgentSDK, or "
        "`await asyncio.to_thread(...)`"
    )
