"""Concurrent completions share a request, and heartbeats cover any number of tasks."""

from __future__ import annotations

import asyncio
import dataclasses
import threading
import uuid
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack
from decimal import Decimal
from typing import Any

import pytest
from admin import Admin, Agent
from lossy import losing_answers
from stand_in import StandIn, json_answer, task_row

from devart import (
    AsyncAgentSDK,
    Client,
    Heartbeat,
    InvalidArgument,
    LeaseLost,
    Task,
    TaskState,
)
from devart._transport.completions import Completions
from devart._transport.transport import Transport

Eventually = Callable[[Callable[[], bool]], None]
Gather = Callable[[int], list[int]]


@pytest.fixture
def gather(monkeypatch: pytest.MonkeyPatch, eventually: Eventually) -> Gather:
    """Keep a batch open until it has so many items. Returns the sizes of the batches sent."""
    close, request = Completions._close, Transport.request

    def until(count: int) -> list[int]:
        sizes: list[int] = []

        def close_late(self: Completions, batch: Any, previous: Any) -> None:
            eventually(lambda: len(batch.items) == count)
            close(self, batch, previous)

        def record(self: Transport, method: str, path: str, body: Any, *more: Any) -> Any:
            if path == "/api/tasks/complete":
                sizes.append(len(body["items"]))
            return request(self, method, path, body, *more)

        monkeypatch.setattr(Completions, "_close", close_late)
        monkeypatch.setattr(Transport, "request", record)
        return sizes

    return until


def _complete(client: Client, tasks: list[Task], results: list[Any]) -> list[Future[TaskState]]:
    with ThreadPoolExecutor(len(tasks)) as threads:
        return [threads.submit(client.complete, *it) for it in zip(tasks, results, strict=True)]


def _made_up(count: int) -> list[Task]:
    return [Task.from_json(task_row(str(uuid.uuid4()))) for _ in range(count)]


def test_a_worker_batches_through_overrides_and_hooks(
    admin: Admin, agent: Agent, gather: Gather
) -> None:
    class Signing(Client):
        def complete(self, task: Task, result: object = None) -> TaskState:
            return super().complete(task, [result, b"signed", Decimal("0.1")])

    ids = [admin.create_task(agent) for _ in range(3)]
    sizes = gather(3)
    with Signing(admin.api_url, agent.api_key, json_hook=bytes.decode) as client:
        client.run(lambda task: task.id, max_tasks=3, concurrency=3)
    assert sizes == [3]
    for task_id in ids:
        assert admin.task(task_id)["result"] == [task_id, "signed", Decimal("0.1")]


def test_an_async_worker_batches(admin: Admin, agent: Agent, gather: Gather) -> None:
    async def handle(task: Task) -> str:
        return task.id

    async def work() -> None:
        async with AsyncAgentSDK(admin.api_url, agent.api_key) as sdk:
            await sdk.start_consuming(handle, prefetch=3, max_tasks=3)

    ids = [admin.create_task(agent) for _ in range(3)]
    sizes = gather(3)
    asyncio.run(work())
    assert sizes == [3]
    assert [admin.task(task_id)["result"] for task_id in ids] == ids


def test_each_caller_gets_its_own_error(
    admin: Admin, agent: Agent, client: Client, gather: Gather
) -> None:
    for _ in range(4):
        admin.create_task(agent)
    tasks = client.claim(4)
    admin.cancel(tasks[0].id)
    sizes = gather(3)
    calls = _complete(client, tasks, [1, Decimal("1e999"), "x" * 300_000, 4])
    errors = [type(call.exception()) for call in calls]
    assert errors == [LeaseLost, InvalidArgument, InvalidArgument, type(None)]
    assert [task.reported for task in tasks] == [False, False, False, True]
    assert (sizes, admin.task(tasks[3].id)["result"]) == ([3], 4)


def test_a_lost_response_loses_no_result(admin: Admin, agent: Agent, gather: Gather) -> None:
    ids = [admin.create_task(agent) for _ in range(2)]
    gather(2)
    with (
        losing_answers(admin.api_url, "/tasks/complete") as (url, proxy),
        Client(url, agent.api_key) as client,
    ):
        tasks = client.claim(2)
        calls = _complete(client, tasks, [task.id for task in tasks])
    assert len(proxy.lost) == 1
    assert [call.result().status for call in calls] == ["DONE", "DONE"]
    assert [admin.task(task_id)["result"] for task_id in ids] == ids


def test_a_blocked_completion_does_not_hold_up_the_next(
    api: StandIn, eventually: Eventually
) -> None:
    unblock = api.delay("status")
    first, second = _made_up(2)
    with Client(api.url, "dva_key") as client, ThreadPoolExecutor(2) as threads:
        blocked = threads.submit(client.complete, first)
        eventually(lambda: bool(api.asked("status")))
        threads.submit(client.complete, second)
        eventually(lambda: any(second.id in request.path for request in api.requests))
        assert not blocked.done()
        unblock.set()


def test_a_spare_thread_has_no_state_of_earlier_tasks(api: StandIn, eventually: Eventually) -> None:
    local = threading.local()
    seen: list[tuple[str, bool]] = []

    def handle(_: Task) -> None:
        seen.append((threading.current_thread().name, hasattr(local, "used")))
        local.used = True

    def has_spare() -> bool:
        return any(thread.name == "devart-spare" for thread in threading.enumerate())

    api.offer(task_id="a")
    with ThreadPoolExecutor(1) as threads, Client(api.url, "dva_key") as client:
        running = threads.submit(client.run, handle, 2, 2)
        eventually(has_spare)
        api.offer(task_id="b")
        assert running.result() == 2
    assert sorted(seen) == [("devart-task-a", False), ("devart-task-b", False)]
    eventually(lambda: not has_spare())


def test_an_unreadable_response_loses_no_result(api: StandIn, gather: Gather) -> None:
    api.script("complete", json_answer(status="DONE"))
    sizes = gather(2)
    with Client(api.url, "dva_key") as client:
        assert all(call.result() for call in _complete(client, _made_up(2), [1, 2]))
    assert (sizes, len(api.asked("status"))) == ([2], 2)


def test_a_heartbeat_can_list_10000_leases(admin: Admin, agent: Agent, client: Client) -> None:
    for _ in range(2):
        admin.create_task(agent)
    first, last = client.claim(2)
    ended = dataclasses.replace(first, lease_token=str(uuid.uuid4()))
    assert client.heartbeat(tasks=[first, *[ended] * 9998, last]).leases_extended == 2


def test_a_lost_lease_among_many_is_found_without_asking_for_each(api: StandIn) -> None:
    tasks = _made_up(300)
    api.lost.add(tasks[150].lease_token)
    with Client(api.url, "dva_key") as client, ExitStack() as held:
        heartbeat = Heartbeat(client, interval_seconds=3600)
        for task in tasks:
            held.enter_context(heartbeat.hold(task))
        heartbeat._beat()
    assert [task for task in tasks if task.lease_lost.is_set()] == [tasks[150]]
    assert len(api.asked("extend-lease")) == 100
