"""A local HTTP listener in place of the API and the gateway.

An agent's module creates its clients once, on import, so the address lasts as long as the process.
"""

from __future__ import annotations

import contextlib
import functools
import json
import os
import socketserver
import threading
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler
from typing import Any

from devart._core.version import VERSION
from devart._transport.server_version import CHECK_PATH

KEY = "dva_offline"

Responder = Callable[[str, bytes], tuple[str, bytes]]
"""Takes a request's path and body, and returns a content type and a body."""


def offline_environment() -> dict[str, str]:
    """Return the environment variables that connect an agent to `Recording` instead of devart.

    Set them before importing the agent, for example in `conftest.py`::

        os.environ.update(offline_environment())
    """
    exempt = os.environ.get("no_proxy") or os.environ.get("NO_PROXY")
    no_proxy = exempt if exempt == "*" else ",".join(filter(None, [exempt, "127.0.0.1"]))
    return {
        "DEVART_API_URL": listener().url,
        "DEVART_GATEWAY_URL": listener().url,
        "DEVART_API_KEY": KEY,
        "RABBITMQ_URL": "",
        "NO_PROXY": no_proxy,
        "no_proxy": no_proxy,
    }


class Listener(socketserver.ThreadingTCPServer):
    """Passes requests to the recording that is running."""

    daemon_threads = True
    request_queue_size = 128

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        self.respond: Responder = _refuse
        self._in_use = threading.Lock()

    @contextlib.contextmanager
    def serving(self, respond: Responder) -> Iterator[None]:
        """Use a responder for the length of a block."""
        if not self._in_use.acquire(blocking=False):
            raise RuntimeError("a process can run only one Recording at a time")
        self.respond = respond
        try:
            yield
        finally:
            self.respond = _refuse
            self._in_use.release()


@functools.cache
def listener() -> Listener:
    """Return this process's listener, starting it if necessary."""
    server = Listener()
    threading.Thread(target=server.serve_forever, name="devart-recording", daemon=True).start()
    return server


def _refuse(path: str, _: bytes) -> tuple[str, bytes]:
    raise RuntimeError(
        f"{path} was called outside Recording.run. If the agent starts when it is imported, put "
        'start_consuming under `if __name__ == "__main__":`'
    )


def _health(_path: str, _body: bytes) -> tuple[str, bytes]:
    return "application/json", b'{"status":"ok"}'


class _Handler(BaseHTTPRequestHandler):
    """Uses HTTP/1.0, so that a shared async client keeps no connection of a closed event loop."""

    server: Listener

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        respond = _health if self.path == CHECK_PATH else self.server.respond
        try:
            status, (kind, content) = 200, respond(self.path, body)
        except Exception as error:
            # The SDK reads `detail` and model clients read `error`. Neither retries a 400.
            text = str(error)
            problem = {"code": "invalid_argument", "detail": text, "error": {"message": text}}
            status, kind, content = 400, "application/problem+json", json.dumps(problem).encode()
        with contextlib.suppress(ConnectionError):  # A client may cancel its request.
            self.send_response(status)
            self.send_header("Devart-Version", VERSION)
            self.send_header("Content-Type", kind)
            self.send_header("Content-Length", str(len(content)))
            self.end_headers()
            self.wfile.write(content)

    do_GET = do_PUT = do_DELETE = do_POST

    def log_message(self, *_: Any) -> None:
        """Keep requests out of the test's output."""
