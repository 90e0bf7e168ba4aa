"""Each step finds its own result in the next attempt, and never another's."""

from __future__ import annotations

import asyncio
import copy
import pickle
import threading
from functools import partial

import pytest
from stand_in import StandIn, json_answer

from devart import Client, StepRefused, Task, TaskThreads, TaskWaits
from devart.testing import Rehearsal, make_task


def test_a_name_that_looks_counted_is_another_step() -> None:
    keys = ["issue", "issue#2", "issue", "issue", "issue#2"]
    rehearsal = Rehearsal(crash_after=("issue#3",))

    def handle(_: Task) -> list[int]:
        step = rehearsal.sdk.step
        return [step(key)(partial(int, number)) for number, key in enumerate(keys)]

    assert rehearsal.run(handle) == [0, 1, 2, 3, 4]
    assert rehearsal.attempts == 2


def test_steps_in_threads_need_names_of_their_own() -> None:
    rehearsal = Rehearsal()
    others = threading.Barrier(2, timeout=60)

    def read(page: int, key: str) -> int:
        others.wait()
        return rehearsal.sdk.step(key)(lambda: page)

    def handle(_: Task) -> list[int]:
        with TaskThreads(2) as pool:
            return list(pool.map(read, range(2), names))

    names = ["page 0", "page 1"]
    assert rehearsal.run(handle) == [0, 1]
    names = ["page", "page"]
    with pytest.raises(StepRefused, match="unique name"):
        rehearsal.run(handle)


def test_one_thread_after_another_is_no_order_either() -> None:
    rehearsal = Rehearsal()

    def named_by_the_handler(_: Task) -> None:
        with TaskThreads(1) as pool:
            for number in range(2):
                pool.submit(rehearsal.sdk.step("page"), partial(int, number)).result()

    def named_in_threads(_: Task) -> None:
        with TaskThreads(1) as pool:
            for _number in range(2):
                pool.submit(lambda: rehearsal.sdk.step("line")(lambda: None)).result()

    rehearsal.run(named_by_the_handler)
    assert rehearsal.steps == {"page": 0, "page#2": 1}
    with pytest.raises(StepRefused):
        rehearsal.run(named_in_threads)


def test_coroutines_beside_the_handler_need_names_of_their_own() -> None:
    rehearsal = Rehearsal(events={"go": None})
    sdk = rehearsal.async_sdk

    async def read(page: int, key: str = "page") -> object:
        async def give() -> int:
            return page

        return await sdk.step(key)(give)

    async def in_turn(_: Task) -> list[object]:
        pages = [await read(1), await read(2)]
        # These name their steps in threads, but for the handler.
        assert await sdk.wait_for_event("go") != await sdk.wait_for_event("never")
        await sdk.wait_for_event("go")
        return pages

    async def at_once(_: Task) -> list[object]:
        return [*await asyncio.gather(read(3, "other"), read(4, "other"))]

    assert rehearsal.run(in_turn) == [1, 2]
    with pytest.raises(StepRefused):
        rehearsal.run(at_once)


def test_what_is_beside_the_handler_takes_no_name_of_its() -> None:
    client, task = Client("http://127.0.0.1:1", "dva_x"), make_task()
    client.step("page", task=task)
    for copied in (copy.copy(task), copy.deepcopy(task)):
        assert client.step("page", task=copied).key.startswith("page#")
    elsewhere = pickle.loads(pickle.dumps(task))
    assert client.step("other", task=elsewhere).key == "other"
    for key in ("page", "other"):
        with pytest.raises(StepRefused):
            client.step(key, task=elsewhere)


def test_an_event_may_have_a_long_key(api: StandIn) -> None:
    api.script("wait", *[json_answer(waiting=True, outcome=None)] * 2)
    task = make_task()
    with Client(api.url, "dva_x") as client:
        for end in "ab":
            with pytest.raises(TaskWaits):
                client.wait_for_event("reviewed", "x" * 199 + end, task=task)
    names = {body["step"] for body in api.asked("wait")}
    assert len(names) == 2
    assert all(len(name) <= 200 for name in names)


@pytest.mark.parametrize(
    ("name", "effect", "warnings"), [("pay", "once", 1), ("pay {}", "once", 0), ("pay", "pure", 0)]
)
def test_a_repeated_name_of_a_once_step_logs_its_fix(
    caplog: pytest.LogCaptureFixture, name: str, effect: str, warnings: int
) -> None:
    rehearsal = Rehearsal()
    step = rehearsal.sdk.step
    rehearsal.run(lambda _: [step(name.format(it), effect=effect)(int) for it in range(3)])
    assert caplog.text.count("put the item's id into the name") == warnings
