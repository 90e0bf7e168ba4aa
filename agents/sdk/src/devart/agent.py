"""The SDK's front door: a client that can also listen to a message broker."""

from __future__ import annotations

import asyncio
import os
from collections.abc import Callable, Iterable
from typing import Any, TypedDict, TypeVar

from devart._core import arguments
from devart._core.events import refuse_in_event_loop
from devart._core.json_form import Hook
from devart._core.models import Task
from devart._worker.handler import Handler
from devart._worker.source import Pull, TaskSource
from devart._worker.worker import Worker
from devart.client import Client

_AgentT = TypeVar("_AgentT", bound="AgentSDK")


class AgentSDK(Client):
    """An agent's connection to devart: everything in `Client`, plus `start_consuming`.

    Thread-safe. Use it as a context manager, or call `close`.

    Args:
        api_url: the API's address, such as `http://127.0.0.1:8080`.
        api_key: the key that `devart agent register` printed (`dva_...`), or a `task_token`.
        rabbitmq_url: `amqp://host:port/vhost` or `amqps://...`. The agent logs in with its id and
            key unless the URL has a user and password. None long-polls the API instead.
        retry_seconds: how long a call retries when the API does not respond.
        json_hook: converts values that are not JSON serializable; see `json_form`.
        project: the name of the project. The key of another project gets `Forbidden`.
        volatile: the fields of tools' contexts that differ between attempts at the same work, such
            as `request_id`. A user is asked when any other field differs from the recorded call's.
            A tool's changes to variables and attributes with these names are not replayed.
        no_effect_errors: the classes of error that mean no effect in every tool; see `tool`.

    Raises:
        TypeError, ValueError: a URL, the key or a proxy variable is invalid.
    """

    def __init__(  # noqa: PLR0913 - keyword options
        self,
        api_url: str,
        api_key: str,
        rabbitmq_url: str | None = None,
        *,
        retry_seconds: float = 30.0,
        json_hook: Hook | None = None,
        project: str | None = None,
        volatile: Iterable[str] = (),
        no_effect_errors: Iterable[type[Exception]] = (),
    ) -> None:
        super().__init__(
            api_url,
            api_key,
            retry_seconds=retry_seconds,
            json_hook=json_hook,
            project=project,
            volatile=volatile,
            no_effect_errors=no_effect_errors,
        )
        self._rabbitmq_url = None if rabbitmq_url is None else arguments.broker_url(rabbitmq_url)

    @classmethod
    def from_env(
        cls: type[_AgentT],
        *,
        volatile: Iterable[str] = (),
        no_effect_errors: Iterable[type[Exception]] = (),
    ) -> _AgentT:
        """Create a client from DEVART_API_URL, DEVART_API_KEY and, if set, RABBITMQ_URL.

        DEVART_PROJECT, if set, is the `project`.

        Args:
            volatile: as for the constructor.
            no_effect_errors: as for the constructor.

        Raises:
            ValueError: a required variable is missing or empty, or a URL is invalid.
        """
        options: dict[str, Any] = {"volatile": volatile, "no_effect_errors": no_effect_errors}
        # A subclass may have a constructor without them.
        return cls(**environment(), **{name: it for name, it in options.items() if it})

    def start_consuming[PayloadT = Any](  # noqa: PLR0913 - keyword options
        self,
        handler: Callable[[Task[PayloadT]], Any],
        prefetch: int = 1,
        max_tasks: int | None = None,
        *,
        wait_seconds: int = 5,
        heartbeat_seconds: float = 15.0,
        read_payload: Callable[[Any], PayloadT] | None = None,
        abandon_seconds: float = 30.0,
        general_tasks: bool = False,
    ) -> int:
        """Claim tasks and run `handler` on each until stopped. Return how many were claimed.

        With a broker, RabbitMQ messages announce new tasks. While the broker is down the agent
        polls the API, and while the API is down it keeps its messages. See `Worker` for failures
        and shutdown.

        Args:
            handler: a plain or async function that takes a `Task` and returns its result.
            prefetch: how many tasks run at once. Plain handlers run in threads.
            max_tasks: stop after this many tasks; None for no limit.
            wait_seconds: the length of one long poll, 0 to 30. Shutdown can take this long.
            heartbeat_seconds: the interval between heartbeats.
            read_payload: converts the JSON payload, for example to a dataclass. If it raises, the
                task fails permanently.
            abandon_seconds: how long a handler that has lost its lease, as after a timeout, counts
                toward `prefetch`. After that the agent claims another task, while it runs on.
            general_tasks: also take tasks that require no capability. An agent without capabilities
                always does.

        Raises:
            Forbidden: the agent is deactivated.
            RuntimeError: this client is already running or closed, or this thread runs an event
                loop (use `AsyncAgentSDK`), or abandoned handlers keep the agent from working.
            TypeError, ValueError: an argument is invalid.
            Unauthorized: the key is not accepted.
        """
        refuse_in_event_loop()
        return self._work(
            self._consumer_for(
                handler,
                prefetch,
                max_tasks,
                wait_seconds,
                heartbeat_seconds,
                read_payload,
                abandon_seconds,
                general_tasks=general_tasks,
            )
        )

    def _consumer_for(  # noqa: PLR0913, PLR0917 - the options of `start_consuming`
        self,
        handler: Handler,
        prefetch: int,
        max_tasks: int | None,
        wait_seconds: int,
        heartbeat_seconds: float,
        read_payload: Callable[[Any], Any] | None,
        abandon_seconds: float,
        loop: asyncio.AbstractEventLoop | None = None,
        *,
        general_tasks: bool,
    ) -> Worker:
        arguments.whole("prefetch", prefetch, 1)
        source = self._source(prefetch, wait_seconds)
        return self._worker_for(
            handler,
            source,
            max_tasks,
            prefetch,
            heartbeat_seconds,
            read_payload,
            abandon_seconds,
            loop,
            general_tasks=general_tasks,
        )

    def _source(self, prefetch: int, wait_seconds: int) -> TaskSource:
        if self._rabbitmq_url is None:
            return Pull(self, wait_seconds)
        from devart._amqp.push import Push  # noqa: PLC0415 - aio-pika takes a while to import, and most tests need none

        return Push(self, self._rabbitmq_url, prefetch, wait_seconds)


class _Project(TypedDict, total=False):
    project: str


class Environment(_Project):
    """Where to connect to, as the environment says."""

    api_url: str
    api_key: str
    rabbitmq_url: str | None


def environment() -> Environment:
    """Read the environment. Empty counts as not set."""
    found: Environment = {
        "api_url": _required("DEVART_API_URL"),
        "api_key": _required("DEVART_API_KEY"),
        "rabbitmq_url": os.environ.get("RABBITMQ_URL") or None,
    }
    # Only when it is set: a subclass may not take the argument.
    if project := os.environ.get("DEVART_PROJECT"):
        found["project"] = project
    return found


def _required(name: str) -> str:
    value = os.environ.get(name)
    if not value:
        raise ValueError(f"{name} is not set")
    return value
