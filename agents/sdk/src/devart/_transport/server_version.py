"""Refusing a server that is older than this SDK."""

from __future__ import annotations

import os
import re
import threading
from collections.abc import Callable, Mapping

from devart._core.errors import DevartError, Unavailable
from devart._core.version import VERSION

CHECK_PATH = "/healthz"
# With a request id, it identifies a response that has no version as the API's.
_PERMISSIONS_POLICY = (
    "camera=(), display-capture=(), geolocation=(), microphone=(), payment=(), usb=()"
)

# A process checks a URL once for all its clients.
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

    def run(self, read_headers: Callable[[], Mapping[str, str]], timeout: float) -> None:
        """Compare the versions. A response that does not tell leaves the check due.

        Raises:
            DevartError: the server is older (`server_too_old`), or `read_headers` raised it.
        """
        lock = self._locks.setdefault(os.getpid(), threading.Lock())
        if not lock.acquire(timeout=timeout):
            raise Unavailable("no response from the API: timed out", code="no_answer")
        try:
            if self.is_due and _check_server(read_headers()):
                self.accept()
        finally:
            lock.release()

    def accept(self) -> None:
        """End the check. A server that responds behind a proxy that hides the version passes."""
        _accepted.add(self._api_url)


def _check_server(headers: Mapping[str, str]) -> bool:
    """Raise if the server is older. Return False if the response does not tell."""
    version = headers.get("devart-version")
    if version is None:
        if (
            headers.get("permissions-policy") != _PERMISSIONS_POLICY
            or "x-request-id" not in headers
        ):
            return False
    elif not (release := _release(version)) or release >= _release(VERSION):
        return bool(release)
    raise DevartError(
        f"upgrade the server first: its version is {version or '0.11.0 or earlier'}, "
        f"and this program's is {VERSION}",
        code="server_too_old",
    )


def _release(version: str) -> tuple[int, ...]:
    """Return the major and minor numbers, or nothing."""
    found = re.match(r"(\d+)\.(\d+)(?:\.|$)", version)
    return tuple(map(int, found.groups())) if found else ()
