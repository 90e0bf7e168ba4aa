"""The SDK for coroutines: the same calls, awaited, and handlers on the caller's event loop."""

from __future__ import annotations

import asyncio
import functools
import os
import threading
from collections.abc import Callable, Coroutine, Generator, Iterable
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext, suppress
from decimal import Decimal
from types import TracebackType
from typing import Any, Concatenate, TypeVar, overload

from devart._core.json_form import Hook
from devart._core.logs import get_logger
from devart._core.models import Task, Units
from devart._core.task_in_hand import NoTask, task_in_hand
from devart._core.threads import in_thread
from devart._money.gateway import GatewayOptions
from devart._money.spend import Spend
from devart._sandbox.sandbox import Sandbox
from devart._steps.steps import Step
from devart._tools.tools import Tools
from devart._workspaces.disk.scanner import DEFAULT_EXCLUDE
from devart.agent import AgentSDK, environment

_log = get_logger("devart.async_agent")

_AgentT = TypeVar("_AgentT", bound="AsyncAgentSDK")

# A long poll and each task in hand may need one at the same time.
_MAX_THREADS = 64
_SIGNAL_POLL_SECONDS = 0.5


def _in_thread[**P, T](
    method: Callable[Concatenate[AgentSDK, P], T],
) -> Callable[Concatenate[AsyncAgentSDK, P], Coroutine[Any, Any, T]]:
    """Make of a method that blocks one that is awaited."""

    @functools.wraps(method)
    async def call(self: AsyncAgentSDK, /, *args: P.args, **kwargs: P.kwargs) -> T:
        return await self.in_thread(functools.partial(method, self.sdk, *args, **kwargs))

    return call


class _AwaitableOptions(dict[str, Any]):
    def __await__(self) -> Generator[None, None, dict[str, Any]]:
        yield from ()
        return dict(self)


