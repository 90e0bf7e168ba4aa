"""HTTP to the API: authentication, exact JSON, typed errors, retries."""

from __future__ import annotations

import functools
import ssl
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from http.cookiejar import CookieJar
from typing import Any

import httpx

from devart._core import arguments, exact_json
from devart._core.backoff import delay_seconds
from devart._core.errors import DevartError, ServerError, Unavailable, error_from_problem
from devart._core.json_form import Hook
from devart._core.logs import get_logger
from devart._core.version import VERSION
from devart._transport.answer_size import read_limited, save_limited
from devart._transport.answers import read_answer
from devart._transport.connections import Connections
from devart._transport.direct import ERRORS, Direct, Response
from devart._transport.pool import Pool
from devart._transport.proxies import is_direct, is_loopback, proxy_variables
from devart._transport.server_version import CHECK_PATH, VersionCheck
from devart._transport.transfers import Download, Upload

_log = get_logger("devart.transport")

# 500 is among them: during a restart of the database or an upgrade it may pass. 408 is devart's own
# when a request took too long.
_RETRIED_STATUSES = frozenset({408, 425, 429, 500, 502, 503, 504})
# The request itself is too large, whoever says so: the same one never gets through.
_TOO_LARGE = frozenset({413, 414, 431})
_NO_VERDICTS = frozenset({"no_answer", "not_devart", "unexpected_answer"})
_PROBLEM = "application/problem+json"
_ARCHIVE = "application/x-tar"
BINARY = "application/octet-stream"
_FILES = (_ARCHIVE, BINARY, "application/gzip")
_CONNECT_SECONDS = 5.0

type _Response = httpx.Response | Response


@dataclass(frozen=True)
class Patience:
    """How long one call may take.

    Attributes:
        answer_seconds: how long one attempt may take, to the last byte of its answer.
        retry_seconds: for how long after the first attempt to start further ones; 0 means one
            attempt only.
    """

    answer_seconds: float = 15.0
    retry_seconds: float = 30.0


ONE_ATTEMPT = Patience(retry_seconds=0.0)


