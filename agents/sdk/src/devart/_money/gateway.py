"""Pointing a model client at devart's gateway."""

from __future__ import annotations

import functools
import importlib.metadata
import json
import os
from collections.abc import Mapping
from typing import Any, TypedDict, cast
from urllib.parse import quote

from devart._core import arguments
from devart._core.errors import Unavailable
from devart._core.logs import get_logger
from devart._core.models import Task
from devart._core.task_in_hand import task_in_hand
from devart._money.current_key import CurrentHeaders, CurrentKey, header_auth
from devart._transport.calls import Calls
from devart._transport.proxies import proxy_in_the_way
from devart._transport.transport import Transport

_log = get_logger("devart.gateway")

# The names of the gateway's tool servers that this process uses.
tool_servers: set[str] = set()


class GatewayOptions(TypedDict):
    """Keyword arguments for `OpenAI(...)`, `Anthropic(...)` and their async variants."""

    base_url: str
    api_key: str


class Gateway(Calls):
    """Access to the model gateway. A part of `Client`."""

    _transport: Transport

    def gateway(self, task: Task[Any] | None = None) -> GatewayOptions:
        """Return the arguments that make a model client call devart's gateway.

        ::

            client = OpenAI(**sdk.gateway())

        The gateway reserves each call against the budgets, records it with the task, and replays
        it for $0 after a crash or a wait. If a call is over budget, the task waits for approval
        without using a retry, then runs again.

        Create the client once, outside the handler: it finds the current task at each request.
        `api_key` is then a function, and `default_headers` is set too. `DEVART_GATEWAY_URL`
        overrides the address that the API reports.

        Args:
            task: binds the client to this attempt of one task, for threads that have no current
                task and for clients other than those of `openai` and `anthropic`.

        Raises:
            LeaseLost: the task is no longer this agent's.
            Unavailable: the API has no gateway configured (`no_gateway`).
        """
        if task is not None:
            url, fixed = self._request_access(task)
            return {"base_url": f"{url}/v1", "api_key": fixed}
        creator = task_in_hand()
        url, text = self._request_access(creator) if creator else (self._address(), "no-task")
        key = CurrentKey(text)
        # A client that a handler created also works in that handler's plain threads.
        key.lookup = lambda: self._key(task_in_hand() or creator, "gateway(task=task)")
        options: dict[str, Any] = {"base_url": f"{url}/v1", "api_key": key}
        if creator is None:
            # LangChain takes any string for a fixed key, even a callable one.
            options["api_key"] = key.__call__
            options["default_headers"] = CurrentHeaders(key.lookup)
        return cast(GatewayOptions, options)

    def mcp_server(self, name: str, task: Task[Any] | None = None) -> Any:
        """Return a dict with the `url` and `auth` of a tool server behind the gateway.

        ::

            MCPServerStreamableHttp(sdk.mcp_server("git"), client_session_timeout_seconds=120)

        `auth` is an `Auth` of httpx and httpx2. A client can connect outside a task, but it lists
        and calls tools only in one.

        Args:
            name: the server's name in the gateway's configuration.
            task: None for the task that is current at each request.

        Raises:
            Unavailable: the API has no gateway configured (`no_gateway`).
        """
        path = quote(arguments.identifier("name", name), safe="")
        tool_servers.add(name)

        def find(body: bytes) -> dict[str, str]:
            found = task or task_in_hand()
            if found is None and not json.loads(body or "{}").get("method", "").startswith(
                "tools/"
            ):
                return {"Authorization": f"Bearer {self._transport.api_key}"}
            key = self._key(found, "mcp_server(name, task=task)")
            return {"Authorization": f"Bearer {key}", **_enclosing_header(found)}

        return {"url": f"{self._address()}/mcp/{path}", "auth": header_auth(find, self._in_thread)}

    def _key(self, task: Task[Any] | None, remedy: str) -> str:
        if task is None:
            raise RuntimeError(
                "the gateway was called in a thread that has no current task: create the client "
                f"inside the handler with sdk.{remedy}"
            )
        if task.attempt_state.interruption is not None:
            raise task.attempt_state.interrupt(task.attempt_state.interruption)
        return task.attempt_state.gateway_key or self._request_access(task)[1]

    def _request_access(self, task: Task[Any]) -> tuple[str, str]:
        path, body = f"/api/tasks/{task.id}/gateway", {"lease_token": task.lease_token}
        url, key = self._call("POST", path, body, read=_access)
        task.attempt_state.gateway_key = key
        return _root(url), key

    def _address(self) -> str:
        url = os.environ.get("DEVART_GATEWAY_URL") or self._reported_address
        return _root(url)

    @functools.cached_property
    def _reported_address(self) -> str:
        url: str | None = self._call("GET", "/api/gateway", None, read=lambda it: it["url"])
        if url is None:
            detail = "no model gateway is configured: set GATEWAY_URL for the API"
            raise Unavailable(detail, code="no_gateway")
        return url


def _enclosing_header(task: Task[Any] | None) -> dict[str, str]:
    """Name the steps and tools around a call to a tool server, if this is the caller's context."""
    if task is None or task is not task_in_hand() or not _mcp_keeps_context():
        return {}
    names = [work.call_id or work.key for work in task.attempt_state.enclosing()]
    return {"X-Devart-Within": json.dumps(names)}


@functools.cache
def _mcp_keeps_context() -> bool:
    """Version 1 of the `mcp` package sends each request in the context that connected."""
    try:
        return not importlib.metadata.version("mcp").startswith("1.")
    except importlib.metadata.PackageNotFoundError:
        return True


def _access(response: Mapping[str, Any]) -> tuple[str, str]:
    return response["base_url"], response["api_key"]


def _root(reported: str) -> str:
    url = (os.environ.get("DEVART_GATEWAY_URL") or reported).rstrip("/").removesuffix("/v1")
    if variable := proxy_in_the_way(url):
        _warn_once(variable, url)
    return url


@functools.cache
def _warn_once(variable: str, url: str) -> None:
    _log.warning(
        "%s is set, so model clients will send calls for %s to that proxy. "
        "Set NO_PROXY=127.0.0.1,localhost to reach the gateway directly.",
        variable,
        url,
    )
