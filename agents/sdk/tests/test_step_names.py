"""Each step finds its own result in the next attempt, and never another's."""

from __future__ import annotations

import asyncio
import contextlib
import copy
import pickle
import threading
from functools import partial

import pytest
from admin import Admin, Agent
from attempts import Attempts
from stand_in import StandIn, json_answer

from devart import Client, StepRefused, Task, TaskThreads, TaskWaits
from devart.testing import Rehearsal, make_task


def test_a_name_that_looks_counted_is_another_step() -> None:
    keys = ["issue", "issue#2", "issue", "issue", "issue#2"]
    rehearsal = Rehearsal(crash_after=("issue#3",))

    def handle(_: Task) -> list[int]:
        step = partial(rehearsal.sdk.step, effect="pure")
        return [step(key, numbered=True)(partial(int, number)) for number, key in enumerate(keys)]

    assert rehearsal.run(handle) == [0, 1, 2, 3, 4]
    assert rehearsal.attempts == 2


def test_steps_in_threads_need_names_of_their_own() -> None:
    rehearsal = Rehearsal()
    others = threading.Barrier(2, timeout=60)

    def read(page: int, key: str) -> int:
        others.wait()
        return rehearsal.sdk.step(key, effect="pure")(lambda: page)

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
                step = rehearsal.sdk.step("page", effect="pure", numbered=True)
                pool.submit(step, partial(int, number)).result()

    def named_in_threads(_: Task) -> None:
        with TaskThreads(1) as pool:
            for _number in range(2):
                pool.submit(
                    lambda: rehearsal.sdk.step("line", effect="pure", numbered=True)(int)
                ).result()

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

        return await sdk.step(key, effect="pure", numbered=True)(give)

    async def in_turn(_: Task) -> list[object]:
        pages = [await read(1), await read(2)]
        # These name their steps in threads, but for the handler.
        assert await sdk.wait_for_event("go") != await sdk.wait_for_event("never")
        await sdk.wait_for_event("never")
        return pages

    async def at_once(_: Task) -> list[object]:
        return [*await asyncio.gather(read(3, "other"), read(4, "other"))]

    assert rehearsal.run(in_turn) == [1, 2]
    with pytest.raises(StepRefused):
        rehearsal.run(at_once)


def test_what_is_beside_the_handler_takes_no_name_of_its() -> None:
    client, task = Client("http://127.0.0.1:1", "dva_x"), make_task()
    client.step("page", effect="pure", task=task)
    for copied in (copy.copy(task), copy.deepcopy(task)):
        assert client.step("page", effect="pure", task=copied).key.startswith("page#")
    elsewhere = pickle.loads(pickle.dumps(task))
    assert client.step("other", effect="pure", task=elsewhere).key == "other"
    for key in ("page", "other"):
        with pytest.raises(StepRefused):
            client.step(key, effect="pure", task=elsewhere)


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


def test_a_name_counts_within_its_step_or_tool_call() -> None:
    rehearsal = Rehearsal(events={"next": None})
    sdk, paid = rehearsal.sdk, []

    def pay(item: str) -> None:
        sdk.step("pay", effect="once")(partial(paid.append, item))

    def handle(_: Task) -> None:
        for item in "ab":
            sdk.step(f"item {item}", effect="idempotent")(partial(pay, item))
            sdk.tool(pay, effect="idempotent")(item.upper())
            sdk.wait_for_event("next", item)

    rehearsal.run(handle)
    assert paid == ["a", "A", "b", "B"]
    assert "pay in item b" in rehearsal.steps


def test_a_second_try_is_the_same_step() -> None:
    rehearsal = Rehearsal(crash_after=("item",))
    sdk, paid, errors = rehearsal.sdk, [], [OSError()]

    def work() -> None:
        sdk.step("pay", effect="once")(partial(paid.append, "a"))
        if errors:
            raise errors.pop()

    def handle(_: Task) -> None:
        for _try in range(2):
            with contextlib.suppress(OSError):
                sdk.step("item", effect="idempotent")(work)
                break

    rehearsal.run(handle)
    assert (paid, list(rehearsal.steps)) == (["a"], ["pay in item", "item"])


@pytest.mark.parametrize("is_closure", [False, True])
def test_a_loop_with_one_name_fails_until_a_user_has_seen_what_ran(
    admin: Admin, agent: Agent, client: Client, is_closure: bool
) -> None:
    attempts, paid = Attempts(admin, agent, client), []

    def pay_unpaid(name: str | None, _: Task) -> None:
        for item in [it for it in "abcd" if it not in paid]:
            pay = partial(paid.append, item)
            with contextlib.suppress(StepRefused):
                if name is None:
                    client.tool(lambda: pay(), name="pay", effect="once")()  # noqa: B023, PLW0108
                else:
                    client.step(name.format(item), effect="once")(pay)

    task = attempts.run(partial(pay_unpaid, None if is_closure else "pay"))
    remedy = "a name of its own" if is_closure else "numbered=True"
    assert (task["status"], remedy in task["last_error"], paid) == ("FAILED", True, ["a"])
    admin._send("POST", f"/api/tasks/{attempts.id}/retry", {})
    corrected = partial(pay_unpaid, "pay {}")
    assert (attempts.run(corrected)["status"], paid) == ("AWAITING_APPROVAL", ["a"])
    attempts.approve("same_work")
    assert (attempts.run(corrected)["status"], paid) == ("DONE", list("abcd"))


def test_a_task_in_flight_keeps_its_names_and_numbers(
    admin: Admin, agent: Agent, client: Client
) -> None:
    attempts = Attempts(admin, agent, client)

    def as_an_older_sdk(task: Task) -> None:
        for key in ("page", "page#2"):
            client.begin_step(task, key, "once")
            client.complete_step(task, key, key)
        client.request_approval("Go on")

    def handle(_: Task) -> object:
        return client.step("all", effect="pure")(
            lambda: [client.step("page", effect="pure")(int) for _ in range(3)]
        )

    attempts.run(as_an_older_sdk)
    attempts.approve()
    assert attempts.run(handle)["result"] == ["page", "page#2", 0]
