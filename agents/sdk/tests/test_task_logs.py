"""Task logs: `append_logs` and the `logging` handler."""

from __future__ import annotations

import asyncio
import logging
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager

import pytest
from admin import Admin, Agent
from flaky_server import problem
from stand_in import StandIn

from devart import AsyncAgentSDK, Client, LeaseLost, Task, TaskLogHandler

Eventually = Callable[[Callable[[], bool]], None]


@contextmanager
def task_logger(sdk: Client | AsyncAgentSDK) -> Iterator[logging.Logger]:
    logger, handler = logging.getLogger("test_task_logs"), TaskLogHandler(sdk)
    logger.setLevel(logging.DEBUG)
    logger.addHandler(handler)
    try:
        yield logger
    finally:
        logger.removeHandler(handler)


@pytest.fixture
def no_background_flush(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("devart._logs.buffer._FLUSH_SECONDS", 3600.0)


def test_lines_are_appended_while_the_lease_lasts(
    admin: Admin, agent: Agent, client: Client
) -> None:
    task_id = admin.create_task(agent)
    [task] = client.claim()

    assert client.append_logs("a\0b", level="warning", task=task)
    # More than fits one request.
    assert client.append_logs(["💥" * 9000] * 40, task=task)
    client.complete(task)

    first, *long = admin.logs(task_id)
    assert first == ("warning", "a\\x00b")
    assert long == [("info", "💥" * 8192 + " [line truncated]")] * 40
    with pytest.raises(LeaseLost):
        client.append_logs("late", task=task)


@pytest.mark.usefixtures("no_background_flush")
def test_concurrent_tasks_get_their_own_records_before_they_end(
    admin: Admin, agent: Agent, client: Client
) -> None:
    ids = {title: admin.create_task(agent, title=title) for title in ("done", "fails", "waits")}
    together = threading.Barrier(3, timeout=60)

    def handle(task: Task) -> None:
        logger.debug("%s begins", task.title)
        together.wait()
        logger.critical("%s ends", task.title)
        if task.title == "waits":
            client.wait_for_event(f"never-{task.id}")
        if task.title == "fails":
            raise RuntimeError("no")

    with task_logger(client) as logger:
        logger.info("outside any task")
        client.run(handle, max_tasks=3, concurrency=3)

    for title, task_id in ids.items():
        assert admin.logs(task_id) == [("debug", f"{title} begins"), ("error", f"{title} ends")]


def test_records_of_an_async_handler_arrive_while_it_runs(
    admin: Admin, agent: Agent, eventually: Eventually
) -> None:
    task_id = admin.create_task(agent)

    async def main() -> None:
        async def handle(task: Task) -> None:
            logger.info("working")
            await asyncio.to_thread(eventually, lambda: bool(admin.logs(task.id)))
            await sdk.append_logs("seen")

        async with AsyncAgentSDK(admin.api_url, agent.api_key) as sdk:
            with task_logger(sdk) as logger:
                await sdk.start_consuming(handle, max_tasks=1)

    asyncio.run(main())

    assert admin.logs(task_id) == [("info", "working"), ("info", "seen")]


@pytest.mark.usefixtures("no_background_flush")
def test_lines_beyond_the_buffer_are_counted(
    admin: Admin, agent: Agent, client: Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("devart._logs.buffer._MAX_WAITING_LINES", 2)
    task_id = admin.create_task(agent)

    def handle(_: Task) -> None:
        for number in range(5):
            logger.info("%d", number)

    with task_logger(client) as logger:
        client.run(handle, max_tasks=1)

    assert [message for _, message in admin.logs(task_id)] == [
        "0",
        "1",
        "[3 lines dropped: logged faster than sent]",
    ]


@pytest.mark.parametrize(("status", "code"), [(404, "not_found"), (503, "unavailable")])
def test_a_task_completes_although_its_log_is_refused(api: StandIn, status: int, code: str) -> None:
    api.offer()
    api.script("logs", *[problem(status, code)] * 10_000)

    with Client(api.url, "dva_key") as client, task_logger(client) as logger:
        client.run(lambda _: logger.info("lost"), max_tasks=1)

    assert api.asked("logs")
    assert [body["status"] for body in api.asked("status")] == ["DONE"]
