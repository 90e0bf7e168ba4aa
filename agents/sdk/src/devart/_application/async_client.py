"""An application's client for asyncio. Short calls run in threads; waits and streams do not."""

from __future__ import annotations

import asyncio
import functools
from collections.abc import AsyncGenerator, Callable, Coroutine
from typing import Any, Concatenate, TypeVar

from devart._application.client import Devart, environment
from devart._application.connections import Connections
from devart._application.events import Events, StreamEvent
from devart._application.tasks import TaskHandle, Tasks
from devart._application.workflows import WorkflowRun, Workflows, completed
from devart._core.json_form import Hook
from devart._core.models import TaskRecord

_AppT = TypeVar("_AppT", bound="AsyncDevart")


def _converted[**P, T, R](
    method: Callable[Concatenate[Any, P], T], convert: Callable[[T], R]
) -> Callable[Concatenate[Any, P], Coroutine[Any, Any, R]]:
    @functools.wraps(method)
    async def call(self: Any, /, *args: P.args, **kwargs: P.kwargs) -> R:
        return convert(await asyncio.to_thread(method, self._blocking, *args, **kwargs))

    return call


def _awaited[**P, T](
    method: Callable[Concatenate[Any, P], T],
) -> Callable[Concatenate[Any, P], Coroutine[Any, Any, T]]:
    return _converted(method, lambda result: result)


class AsyncTaskHandle:
    """`TaskHandle` with methods to await."""

    def __init__(self, blocking: TaskHandle) -> None:
        self._blocking = blocking
        self.id = blocking.id

    def __repr__(self) -> str:
        return f"<AsyncTaskHandle {self.id}>"

    @property
    def record(self) -> TaskRecord:
        """The task's state when it was last read."""
        return self._blocking.record

    refresh = _awaited(TaskHandle.refresh)
    question = _awaited(TaskHandle.question)
    answer = _awaited(TaskHandle.answer)
    cancel = _awaited(TaskHandle.cancel)
    access_token = _awaited(TaskHandle.access_token)
    files = _awaited(TaskHandle.files)
    read_file = _awaited(TaskHandle.read_file)

    async def result(self, timeout: float | None = None) -> Any:
        """Wait for the result; see `TaskHandle.result`. Cancelling this leaves the task running."""
        [row] = [row async for row in self._blocking._ending(timeout).run_async()]
        return self._blocking._result_in(row)

    def stream(self, after: str | None = None) -> AsyncGenerator[StreamEvent]:
        """Return the task's events for `async for`; see `TaskHandle.stream`."""
        return Events(self._blocking._api, self.id, after).run_async()


def _handles(tasks: list[TaskHandle]) -> list[AsyncTaskHandle]:
    return [AsyncTaskHandle(task) for task in tasks]


class AsyncTasks:
    """`Tasks` with methods to await."""

    def __init__(self, blocking: Tasks) -> None:
        self._blocking = blocking

    create = _converted(Tasks.create, AsyncTaskHandle)
    get = _converted(Tasks.get, AsyncTaskHandle)
    transcripts = _awaited(Tasks.transcripts)
    list = _converted(Tasks.list, _handles)


class AsyncWorkflows:
    """`Workflows` with methods to await."""

    def __init__(self, blocking: Workflows) -> None:
        self._blocking = blocking

    run = _awaited(Workflows.run)
    get = _awaited(Workflows.get)
    cancel = _awaited(Workflows.cancel)

    async def wait(self, run_id: str, timeout: float | None = None) -> WorkflowRun:
        """Wait until a run has completed; see `Workflows.wait`."""
        [row] = [row async for row in self._blocking._ending(run_id, timeout).run_async()]
        return completed(row)


class AsyncConnections:
    """`Connections` with methods to await."""

    def __init__(self, blocking: Connections) -> None:
        self._blocking = blocking

    authorize = _awaited(Connections.authorize)
    confirm = _awaited(Connections.confirm)
    disconnect = _awaited(Connections.disconnect)
    list = _awaited(Connections.list)


class AsyncDevart:
    """`Devart` for asyncio programs, with the same arguments and methods, awaited."""

    def __init__(
        self,
        api_url: str,
        api_key: str,
        *,
        retry_seconds: float = 30.0,
        json_hook: Hook | None = None,
        project: str | None = None,
    ) -> None:
        self._blocking = Devart(
            api_url, api_key, retry_seconds=retry_seconds, json_hook=json_hook, project=project
        )
        self.tasks = AsyncTasks(self._blocking.tasks)
        self.workflows = AsyncWorkflows(self._blocking.workflows)
        self.connections = AsyncConnections(self._blocking.connections)

    @classmethod
    def from_env(cls: type[_AppT]) -> _AppT:
        """Create a client as `Devart.from_env` does."""
        return cls(**environment())

    async def __aenter__(self: _AppT) -> _AppT:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    close = _awaited(Devart.close)
    emit_event = _awaited(Devart.emit_event)
