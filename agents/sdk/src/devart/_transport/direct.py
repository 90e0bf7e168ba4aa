"""JSON requests with `http.client`, for an API that is reached without a proxy.

A request takes a fifth of the CPU time that it takes with httpx.
"""

from __future__ import annotations

import contextlib
import http.client
import selectors
import ssl
import time
from collections import deque
from collections.abc import Iterator, Mapping
from http.cookiejar import CookieJar
from typing import NamedTuple
from urllib.parse import quote, urlsplit
from urllib.request import Request

from devart._transport import answer_size

ERRORS = (OSError, http.client.HTTPException)

_MAX_IDLE = 32
# A server or a load balancer may close an older one just as it is used.
_MAX_IDLE_SECONDS = 5.0
_CHUNK_BYTES = 64 * 1024


class Response(NamedTuple):
    """A response that has been read, with the names that httpx uses."""

    status_code: int
    headers: http.client.HTTPMessage
    content: bytes

    @property
    def is_success(self) -> bool:
        """Whether the status is 2xx."""
        return 200 <= self.status_code < 300


class Direct:
    """Open connections to the API. Thread-safe without a lock."""

    def __init__(
        self, api_url: str, headers: Mapping[str, str], tls: ssl.SSLContext, cookies: CookieJar
    ) -> None:
        self._url = urlsplit(api_url)
        self._headers = headers
        self._tls = tls
        self._cookies = cookies
        self._idle: deque[tuple[http.client.HTTPConnection, float]] = deque()
        self._is_closed = False

    def send(
        self,
        method: str,
        path: str,
        content: bytes,
        headers: Mapping[str, str],
        *,
        connect_seconds: float,
        answer_seconds: float,
    ) -> Response:
        """Send a request once. Raises one of `ERRORS` if no whole response arrives in time."""
        deadline = time.monotonic() + answer_seconds
        target = quote(self._url.path.rstrip("/") + path, safe="%/?&=:,+@")
        headers = {**self._headers, **headers}
        if self._cookies:
            self._cookies.add_cookie_header(request := self._request(target))
            headers.update(request.header_items())
        with self._connection(connect_seconds) as connection:
            connection.sock.settimeout(answer_seconds)
            # A server that refuses a request may respond before it has read all of it.
            with contextlib.suppress(BrokenPipeError, ConnectionResetError):
                connection.request(method, target, content, headers)
            with connection.getresponse() as response:
                pieces = iter(lambda: response.read1(_CHUNK_BYTES), b"")
                content = b"".join(answer_size.limited(pieces, deadline))
                if response.length:
                    raise http.client.IncompleteRead(b"", response.length)
        if "Set-Cookie" in response.headers:
            self._cookies.extract_cookies(response, self._request(target))
        return Response(response.status, response.headers, content)

    def close(self) -> None:
        """Close all connections; none may be in use. Later requests raise `RuntimeError`."""
        self._is_closed = True
        for connection, _ in list(self._idle):
            connection.close()

    def _request(self, target: str) -> Request:
        return Request(f"{self._url.scheme}://{self._url.netloc}{target}")

    @contextlib.contextmanager
    def _connection(self, connect_seconds: float) -> Iterator[http.client.HTTPConnection]:
        if self._is_closed:
            raise RuntimeError("this client is closed")
        connection = self._reusable() or self._new(connect_seconds)
        try:
            if connection.sock is None:
                connection.connect()
            yield connection
        except BaseException:
            connection.close()
            raise
        if connection.sock is not None and len(self._idle) < _MAX_IDLE:
            self._idle.append((connection, time.monotonic()))
        else:
            connection.close()

    def _reusable(self) -> http.client.HTTPConnection | None:
        """Return the connection that was used last, among those that the server has not closed."""
        with contextlib.suppress(IndexError), selectors.DefaultSelector() as closed:
            while True:
                connection, since = self._idle.pop()
                closed.register(connection.sock, selectors.EVENT_READ)
                if time.monotonic() - since < _MAX_IDLE_SECONDS and not closed.select(0):
                    return connection
                closed.unregister(connection.sock)
                connection.close()
        return None

    def _new(self, seconds: float) -> http.client.HTTPConnection:
        if self._url.scheme == "https":
            return http.client.HTTPSConnection(self._url.netloc, timeout=seconds, context=self._tls)
        return http.client.HTTPConnection(self._url.netloc, timeout=seconds)
