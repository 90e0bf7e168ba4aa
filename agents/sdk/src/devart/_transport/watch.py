"""Long requests that are repeated until something has ended. The async form holds no thread."""

from __future__ import annotations

import asyncio
import math
import time
from abc import ABC, abstractmethod
from collections.abc import AsyncGenerator, Generator, Iterator
from contextlib import contextmanager
from typing import Any

import httpx

from devart._core.backoff import delay_seconds
from devart._core.errors import DevartError
from devart._transport.answers import read_answer
from devart._transport.transport import Transport, check_response, may_pass, no_response


class Watch[T](ABC):
    """Decides what to request and parses the responses, for both `run` and `run_async`."""

    media_type = "application/json"
    interval_seconds = 0.1

    def __init__(self, transport: Transport, retry_seconds: float) -> None:
        self.is_done = False
        self.deadline = math.inf
        self._transport = transport
        self._retry_seconds = retry_seconds
        self._failures = 0
        self._give_up_at = math.inf
        self._pause = 0.0

    @abstractmethod
    def request(self) -> dict[str, Any]:
        """Return the arguments for httpx of the next GET, and forget a partial response."""

    @abstractmethod
    def feed(self, data: bytes) -> list[T]:
        """Parse the next bytes of a response. Empty bytes mark its end."""

    def run(self) -> Generator[T]:
        """Yield what the responses contain."""
        with httpx.Client(**self._transport.client_options()) as http:
            while not self.is_done:
                time.sleep(self._pause)
                with self._retrying():
                    if self._transport.version_check.is_due:
                        self._transport.check_version()
                    with http.stream("GET", **self.request()) as response:
                        if not response.is_success:
                            response.read()
                        check_response(response, self.media_type)
                        for data in response.iter_bytes():
                            yield from self._parse(data)
                        yield from self._parse(b"")

    async def run_async(self) -> AsyncGenerator[T]:
        """Async `run`."""
        async with httpx.AsyncClient(**self._transport.client_options()) as http:
            while not self.is_done:
                await asyncio.sleep(self._pause)
                with self._retrying():
                    if self._transport.version_check.is_due:
                        await asyncio.to_thread(self._transport.check_version)
                    async with http.stream("GET", **self.request()) as response:
                        if not response.is_success:
                            await response.aread()
                        check_response(response, self.media_type)
                        async for data in response.aiter_bytes():
                            for item in self._parse(data):
                                yield item
                        for item in self._parse(b""):
                            yield item

    def _parse(self, data: bytes) -> list[T]:
        self._transport.version_check.accept()
        items = read_answer(self.feed, data)
        self._failures, self._give_up_at = 0, math.inf
        return items

    @contextmanager
    def _retrying(self) -> Iterator[None]:
        self._pause = self.interval_seconds
        try:
            yield
        except httpx.RequestError as error:
            self._note_failure(no_response(error))
        except DevartError as error:
            self._note_failure(error)

    def _note_failure(self, error: DevartError) -> None:
        now = time.monotonic()
        self._give_up_at = min(self._give_up_at, now + self._retry_seconds, self.deadline)
        if now >= self._give_up_at or not may_pass(error) or error.code == "unexpected_answer":
            raise error
        pause = max(delay_seconds(self._failures), error.retry_after_seconds or 0.0)
        self._pause = min(pause, self._give_up_at - now)
        self._failures += 1
