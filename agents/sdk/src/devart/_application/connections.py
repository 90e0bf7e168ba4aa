"""The accounts that an application's customers connect at tool servers."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from devart._application.api import Api, segment
from devart._core import arguments

_PATH = "/api/tool-connections"


@dataclass(frozen=True)
class Connection:
    """A customer's account at a tool server.

    Attributes:
        status: `connected`, `requested` before the first consent, `expired` or `failing`.
    """

    id: str
    server: str
    status: str

    @classmethod
    def from_json(cls, row: Mapping[str, Any]) -> Connection:
        """Parse a response."""
        return cls(row["id"], row["server"], row["status"])


class Connections:
    """Connects customers' accounts: `app.connections`. Take `customer` from your own sign-in."""

    def __init__(self, api: Api) -> None:
        self._api = api

    def authorize(self, server: str, *, customer: str, return_url: str) -> str:
        """Return the consent page, from which the browser returns to `return_url`.

        Never take `return_url` from the customer's request.
        """
        body = {"server": server, "customer": customer, "return_url": return_url}
        return self._api.post(f"{_PATH}/authorize", body, lambda it: str(it["url"]))

    def confirm(self, tool_consent: str, *, customer: str) -> str:
        """Connect the account if this customer started, and return the server's name.

        Args:
            tool_consent: the query parameter of that name with which the browser returned.
            customer: the customer who is at that browser.
        """
        body = {"tool_consent": tool_consent, "customer": customer}
        return self._api.post(f"{_PATH}/confirm", body, lambda it: str(it["server"]))

    def disconnect(self, connection_id: str) -> None:
        """Remove a connection and its tokens."""
        self._api.call("DELETE", f"{_PATH}/{segment('connection_id', connection_id)}", {})

    def list(self, customer: str) -> list[Connection]:
        """Return a customer's connections."""
        filters = {"customer": arguments.identifier("customer", customer)}
        return self._api.pages(_PATH, filters, Connection.from_json, None)
