"""Waiting until a task or a run has ended."""

from __future__ import annotations

import time
from typing import Any

import httpx

from devart._application.api import Api
from devart._core import arguments, exact_json
from devart._transport.watch import Watch

_ENDED = frozenset({"DONE", "COMPLETED", "SKIPPED", "FAILED", "CANCELLED"})
_LONG_POLL_SECONDS = 30


class Ending(Watch[Any]):
    """Yields the row at a path once it has ended, or raises `TimeoutError`."""

    def __init__(self, api: Api, path: str, timeout: float | None, *, long_poll: bool) -> None:
        super().__init__(api.transport, api.patience.retry_seconds)
        if timeout is not None:
            self.deadline = time.monotonic() + arguments.seconds("timeout", timeout)
        self.interval_seconds = 0.1 if long_poll else 0.5
        self._path = path
        self._longest = _LONG_POLL_SECONDS if long_poll else 0
        self._body = bytearray()

    def request(self) -> dict[str, Any]:
        """Ask the API to wait for as long as the deadline allows."""
        self._body.clear()
        wait = int(max(min(self.deadline - time.monotonic(), self._longest), 0))
        url = f"{self._path}?wait_seconds={wait}" if wait else self._path
        return {"url": url, "timeout": httpx.Timeout(wait + 15, connect=5)}

    def feed(self, data: bytes) -> list[Any]:
        """Collect the response, and check its status."""
        if data:
            self._body += data
            return []
        row = exact_json.decode(bytes(self._body))
        self.is_done = row["status"] in _ENDED
        if not self.is_done and time.monotonic() >= self.deadline:
            cause = f" (waits for: {row['waits_for']})" if row.get("waits_for") else ""
            raise TimeoutError(f"{row['id']} is still {row['status']}{cause} and was not cancelled")
        return [row] if self.is_done else []