class Transport:
    """Sends requests as one agent. Safe to use from several threads, and after a fork.

    Any request may be sent more than once, since a lost answer looks like a lost request. Callers
    pass only what the API applies once however often it arrives, or what it refuses the second
    time.

    What a proxy answers while devart is away (a page, a redirect, any status) is no verdict: it is
    an answer that did not come, and is asked for again. A verdict of devart's is a problem document
    (`application/problem+json`) with a `code`; its consent names what was asked for, so that
    `read` understands it.
    """

    def __init__(
        self, api_url: str, api_key: str, hook: Hook | None = None, project: str | None = None
    ) -> None:
        self.api_url = api_url
        self.api_key = api_key
        """As which agent requests are sent."""
        self._headers = {
            **_credential(api_key),
            "User-Agent": f"devart-python/{VERSION}",
            "Content-Type": "application/json",
        }
        if project is not None:
            self._headers["X-Devart-Project"] = project
        self.version_check = VersionCheck(api_url)
        self._hook = hook
        self._closed = False
        self._connections = self._open()
        # Of the process that this one was forked from. Only to keep them from being collected,
        # which would close them.
        self._inherited: list[Connections] = []

    def close(self) -> None:
        """Close the connections, behind the last call that is under way."""
        self._closed = True
        self._connections.close()

    @contextmanager
    def in_use(self) -> Iterator[None]:
        """Keep the connections open for the length of a block, which may end in another thread.

        Raises:
            RuntimeError: it is closed.
        """
        with self._of_this_process().in_use():
            yield

    def client_options(self) -> dict[str, Any]:
        """Return the arguments of an httpx client for the API."""
        return {
            "base_url": self.api_url,
            "headers": self._headers,
            "verify": _tls(),
            # A proxy's loopback is not this machine's.
            "trust_env": not is_loopback(self.api_url),
        }

    def _open(self) -> Connections:
        def direct(cookies: CookieJar) -> Direct | None:
            url = self.api_url
            return Direct(url, self._headers, _tls(), cookies) if is_direct(url) else None

        return Connections(Pool(self._connect, direct))

    def _connect(self) -> httpx.Client:
        try:
            return httpx.Client(**self.client_options())
        except (ImportError, ValueError, httpx.InvalidURL) as error:
            raise ValueError(
                f"cannot use the proxy in {' or '.join(proxy_variables())}: unset the variable or "
                "give an http:// proxy. A socks5:// proxy needs `pip install 'httpx[socks]'`"
            ) from error

    def _of_this_process(self) -> Connections:
        if self._connections.inherited:
            if self._closed:
                raise RuntimeError("this client is closed")
            self._inherited.append(self._connections)
            self._connections = self._open()
        return self._connections

    def encode(self, body: object) -> bytes:
        """Return a body as a request sends it."""
        return exact_json.encode(body, self._hook)

    def request(
        self,
        method: str,
        path: str,
        body: object,
        patience: Patience,
        headers: dict[str, str],
        read: Callable[[Any], Any] = lambda answer: answer,
    ) -> Any:
        """Send a request and return what `read` makes of the decoded answer.

        That is None when it has no content, and bytes for a file. One that `read` does not
        understand is asked for again. A `body` of bytes is sent as it is, by default as an archive.
        An `Upload` or a `Download` is streamed.

        Raises:
            DevartError: the API refused, or did not answer within `patience`.
            RuntimeError: it is closed.
            TypeError, ValueError: `body` has no JSON form, or `path` or `headers` cannot be sent.
        """
        download = None
        if isinstance(body, Download):
            download, body = body, None
        elif isinstance(body, Upload):
            headers = {**headers, "Content-Length": str(body.path.stat().st_size)}
        is_archive = isinstance(body, (bytes, Upload))
        request = {
            "method": method,
            "url": path,
            "content": body if is_archive else self.encode(body),
            "headers": {"Content-Type": _ARCHIVE, **headers} if is_archive else headers,
        }
        with self._of_this_process().in_use() as pool:
            is_json = not (is_archive or download or "Accept" in headers or method == "GET")

            def attempt() -> Any:
                if is_json and pool.direct is not None:
                    return _attempt_directly(pool.direct, request, patience.answer_seconds)
                with pool.borrow() as http:
                    return _attempt(http, request, patience.answer_seconds, download)

            return self._until_answered(pool, request, patience, read, attempt)

    def check_version(self) -> None:
        """Try the version check once, before a request that does not go through `request`."""
        with self._of_this_process().in_use() as pool, pool.borrow() as http:
            self._check_version(http, Patience.answer_seconds)

    def _check_version(self, http: httpx.Client, seconds: float) -> None:
        def read_headers() -> httpx.Headers:
            timeout = httpx.Timeout(seconds, connect=_CONNECT_SECONDS)
            deadline = time.monotonic() + seconds
            try:
                with http.stream("GET", CHECK_PATH, timeout=timeout) as response:
                    read_limited(response, deadline)
            except (httpx.RequestError, httpx.InvalidURL) as error:  # the URL of a redirect
                raise no_response(error) from error
            return response.headers

        self.version_check.run(read_headers, seconds)

    def _until_answered(
        self,
        pool: Pool,
        request: dict[str, Any],
        patience: Patience,
        read: Callable[[Any], Any],
        send: Callable[[], Any],
    ) -> Any:
        give_up_at = time.monotonic() + patience.retry_seconds
        attempt = 0
        while True:
            try:
                if self.version_check.is_due:
                    with pool.borrow() as http:
                        # A request that cannot be sent must fail at once, also during an outage.
                        _built(http, request, http.timeout)
                        self._check_version(http, patience.answer_seconds)
                answer = send()
                self.version_check.accept()
                return read_answer(read, answer)
            except DevartError as error:
                error.path = request["url"]
                left = give_up_at - time.monotonic()
                if not may_pass(error) or left <= 0:
                    raise
                # Told to wait for longer than there is patience: there is one more attempt, at the
                # end. It may have been one proxy of several that said so.
                pause = min(max(delay_seconds(attempt), error.retry_after_seconds or 0.0), left)
                said = (request["method"], request["url"], error, pause)
                _log.info("%s %s: %s; next attempt in %.1f s", *said)
            time.sleep(pause)
            attempt += 1


def _credential(api_key: str) -> dict[str, str]:
    """Return the header for an agent's key; for a token, which has points, or a script's key."""
    if "." in api_key or api_key.startswith("dvs_"):
        return {"Authorization": f"Bearer {api_key}"}
    return {"X-Agent-Key": api_key}


@functools.cache
def _tls() -> ssl.SSLContext:
    """Read whom this machine trusts, once for all clients of the process and for forked ones."""
    return httpx.create_ssl_context()


