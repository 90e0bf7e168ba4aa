"""One HTTP client, and so one connection, for each request that is under way.

httpx's own pool polls every idle connection under one lock, twice per request. With 32 threads
that takes about a fifth of a worker's CPU time.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from http.cookiejar import CookieJar

import httpx

from devart._transport.direct import Direct

_MAX_IDLE = 32


class Pool:
    """Lends out clients that share their cookies. Thread-safe without a lock.

    Attributes:
        direct: sends JSON requests, unless they must go through a proxy.
    """

    def __init__(
        self,
        make: Callable[[], httpx.Client],
        make_direct: Callable[[CookieJar], Direct | None] = lambda _: None,
    ) -> None:
        self._make = make
        first = make()
        self._cookies = first.cookies.jar
        self._idle = deque([first])
        self.direct = make_direct(self._cookies)

    @contextmanager
    def borrow(self) -> Iterator[httpx.Client]:
        """Lend the client that was used last, whose connection is most likely still open."""
        try:
            http = self._idle.pop()
        except IndexError:
            http = self._make()
            http.cookies = self._cookies
        try:
            yield http
        finally:
            if len(self._idle) < _MAX_IDLE:
                self._idle.append(http)
            else:
                http.close()

    def close(self) -> None:
        """Close all clients; none may be borrowed. Later requests raise `RuntimeError`."""
        for http in [*self._idle, self.direct]:
            if http is not None:
                http.close()
