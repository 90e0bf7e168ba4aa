"""No answer takes more memory than an agent has: what a sandbox sends may have no end.

A file there can be said to be of terabytes, with nothing in it, and is sent as so many zeros.
"""

from __future__ import annotations

import time
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import cast

import httpx

from devart._core.errors import DevartError

LARGEST_ANSWER = 256 * 1024 * 1024
"""In bytes."""
# More than a task can store.
_LARGEST_DOWNLOAD = 2 << 30


def read_limited(response: httpx.Response, deadline: float) -> None:
    """Read a streamed response, within the size limit and by `deadline` (monotonic time).

    The timeouts of httpx apply to each read, so they do not stop a body that trickles in.
    """
    response.stream = _Limited(
        cast(httpx.SyncByteStream, response.stream), deadline, LARGEST_ANSWER
    )
    try:
        response.read()
    finally:
        response.close()


def save_limited(response: httpx.Response, deadline: float, path: Path) -> None:
    """As `read_limited`, but into a file."""
    response.stream = _Limited(
        cast(httpx.SyncByteStream, response.stream), deadline, _LARGEST_DOWNLOAD
    )
    try:
        with path.open("wb") as file:
            file.writelines(response.iter_bytes())
    finally:
        response.close()


def limited(pieces: Iterable[bytes], deadline: float, limit: int | None = None) -> Iterator[bytes]:
    """Yield the pieces of a body. Raises `TimeoutError` after the deadline."""
    left = limit = limit or LARGEST_ANSWER
    for piece in pieces:
        if time.monotonic() > deadline:
            raise TimeoutError("the response took too long")
        left -= len(piece)
        if left < 0:
            most = limit // 1024 // 1024
            raise DevartError(
                f"the response is larger than {most} MiB: request less data", code="too_large"
            )
        yield piece


class _Limited(httpx.SyncByteStream):
    def __init__(self, stream: httpx.SyncByteStream, deadline: float, limit: int) -> None:
        self._limit = limit
        self._stream = stream
        self._deadline = deadline

    def __iter__(self) -> Iterator[bytes]:
        try:
            yield from limited(self._stream, self._deadline, self._limit)
        except TimeoutError as error:
            raise httpx.ReadTimeout(str(error)) from error

    def close(self) -> None:
        self._stream.close()
