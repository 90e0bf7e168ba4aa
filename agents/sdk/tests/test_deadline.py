"""An answer that comes in drips is none: nobody waits for it for longer than for any other."""

from __future__ import annotations

import socket
import threading
import time
from collections.abc import Iterator

import pytest

from devart import Client, Unavailable
from devart._transport.transport import Patience
from devart.client import _HEARTBEAT_PATIENCE

_HEAD = b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 500\r\n\r\n"


def _drip(listener: socket.socket) -> None:
    connection, _ = listener.accept()
    with connection:
        connection.recv(65_536)
        try:
            connection.sendall(_HEAD)
            for _ in range(500):
                connection.sendall(b" ")
                time.sleep(0.05)
        except OSError:
            return


@pytest.fixture
def dripping_url() -> Iterator[str]:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=_drip, args=(listener,), daemon=True).start()
        yield f"http://127.0.0.1:{listener.getsockname()[1]}"


def test_an_answer_that_drips_holds_no_thread(
    dripping_url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert _HEARTBEAT_PATIENCE.retry_seconds == 0
    monkeypatch.setattr("devart.client._HEARTBEAT_PATIENCE", Patience(0.5, 0.0))
    with Client(dripping_url, "dva_key") as client, pytest.raises(Unavailable) as error:
        client.heartbeat()
    # Whoever had waited for the last drip would have understood nothing of it.
    assert error.value.code == "no_answer"
