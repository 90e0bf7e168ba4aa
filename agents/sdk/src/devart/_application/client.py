"""The blocking client of an application."""

from __future__ import annotations

import os
from typing import Any, TypeVar

from devart._application.api import Api
from devart._application.connections import Connections
from devart._application.tasks import Tasks
from devart._application.workflows import Workflows
from devart._core import arguments
from devart._core.json_form import Hook
from devart._transport.transport import Patience, Transport

_AppT = TypeVar("_AppT", bound="Devart")


class Devart:
    """An application's connection to devart, with `tasks`, `workflows` and `connections`.

    It is thread-safe.

    ::

        app = Devart.from_env()
        task = app.tasks.create("Where is my order?", capability="support", customer="c_42")
        print(task.result(timeout=60))

    Args:
        api_url: the API's address, such as `http://127.0.0.1:8080`.
        api_key: the key (`dvs_...`) of a service account with the role supervisor and the scope
            `tasks`, or a supervisor's token.
        retry_seconds: how long a call retries when the API does not respond.
        json_hook: converts values that are not JSON serializable; see `json_form`.
        project: the name of the project; None for the key's own.
    """

    def __init__(
        self,
        api_url: str,
        api_key: str,
        *,
        retry_seconds: float = 30.0,
        json_hook: Hook | None = None,
        project: str | None = None,
    ) -> None:
        api_url, api_key = arguments.api_url(api_url), arguments.api_key(api_key)
        if api_key.startswith("dva_"):
            raise ValueError("api_key is an agent's key: use a service account's key (dvs_...)")
        patience = Patience(retry_seconds=arguments.seconds("retry_seconds", retry_seconds))
        transport = Transport(api_url, api_key, json_hook, arguments.project(project))
        self._api = Api(transport, patience)
        self.tasks = Tasks(self._api)
        self.workflows = Workflows(self._api)
        self.connections = Connections(self._api)

    @classmethod
    def from_env(cls: type[_AppT]) -> _AppT:
        """Create a client from DEVART_API_URL, and DEVART_TOKEN or else DEVART_SERVICE_KEY.

        DEVART_PROJECT, if set, is the `project`.
        """
        return cls(**environment())

    def __enter__(self: _AppT) -> _AppT:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Close the connections after the calls in flight."""
        self._api.transport.close()

    def emit_event(self, name: str, payload: object = None, key: str = "") -> bool:
        """Emit an event for waiting tasks. Return False if one with this name and key exists."""
        body = {"name": name, "key": key, "payload": payload}
        return self._api.post("/api/events", body, lambda it: bool(it["first"]))


def environment() -> dict[str, Any]:
    """Read a client's arguments from the environment. Empty counts as not set."""
    url = os.environ.get("DEVART_API_URL")
    key = os.environ.get("DEVART_TOKEN") or os.environ.get("DEVART_SERVICE_KEY")
    if not (url and key):
        raise ValueError(f"{'DEVART_SERVICE_KEY' if url else 'DEVART_API_URL'} is not set")
    return {"api_url": url, "api_key": key, "project": os.environ.get("DEVART_PROJECT") or None}
