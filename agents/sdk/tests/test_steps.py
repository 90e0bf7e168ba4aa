"""Steps and waits in rehearsals, and what is asked of the API."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import textwrap
import threading
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from functools import partial
from typing import Any

import pytest
from admin import Admin, Agent
from flaky_server import Answer, problem
from stand_in import Request, StandIn, json_answer

from devart import AgentSDK, Client, Step, StepRefused, Task, TaskWaits, TooMany
from devart._steps.durable import Durable
from devart.testing import Rehearsal, make_task


class Work:
    """Counts what is done."""

    def __init__(self) -> None:
        self.calls: list[str] = []

    def do(self, name: str, result: object = None) -> object:
        self.calls.append(name)
        return result


def test_a_handler_goes_on_behind_its_finished_steps_wherever_it_dies() -> None:
    work = Work()
    rehearsal = Rehearsal(events={"reviewed": {"by": "ann"}}, crash_after=("one", "two", "three"))

    def handle(task: Task) -> object:
        one = rehearsal.sdk.step("one", effect="pure")(lambda: work.do("one", (1, 2)))
        two = rehearsal.sdk.step("two", effect="pure")(lambda: work.do("two", one))
        review = rehearsal.sdk.wait_for_event("reviewed", task.id)
        rehearsal.sdk.step("three", effect="once")(lambda: work.do("three"))
        assert review is not None
        assert review.by.startswith("user:")
        return [two, review.payload["by"]]

    assert rehearsal.run(handle) == [(1, 2), "ann"]
    assert work.calls == ["one", "two", "three"]
    assert rehearsal.attempts == 5


def test_the_ten_lines_that_explain_replay_do_what_is_said_of_them() -> None:
    work = Work()
    rehearsal = Rehearsal(
        events={"people.reviewed": "fine"}, crash_after=("fetch", "summary", "mail")
    )
    text = inspect.getdoc(Durable) or ""
    example = textwrap.dedent(text.partition("::\n\n")[2].partition("\n\nCode between")[0])
    assert len(example.splitlines()) == 10
    names: dict[str, Any] = {
        "Task": Task,
        "sdk": rehearsal.sdk,
        "fetch": partial(work.do, "fetch"),
        "ask_the_model": lambda _: work.do("ask", "short"),
        "mail": lambda _: work.do("mail"),
    }
    exec(example, names)
    assert rehearsal.run(names["handle"], {"url": "x"}) == {"summary": "short", "mailed": True}
    assert work.calls == ["fetch", "ask", "mail"]


def test_a_block_saves_its_result_with_what_it_cost() -> None:
    rehearsal = Rehearsal(crash_after=("summary",))
    seen: list[tuple[bool, object]] = []

    def handle(_: Task) -> object:
        with rehearsal.sdk.step("summary", effect="pure") as step:
            if not step.done:
                with rehearsal.sdk.spend("model", estimate="0.05") as spend:
                    settlement = step.save({"text": "short"}, spend, amount="0.02")
                    assert settlement is not None
                    assert settlement.charged_usd == Decimal("0.02")
            seen.append((step.done, step.result))
        return step.result

    assert rehearsal.run(handle) == {"text": "short"}
    assert rehearsal.spent_usd == Decimal("0.02")
    assert seen == [(True, {"text": "short"})]


@pytest.mark.parametrize("is_async", [False, True])
@pytest.mark.parametrize("checks", [False, True])
def test_a_block_before_a_wait_sends_one_email(checks: bool, is_async: bool) -> None:
    rehearsal, work = Rehearsal(), Work()

    def send(step: Step) -> None:
        if not (checks and step.done):
            work.do("send")

    def handle(_: Task) -> None:
        with rehearsal.sdk.step("send", effect="once") as step:
            send(step)
        rehearsal.sdk.wait_for_event("reply")

    async def handle_async(_: Task) -> None:
        async with rehearsal.async_sdk.step("send", effect="once") as step:
            send(step)
        await rehearsal.async_sdk.wait_for_event("reply")

    refused = pytest.raises(StepRefused, match=r"if not step\.done")
    with contextlib.nullcontext() if checks else refused:
        rehearsal.run(handle_async if is_async else handle)
    assert work.calls == ["send"]
    assert (rehearsal.attempts, list(rehearsal.steps)) == ((2, ["send"]) if checks else (1, []))


def test_a_block_that_saves_without_a_check_is_paid_and_ends_the_attempt() -> None:
    rehearsal = Rehearsal()

    def handle(_: Task) -> None:
        step = rehearsal.sdk.step("summary", effect="pure")
        assert not step.done  # Before the block, it is false in every attempt.
        with contextlib.suppress(Exception), step, rehearsal.sdk.spend("m", estimate=1) as spend:
            step.save("short", spend, amount="0.02")

    with pytest.raises(StepRefused, match="does not check"):
        rehearsal.run(handle)
    assert (rehearsal.steps, rehearsal.spent_usd) == ({}, Decimal("0.02"))


def test_a_retry_asks_before_a_once_block_without_a_check_runs_again(
    admin: Admin, agent: Agent, client: Client
) -> None:
    work = Work()

    def handle(_: Task) -> None:
        with client.step("send", effect="once"):
            work.do("send")

    task_id = admin.create_task(agent)
    client.run(handle, 1)
    assert admin.task(task_id)["status"] == "FAILED"
    admin._send("POST", f"/api/tasks/{task_id}/retry", {})
    client.run(handle, 1)
    assert (admin.task(task_id)["status"], work.calls) == ("AWAITING_APPROVAL", ["send"])


def test_names_that_come_again_are_counted() -> None:
    rehearsal = Rehearsal(crash_after=("page#2",))

    def handle(_: Task) -> list[int]:
        return [
            rehearsal.sdk.step("page", effect="pure", numbered=True)(partial(int, it))
            for it in range(3)
        ]

    assert rehearsal.run(handle) == [0, 1, 2]
    assert rehearsal.steps == {"page": 0, "page#2": 1, "page#3": 2}


def test_waits_for_children_and_time_end_in_a_rehearsal() -> None:
    rehearsal = Rehearsal(children=lambda child: child["payload"]["page"] * 10)

    def handle(task: Task) -> list[Any]:
        for page in (1, 2):
            key = f"page-{page}"
            rehearsal.sdk.create_task("Part", parent=task, payload={"page": page}, key=key)
        children = rehearsal.sdk.wait_for_children()
        rehearsal.sdk.sleep_until(datetime.now(UTC) + timedelta(days=1))
        late = rehearsal.sdk.wait_for_event("never")
        return [*(child.result for child in children), late]

    assert rehearsal.run(handle) == [10, 20, None]


_LEAVES: dict[str, Callable[[AgentSDK], object]] = {
    "an event": lambda sdk: sdk.wait_for_event("go"),
    "a time": lambda sdk: sdk.sleep_until(datetime.now(UTC) + timedelta(days=1)),
    "children": lambda sdk: sdk.wait_for_children(),
    "people": lambda sdk: sdk.request_approval("go"),
}


@pytest.mark.parametrize("leave", _LEAVES.values(), ids=_LEAVES)
def test_a_task_does_not_wait_while_one_of_its_steps_runs(
    leave: Callable[[AgentSDK], object],
) -> None:
    rehearsal = Rehearsal(events={"go": 1})

    def handle(_: Task) -> None:
        with rehearsal.sdk.step("outer", effect="idempotent"):
            leave(rehearsal.sdk)

    with pytest.raises(StepRefused, match="step outer is still running") as refused:
        rehearsal.run(handle)
    assert not refused.value.retryable
    assert rehearsal.attempts == 1


def test_people_are_not_asked_about_a_step_while_another_runs() -> None:
    rehearsal = Rehearsal()

    def pay() -> None:
        raise TimeoutError("paid, but the answer was lost")

    def handle(_: Task) -> None:
        with rehearsal.sdk.step("outer", effect="idempotent"):
            with contextlib.suppress(TimeoutError):
                rehearsal.sdk.step("pay", effect="once")(pay)
            rehearsal.sdk.step("pay", effect="once")(pay)

    with pytest.raises(StepRefused, match="step outer is still running"):
        rehearsal.run(handle)
    assert rehearsal.attempts == 1


def test_a_step_that_people_must_decide_about_is_refused_as_a_wait_is(api: StandIn) -> None:
    api.script("begin", problem(409, "wrong_state"), problem(409, "too_many"))
    with Client(api.url, "dva_x") as client:
        for refusal in (StepRefused, TooMany):
            with pytest.raises(refusal, match="as the test wants it"):
                client.step("pay", effect="once", task=make_task())(lambda: pytest.fail("it ran"))
    assert not api.asked("fail")


def test_async_handlers_have_steps_as_well() -> None:
    rehearsal = Rehearsal(events={"go": 1}, crash_after=("one",))
    work = Work()

    async def one() -> object:
        return work.do("one", 7)

    async def handle(_: Task) -> object:
        first = await rehearsal.async_sdk.step("one", effect="pure")(one)
        async with rehearsal.async_sdk.step("two", effect="pure") as step:
            if not step.done:
                await step.save_async(work.do("two", first))
        await rehearsal.async_sdk.wait_for_event("go")
        return step.result

    assert rehearsal.run(handle) == 7
    assert work.calls == ["one", "two"]


@pytest.mark.parametrize("kind", ["sdk", "async_sdk"])
def test_a_step_without_an_effect_ends_the_attempt_before_it_runs(kind: str) -> None:
    rehearsal = Rehearsal()

    def handle(_: Task) -> str:
        with contextlib.suppress(Exception):
            getattr(rehearsal, kind).step("send")(lambda: pytest.fail("it ran"))
        return "sent"

    with pytest.raises(TypeError, match=r"""state its effect, as in sdk.step\('send', effect="""):
        rehearsal.run(handle)


def test_a_step_that_raises_is_not_done(api: StandIn) -> None:
    with Client(api.url, "dva_x") as client:
        task = make_task()
        api.script("begin", json_answer(status="RUNNING", tries=1))
        with pytest.raises(ZeroDivisionError), client.step("half", effect="pure", task=task):
            _ = 1 / 0
    assert "ZeroDivisionError" in api.asked("fail")[0]["error"]
    assert not api.asked("complete")


def test_a_step_that_is_cancelled_while_it_begins_does_not_run_on(
    api: StandIn, monkeypatch: pytest.MonkeyPatch
) -> None:
    begins, may_begin = threading.Event(), threading.Event()
    answer = api.answer

    def slowly(request: Request) -> Answer:
        if request.action == "begin":
            begins.set()
            may_begin.wait(10)
        return answer(request)

    monkeypatch.setattr(api, "answer", slowly)
    api.script("begin", json_answer(status="RUNNING", tries=1))

    async def enter(client: Client) -> None:
        async with client.step("late", effect="pure", task=make_task()):
            pytest.fail("nobody waits for it any more")

    async def cancel(client: Client) -> None:
        entering = asyncio.create_task(enter(client))
        assert await asyncio.to_thread(begins.wait, 10)
        entering.cancel()
        with pytest.raises(asyncio.CancelledError):
            await entering
        may_begin.set()

    with Client(api.url, "dva_x") as client:
        asyncio.run(cancel(client))  # and what its threads still do
    assert "CancelledError" in api.asked("fail")[0]["error"]


def test_a_task_that_waits_ends_its_handler_and_is_not_reported_on(api: StandIn) -> None:
    api.offer(title="waits")
    api.script("wait", json_answer(waiting=True, outcome=None))
    with AgentSDK(api.url, "dva_x") as sdk:

        def handle(_: Task) -> None:
            try:
                sdk.wait_for_event("go")
            except Exception:
                pytest.fail("a wait is no error")

        assert sdk.run(handle, max_tasks=1) == 1
    assert not api.asked("status")
    assert not api.asked("report-failure")
    assert not api.asked("release")


@pytest.mark.parametrize("refused", ["wait", "begin"])
def test_a_task_whose_agent_may_leave_no_more_is_offered_again_and_costs_no_retry(
    api: StandIn, refused: str
) -> None:
    api.offer(title="one too many")
    api.script(refused, problem(409, "too_many"))
    with AgentSDK(api.url, "dva_x") as sdk:

        def handle(_: Task) -> None:
            if refused == "wait":
                sdk.wait_for_event("go")
            sdk.step("pay", effect="once")(lambda: pytest.fail("it must not run"))

        assert sdk.run(handle, max_tasks=1) == 1
    [declined] = api.asked("decline")
    assert declined["for_now"] is True
    assert not api.asked("report-failure")


def test_how_long_a_wait_lasts_is_not_asked_of_this_machines_clock(api: StandIn) -> None:
    api.script("wait", *[json_answer(waiting=True, outcome=None)] * 2)
    with Client(api.url, "dva_x") as client:
        with pytest.raises(TaskWaits):
            client.wait_for_event("go", timeout=59.5, task=make_task())
        with pytest.raises(TaskWaits):
            client.wait_for_children(task=make_task())
    assert [body["expires_in_seconds"] for body in api.asked("wait")] == [60, 604_800]


def test_an_event_without_a_payload_is_no_timeout(api: StandIn) -> None:
    event = {"reason": "event", "name": "go", "key": "", "payload": None, "by": "user:1"}
    event["at"] = "2030-01-01T00:00:00Z"
    expired = {"reason": "expired", "of": "event", "payload": None}
    answers = [json_answer(waiting=False, outcome=outcome) for outcome in (event, expired)]
    api.script("wait", *answers)
    with Client(api.url, "dva_x") as client:
        came, late = (client.wait_for_event("go", task=make_task()) for _ in range(2))
    assert came is not None
    assert (came.by, came.payload) == ("user:1", None)
    assert late is None


def test_a_step_about_which_people_are_asked_ends_its_handler(api: StandIn) -> None:
    with Client(api.url, "dva_x") as client:
        task = make_task()
        api.script("begin", json_answer(status="ASKED", tries=1))
        with pytest.raises(TaskWaits, match="for approval"):
            client.step("pay", effect="once", task=task)(lambda: pytest.fail("it must not run"))
        assert task.reported


def test_what_makes_no_sense_is_refused(api: StandIn) -> None:
    with Client(api.url, "dva_x") as client:
        task = make_task()
        with pytest.raises(RuntimeError, match="no current task"):
            client.step("one", effect="pure")
        with pytest.raises(ValueError, match="effect must be"):
            client.step("one", effect="twice", task=task)
        with pytest.raises(ValueError, match="200 characters"):
            client.step("x" * 201, effect="pure", task=task)
        api.script("begin", json_answer(status="RUNNING", tries=1))
        with pytest.raises(ValueError, match="store it elsewhere"):
            client.step("large", effect="pure", task=task)(lambda: "x" * 1024 * 1024)
        with pytest.raises(ValueError, match="zone"):
            client.sleep_until(datetime(2030, 1, 1), task=task)
