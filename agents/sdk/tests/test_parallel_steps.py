"""A task that must wait lets its parallel steps finish first."""

from __future__ import annotations

import asyncio
import contextlib
import threading
import time
from collections.abc import Callable

import pytest
from admin import Admin, Agent

from devart import Client, StepRefused, Task, TaskThreads
from devart.testing import Rehearsal


def _repeat_a_once_step(sdk: Client) -> None:
    with contextlib.suppress(ZeroDivisionError):
        sdk.step("pay", effect="once")(lambda: 1 / 0)
    sdk.step("pay", effect="once")(lambda: None)


@pytest.mark.parametrize(
    ("wait", "status"),
    [
        (lambda sdk: sdk.wait_for_event("never"), "WAITING"),
        (lambda sdk: sdk.request_approval("deploy"), "AWAITING_APPROVAL"),
        (_repeat_a_once_step, "AWAITING_APPROVAL"),
    ],
)
def test_a_step_in_another_thread_is_saved_before_the_task_waits(
    admin: Admin, agent: Agent, client: Client, wait: Callable[[Client], object], status: str
) -> None:
    started = threading.Event()

    def slow() -> None:
        started.set()
        time.sleep(0.3)

    def handle(_: Task) -> None:
        with TaskThreads(1) as threads:
            threads.submit(client.step("slow", effect="pure"), slow)
            assert started.wait(60)
            wait(client)

    task_id = admin.create_task(agent)
    client.run(handle, 1)
    assert (admin.task(task_id)["status"], admin.steps_done(task_id)) == (status, {"slow"})
    admin.cancel(task_id)


def test_a_step_in_another_coroutine_runs_once() -> None:
    harness = Rehearsal()
    sdk = harness.async_sdk
    runs: list[int] = []

    async def slow(number: int) -> None:
        runs.append(number)
        await asyncio.sleep(0.1)

    async def handle(_: Task) -> None:
        await asyncio.gather(
            sdk.step("slow", effect="pure")(lambda: slow(1)), sdk.request_approval("deploy")
        )

    harness.run(handle)
    assert (runs, harness.attempts) == ([1], 2)


def test_a_wait_that_would_block_a_step_on_its_event_loop_is_refused() -> None:
    harness = Rehearsal()

    async def handle(_: Task) -> None:
        step = asyncio.create_task(
            harness.sdk.step("slow", effect="pure")(lambda: asyncio.sleep(0))
        )
        try:
            harness.sdk.request_approval("deploy")
        finally:
            await step

    with pytest.raises(StepRefused, match="slow"):
        harness.run(handle)