class AsyncAgentSDK(Tools):
    """`AgentSDK` for asyncio programs, with the same arguments and methods, awaited.

    ::

        async with AsyncAgentSDK("http://127.0.0.1:8080", "dva_...") as sdk:
            await sdk.start_consuming(handle, prefetch=10)

    Use `spend`, `step` and `sandbox` with `async with`. Each call runs in a thread and finishes
    there even if it is cancelled. Tasks that a cancelled `claim` or `start` receives are requeued.

    Attributes:
        sdk: the underlying blocking client.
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
        self.sdk = AgentSDK(
            api_url,
            api_key,
            rabbitmq_url,
            retry_seconds=retry_seconds,
            json_hook=json_hook,
            project=project,
            volatile=volatile,
            no_effect_errors=no_effect_errors,
        )
        self._threads: ThreadPoolExecutor | None = None
        self._process_id = os.getpid()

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

    async def __aenter__(self: _AgentT) -> _AgentT:
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        await self.close()

    async def close(self) -> None:
        """Close the connections after the calls in flight, without waiting for them."""
        threads, self._threads = self._executor(), None
        await in_thread(self.sdk.close, threads=lambda: threads)
        # What is in hand or goes back may still need threads, and gets others.
        threads.shutdown(wait=False)

    def stop(self) -> bool:
        """Make `start_consuming` return once the running tasks finish. Not a coroutine.

        Returns:
            Whether the agent was running.
        """
        return self.sdk.stop()

    async def start_consuming[PayloadT = Any](  # noqa: PLR0913 - keyword options
        self,
        handler: Callable[[Task[PayloadT]], Any],
        prefetch: int = 1,
        max_tasks: int | None = None,
        *,
        wait_seconds: int = 5,
        heartbeat_seconds: float = 15.0,
        read_payload: Callable[[Any], PayloadT] | None = None,
        signals: bool = False,
        abandon_seconds: float = 30.0,
        general_tasks: bool = False,
    ) -> int:
        """Claim tasks and run `handler` on each until stopped. Return how many were claimed.

        Async handlers run on the caller's event loop, plain ones in threads. Heartbeats continue
        while the loop is blocked. Cancelling this coroutine cancels the handlers and requeues their
        tasks without using a retry. Cancelling one handler fails its task.

        Args:
            handler: see `AgentSDK.start_consuming`, as for the next five.
            prefetch: how many tasks run at once.
            max_tasks: stop after this many tasks.
            wait_seconds: the length of one long poll.
            heartbeat_seconds: the interval between heartbeats.
            read_payload: converts the JSON payload.
            signals: whether to handle SIGINT and SIGTERM. Leave it off under a server such as
                uvicorn, and call `stop` at shutdown.
            abandon_seconds: how long a handler that has lost its lease counts toward `prefetch`.
            general_tasks: also take tasks that require no capability.

        Raises:
            RuntimeError: `signals` is set outside the main thread.
        """
        loop = asyncio.get_running_loop()
        if signals and threading.current_thread() is not threading.main_thread():
            # Found out later, it would leave a worker behind that never runs.
            raise RuntimeError(
                "signals=True works only in the main thread: omit it and call stop()"
            )
        worker = self.sdk._consumer_for(
            handler,
            prefetch,
            max_tasks,
            wait_seconds,
            heartbeat_seconds,
            read_payload,
            abandon_seconds,
            loop,
            general_tasks=general_tasks,
        )
        with worker.listening() if signals else nullcontext():
            working = loop.run_in_executor(self._executor(), self.sdk._work, worker)
            try:
                # Python runs signal handlers only when the main thread wakes up.
                while signals and not working.done():
                    await asyncio.wait([working], timeout=_SIGNAL_POLL_SECONDS)
                taken = await asyncio.shield(working)
                if worker.left:
                    # `asyncio.run` waits at its end for the threads of `asyncio.to_thread`, and so
                    # for handlers that were given up: not for those of the executor before.
                    loop.set_default_executor(ThreadPoolExecutor())
                return taken
            except asyncio.CancelledError:
                worker.leave()
                await _outlast(working)
                raise

    async def claim(self, max_tasks: int = 1, wait_seconds: int = 0) -> list[Task]:
        """Claim tasks; see `AgentSDK.claim`. If cancelled, it requeues what it claimed."""
        return await self.in_thread(
            functools.partial(self.sdk.claim, max_tasks, wait_seconds), self._give_all_back
        )

    async def start(self, task_id: str, key: str | None = None) -> Task | None:
        """Claim one task; see `AgentSDK.start`. If cancelled, it requeues the task."""
        return await self.in_thread(
            functools.partial(self.sdk.start, task_id, key),
            lambda task: self._give_all_back([task] if task else []),
        )

    extend_lease = _in_thread(AgentSDK.extend_lease)
    give_back = _in_thread(AgentSDK.give_back)
    free_slot = _in_thread(AgentSDK.free_slot)
    decline = _in_thread(AgentSDK.decline)
    complete = _in_thread(AgentSDK.complete)
    update_task_status = _in_thread(AgentSDK.update_task_status)
    report_failure = _in_thread(AgentSDK.report_failure)
    create_task = _in_thread(AgentSDK.create_task)
    task = _in_thread(AgentSDK.task)
    task_token = _in_thread(AgentSDK.task_token)
    needs_approval = _in_thread(AgentSDK.needs_approval)
    append_logs = _in_thread(AgentSDK.append_logs)
    heartbeat = _in_thread(AgentSDK.heartbeat)
    reserve = _in_thread(AgentSDK.reserve)
    settle = _in_thread(AgentSDK.settle)
    release = _in_thread(AgentSDK.release)
    release_unused = _in_thread(AgentSDK.release_unused)
    mark_dispatched = _in_thread(AgentSDK.mark_dispatched)
    extend = _in_thread(AgentSDK.extend)
    defer = _in_thread(AgentSDK.defer)
    charge = _in_thread(AgentSDK.charge)
    wait_for_event = _in_thread(AgentSDK.wait_for_event)
    wait_for_children = _in_thread(AgentSDK.wait_for_children)
    sleep_until = _in_thread(AgentSDK.sleep_until)
    emit_event = _in_thread(AgentSDK.emit_event)
    request_approval = _in_thread(AgentSDK.request_approval)
    use_approval = _in_thread(AgentSDK.use_approval)
    finish_approval = _in_thread(AgentSDK.finish_approval)
    search_knowledge = _in_thread(AgentSDK.search_knowledge)
    add_knowledge = _in_thread(AgentSDK.add_knowledge)
    pull_request_files = _in_thread(AgentSDK.pull_request_files)
    review = _in_thread(AgentSDK.review)
    review_if_approved = _in_thread(AgentSDK.review_if_approved)
    conclude = _in_thread(AgentSDK.conclude)
    checkout = _in_thread(AgentSDK.checkout)
    propose = _in_thread(AgentSDK.propose)
    emergency_stop = _in_thread(AgentSDK.emergency_stop)
    resume_work = _in_thread(AgentSDK.resume_work)
    pause = _in_thread(AgentSDK.pause)
    resume = _in_thread(AgentSDK.resume)
    ask = _in_thread(AgentSDK.ask)
    history = _in_thread(AgentSDK.history)
    model_input = _in_thread(AgentSDK.model_input)
    customer = _in_thread(AgentSDK.customer)
    files = _in_thread(AgentSDK.files)
    read_file = _in_thread(AgentSDK.read_file)
    write_file = _in_thread(AgentSDK.write_file)
    workspace = _in_thread(AgentSDK.workspace)

    async def stream(self, chunk: object, *, task: Task | None = None) -> None:
        """Send text or JSON to the task's readers; see `AgentSDK.stream`."""
        self.sdk.stream(chunk, task=task)

    @overload
    def gateway(self, task: Task) -> Coroutine[Any, Any, GatewayOptions]: ...

    @overload
    def gateway(self, task: None = None) -> Any: ...

    def gateway(self, task: Task | None = None) -> Any:
        """Return the arguments for a model client; see `AgentSDK.gateway`.

        Outside a handler, write `AsyncOpenAI(**sdk.gateway())`. Inside one, or with a task, await
        the result: `AsyncOpenAI(**await sdk.gateway(task))`.
        """
        if task is None and task_in_hand() is None:
            return _AwaitableOptions(self.sdk.gateway())
        return self.in_thread(functools.partial(self.sdk.gateway, task))

    def mcp_server(self, name: str, task: Task | None = None) -> Any:
        """Return a tool server's `url` and `auth`; see `AgentSDK.mcp_server`. Not a coroutine."""
        return self.sdk.mcp_server(name, task)

    def _blocking_client(self) -> AgentSDK:
        return self.sdk

    def step(
        self,
        key: str,
        *,
        effect: str | None = None,
        task: Task | None = None,
        read: Callable[[Any], Any] | None = None,
        numbered: bool = False,
    ) -> Step:
        """Create a step for `async with` or an async function; see `AgentSDK.step`."""
        step = self.sdk.step(key, effect=effect, task=task, read=read, numbered=numbered)
        step._in_thread = self.in_thread
        return step

    def spend(  # noqa: PLR0913 - as there
        self,
        service_id: str | None = None,
        *,
        estimate: Decimal | int | str | float | None = None,
        units: Units | None = None,
        most: Units | None = None,
        task: Task | NoTask | None = None,
        idempotency_key: str | None = None,
        ttl: float | None = None,
        ask: bool = True,
    ) -> Spend:
        """Reserve money for an `async with` block; see `AgentSDK.spend`."""
        spend = self.sdk.spend(
            service_id,
            estimate=estimate,
            units=units,
            most=most,
            task=task,
            idempotency_key=idempotency_key,
            ttl=ttl,
            ask=ask,
        )
        spend._in_thread = self.in_thread
        return spend

    def sandbox(  # noqa: PLR0913 - as there
        self,
        image: str | None = None,
        *,
        egress: Iterable[str] = (),
        cpu: float | None = None,
        memory_mib: int | None = None,
        disk_mib: int | None = None,
        ttl: float = 3600.0,
        runtime_class: str | None = None,
        task: Task | NoTask | None = None,
        start_timeout: float = 300.0,
        workspace: bool | None = None,
        setup: Callable[[Sandbox], object] | None = None,
        exclude: Iterable[str] = DEFAULT_EXCLUDE,
    ) -> Sandbox:
        """Create a sandbox for an `async with` block; see `AgentSDK.sandbox`."""
        sandbox = self.sdk.sandbox(
            image,
            egress=egress,
            cpu=cpu,
            memory_mib=memory_mib,
            disk_mib=disk_mib,
            ttl=ttl,
            runtime_class=runtime_class,
            task=task,
            start_timeout=start_timeout,
            workspace=workspace,
            setup=setup,
            exclude=exclude,
        )
        sandbox._in_thread = self.in_thread
        return sandbox

    async def in_thread[T](
        self, call: Callable[[], T], if_cancelled: Callable[[T], object] | None = None
    ) -> T:
        """Run a blocking function in a thread that has the current task.

        Args:
            call: the function.
            if_cancelled: called with its result, in a thread, if the caller was cancelled.
        """
        return await in_thread(
            call, if_cancelled, threads=self._executor, meanwhile=self.sdk._transport.in_use
        )

    def _executor(self) -> ThreadPoolExecutor:
        if self._threads is None or self._process_id != os.getpid():
            self._threads = ThreadPoolExecutor(_MAX_THREADS, thread_name_prefix="devart-async")
            self._process_id = os.getpid()
        return self._threads

    def _give_all_back(self, tasks: list[Task]) -> None:
        for task in tasks:
            try:
                self.sdk.give_back(task)
            except Exception as error:  # the lease ends by itself
                _log.warning("could not requeue task %s: %s", task.id, error)


async def _outlast(working: asyncio.Future[int]) -> None:
    """Wait until the tasks are given back. A loop that goes down cancels more than once."""
    while not working.done():
        with suppress(asyncio.CancelledError):
            await asyncio.wait([working])