def _attempt(
    http: httpx.Client, request: dict[str, Any], answer_seconds: float, download: Download | None
) -> Any:
    built = _built(http, request, httpx.Timeout(answer_seconds, connect=_CONNECT_SECONDS))
    deadline = time.monotonic() + answer_seconds
    try:
        response = http.send(built, stream=True)
        if download and response.is_success and any(_is_of_type(response, it) for it in _FILES):
            return save_limited(response, deadline, download.path)
        read_limited(response, deadline)
    except (httpx.RequestError, httpx.InvalidURL) as error:  # the URL of a redirect
        raise no_response(error) from error
    if not response.is_success:
        raise _refusal(response)
    if download:
        raise _not_devart(response)
    if built.headers.get("Accept") == BINARY and _is_of_type(response, BINARY):
        return response.content
    return _decoded(response)


def _attempt_directly(direct: Direct, request: dict[str, Any], answer_seconds: float) -> Any:
    _check_headers(request)
    try:
        response = direct.send(
            request["method"],
            request["url"],
            request["content"],
            request["headers"],
            connect_seconds=_CONNECT_SECONDS,
            answer_seconds=answer_seconds,
        )
    except ERRORS as error:
        raise no_response(error) from error
    if not response.is_success:
        raise _refusal(response)
    return _decoded(response)


def no_response(error: Exception) -> Unavailable:
    """Return the SDK's error for one of an HTTP client."""
    cause = str(error) or type(error).__name__
    return Unavailable(f"no response from the API: {cause}", code="no_answer")


def check_response(response: httpx.Response, media_type: str) -> None:
    """Raise unless the response is a success of this type. An error's body must have been read."""
    if not response.is_success:
        raise _refusal(response)
    if not _is_of_type(response, media_type):
        raise _not_devart(response)


def _built(http: httpx.Client, request: dict[str, Any], timeout: httpx.Timeout) -> httpx.Request:
    """Build a request. One that cannot be sent is the caller's fault: no patience would help."""
    _check_headers(request)
    try:
        return http.build_request(**request, timeout=timeout)
    except httpx.InvalidURL as error:
        raise ValueError(f"the request cannot be sent: {error}") from error


def _check_headers(request: dict[str, Any]) -> None:
    # An HTTP client looks at them only once it is connected.
    for name, value in request["headers"].items():
        arguments.header(f"the header {name}", value)


def _decoded(response: _Response) -> Any:
    if response.status_code == httpx.codes.NO_CONTENT:
        return None
    if _is_of_type(response, _ARCHIVE):
        return response.content
    if not _is_of_type(response, "application/json"):
        raise _not_devart(response)
    try:
        return exact_json.decode(response.content)
    except ValueError as error:
        raise ServerError(
            "the API's response is not JSON", status=response.status_code, code="unexpected_answer"
        ) from error


def _refusal(response: _Response) -> DevartError:
    if response.status_code in _TOO_LARGE:
        error = error_from_problem(response.status_code, _problem(response))
    elif "code" in (problem := _problem(response)):
        error = error_from_problem(response.status_code, problem)
    else:
        error = _not_devart(response)
    error.retry_after_seconds = _seconds(response.headers.get("Retry-After"))
    return error


def _problem(response: _Response) -> Mapping[str, Any]:
    """Read devart's own words; nothing when the answer is somebody else's."""
    if not _is_of_type(response, _PROBLEM):
        return {}
    try:
        problem = exact_json.decode(response.content)
    except ValueError:
        return {}
    return problem if isinstance(problem, Mapping) else {}


def _not_devart(response: _Response) -> Unavailable:
    return Unavailable(
        f"status {response.status_code} came from a proxy or another server, not from devart: "
        "check the API's URL",
        status=response.status_code,
        code="not_devart",
    )


def _is_of_type(response: _Response, media_type: str) -> bool:
    given: str = response.headers.get("Content-Type", "")
    return given.split(";", maxsplit=1)[0].strip().lower() == media_type


def _seconds(header: str | None) -> float | None:
    """Read Retry-After in its form in seconds; the other, a date, is left to the backoff."""
    return float(header) if header and header.isdecimal() else None


def may_pass(error: DevartError) -> bool:
    """Return whether the request is worth repeating."""
    if error.code == "no_gateway":  # a missing setting, although its status is 503
        return False
    return error.status in _RETRIED_STATUSES or error.code in _NO_VERDICTS
