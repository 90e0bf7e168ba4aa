"""The requests that the parts of an application's client share."""

from __future__ import annotations

import uuid
from collections.abc import Callable, Mapping
from typing import Any, TypeVar
from urllib.parse import quote, urlencode

from devart._core import arguments
from devart._transport.pages import read_pages
from devart._transport.transport import Patience, Transport
from devart._turns.files import Files

_T = TypeVar("_T")


class Api:
    """A transport and how long it retries."""

    def __init__(self, transport: Transport, patience: Patience) -> None:
        self.transport = transport
        self.patience = patience
        self.files = Files(self.call, patience)

    def call(
        self,
        method: str,
        path: str,
        body: object,
        patience: Patience | None = None,
        headers: dict[str, str] | None = None,
        *,
        read: Callable[[Any], Any] = lambda response: response,
    ) -> Any:
        """Send a request; see `Transport.request`."""
        return self.transport.request(
            method, path, body, patience or self.patience, headers or {}, read
        )

    def get(self, path: str, read: Callable[[Any], _T]) -> _T:
        """Read one thing."""
        found: _T = self.call("GET", path, None, read=read)
        return found

    def post(
        self,
        path: str,
        body: object,
        read: Callable[[Any], _T],
        key: str | None = None,
        traceparent: str | None = None,
    ) -> _T:
        """Make a change once, however often the request is retried."""
        key = arguments.idempotency_key("key", key) or str(uuid.uuid4())
        headers = given({"Idempotency-Key": key, "traceparent": traceparent})
        found: _T = self.call("POST", path, body, None, headers, read=read)
        return found

    def pages(
        self, path: str, filters: Mapping[str, Any], read: Callable[[Any], _T], limit: int | None
    ) -> list[_T]:
        """Read a list."""
        query = given(filters)
        return read_pages(lambda at: self.get(f"{path}?{urlencode(query | at)}", dict), read, limit)


def given(fields: Mapping[str, Any]) -> dict[str, Any]:
    """Leave out the fields that are None."""
    return {name: value for name, value in fields.items() if value is not None}


def segment(name: str, value: object) -> str:
    """Return an id as a part of a path."""
    if (found := arguments.identifier(name, value)) in (".", ".."):
        raise ValueError(f"{name} must be a UUID")
    return quote(found, safe="")
