"""Pointing a model client at devart's gateway."""

from __future__ import annotations

import functools
import os
from collections.abc import Mapping
from typing import Any, TypedDict

from devart._core.errors import NotFound
from devart._core.logs import get_logger
from devart._core.models import Task
from devart._core.task_in_hand import task_in_hand
from devart._transport.calls import Calls
from devart._transport.proxies import proxy_in_the_way

_log = get_logger("devart.gateway")


class GatewayOptions(TypedDict):
    """Keyword arguments for `OpenAI(...)`, `Anthropic(...)` and their async variants."""

    base_url: str
    api_key: str


class Gateway(Calls):
    """Access to the model gateway. A part of `Client`."""

    def gateway(self, task: Task[Any] | None = None) -> GatewayOptions:
        """Return the base URL and key that make a model client call devart's gateway for a task.

        ::

            client = OpenAI(**sdk.gateway(task))

        The gateway reserves each call against the budgets, records it with the task, and replays
        it for $0 after a crash or a wait. If a call is over budget, let the client's exception
        propagate: the task waits for approval without using a retry, then runs again.

        The key is valid as long as the task's lease, so create one client per task.
        `DEVART_GATEWAY_URL` overrides the address that the API reports.

        Args:
            task: the task to bill; None for the running handler's task.

        Raises:
            LeaseLost: the task is no longer this agent's.
            NotFound: the API is older than 0.4.0.
            RuntimeError: no task is given and no handler is running in this thread.
            Unavailable: the API has no gateway configured (`no_gateway`).
        """
        task = task or task_in_hand()
        if task is None:
            raise RuntimeError("gateway() needs a task outside of a handler: call gateway(task)")
        path, body = f"/api/tasks/{task.id}/gateway", {"lease_token": task.lease_token}
        try:
            options: GatewayOptions = self._call("POST", path, body, read=_options)
        except NotFound as error:
            error.detail += "; the model gateway needs devart 0.4.0 or later"
            raise
        if url := os.environ.get("DEVART_GATEWAY_URL"):
            options["base_url"] = url.rstrip("/").removesuffix("/v1") + "/v1"
        if variable := proxy_in_the_way(options["base_url"]):
            _warn_once(variable, options["base_url"])
        return options


def _options(response: Mapping[str, Any]) -> GatewayOptions:
    return {"base_url": response["base_url"], "api_key": response["api_key"]}


@functools.cache
def _warn_once(variable: str, url: str) -> None:
    _log.warning(
        "%s is set, so model clients will send calls for %s to that proxy. "
        "Set NO_PROXY=127.0.0.1,localhost to reach the gateway directly.",
        variable,
        url,
    )
