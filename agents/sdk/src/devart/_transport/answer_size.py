"""No answer takes more memory than an agent has: what a sandbox sends may have no end.

A file there can be said to be of terabytes, with nothing in it, and is sent as so many zeros.
"""

from __future__ import annotations

import time
from collections.abc import Iterator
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


class _Limited(httpx.SyncByteStream):
    def __init__(self, stream: httpx.SyncByteStream, deadline: float, limit: int) -> None:
        self._limit = limit
        self._stream = stream
        self._deadline = deadline

    def __iter__(self) -> Iterator[bytes]:
        left = self._limit
        for piece in self._stream:
            if time.monotonic() > self._deadline:
                raise httpx.ReadTimeout("the response took too long")
            left -= len(piece)
            if left < 0:
                most = self._limit // 1024 // 1024
                raise DevartError(
                    f"the response is larger than {most} MiB: request less data", code="too_large"
                )
            yield piece

    def close(self) -> None:
        self._stream.close()
