"""What all workers share: an order, the protocol in which they get it, and the model call."""

import http.client
import json
import sys
import uuid
from collections.abc import Callable
from typing import NamedTuple
from urllib.parse import urlsplit


class Order(NamedTuple):
    """Run `tasks` tasks, `at_once` at a time, each with `count` pieces of `work`.

    `work` is step, async_step, pure_tool, once_tool or turn. A result has `size` characters. Each
    task is replayed `replays` times after its last piece.
    """

    work: str
    count: int
    tasks: int = 1
    at_once: int = 1
    size: int = 0
    replays: int = 0


def serve(run: Callable[[Order], None]) -> None:
    """Run each order on standard input, and print a line when it is done."""
    for line in sys.stdin:
        run(Order(**json.loads(line)))
        print("done", flush=True)


class Model:
    """Sends chat requests of 4 kB over one connection."""

    def __init__(self, base_url: str) -> None:
        self._connection = http.client.HTTPConnection(urlsplit(base_url).netloc)

    def ask(self, key: str) -> str:
        """Return the reply to a new message."""
        message = {"role": "user", "content": f"{uuid.uuid4()} {'word ' * 800}"}
        body = json.dumps({"model": "bench", "messages": [message], "max_tokens": 100})
        headers = {"Authorization": f"Bearer {key}", "Content-Type": "application/json"}
        self._connection.request("POST", "/v1/chat/completions", body, headers)
        reply = json.load(self._connection.getresponse())
        return str(reply["choices"][0]["message"]["content"])[:100]

    def close(self) -> None:
        """Close the connection."""
        self._connection.close()
