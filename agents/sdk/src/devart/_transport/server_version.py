"""Refusing a server that is older than this SDK."""

from __future__ import annotations

import os
import re
import threading
from collections.abc import Callable
from typing import Any

from devart._core.errors import DevartError, Unavailable
from devart._core.version import VERSION

DOCUMENT_PATH = "/api/openapi.json"
"""The OpenAPI document, whose `info.version` is the server's."""

# The document is large, so a process reads it once for all its clients of a URL.
_accepted: set[str] = set()


class VersionCheck:
    """Remembers only a success, so that a client works once its server is back or upgraded."""

    def __init__(self, api_url: str) -> None:
        self._api_url = api_url
        # By process, since a fork can copy a lock that is held.
        self._locks: dict[int, threading.Lock] = {}

    @property
    def is_due(self) -> bool:
        """Whether the next request must `run` the check."""
        return self._api_url not in _accepted

    def run(self, read_document: Callable[[], Any], timeout: float) -> None:
        """Compare the versions. A document without one leaves the check due.

        Raises:
            DevartError: the server is older (`server_too_old`), or `read_document` raised it.
        """
        lock = self._locks.setdefault(os.getpid(), threading.Lock())
        if not lock.acquire(timeout=timeout):
            raise Unavailable("no response from the API: timed out", code="no_answer")
        try:
            match read_document() if self.is_due else None:
                case {"info": {"version": str(version)}} if release := _release(version):
                    if release < _release(VERSION):
                        raise DevartError(
                            f"the server at {self._api_url} has devart {version}, which is older "
                            f"than this SDK, {VERSION}: upgrade the server first",
                            code="server_too_old",
                        )
                    self.accept()
        finally:
            lock.release()

    def accept(self) -> None:
        """End the check. A server that responds behind a proxy that hides the document passes."""
        _accepted.add(self._api_url)


def _release(version: str) -> tuple[int, ...]:
    """Return the major and minor numbers, or nothing."""
    found = re.match(r"(\d+)\.(\d+)", version)
    return tuple(map(int, found.groups())) if found else ()
