"""What a step cost and gave is kept, or the task ends: nothing is paid again and again."""

from __future__ import annotations

import contextlib
from decimal import Decimal
from functools import partial
from typing import Any

import pytest
from flaky_server import problem
from stand_in import StandIn, json_answer

from devart import AgentSDK, Client, StepRefused, Task, TaskWaits
from devart.testing import Rehearsal, make_task

_RUNNING = json_answer(status="RUNNING", tries=1)
_HELD = json_answer(hold_id="h", service_id="s", held_usd="1", expires_at="2099-01-01T00:00:00Z")
_SETTLED = json_answer(charged_usd="1", overage_usd="0", late=False, suspended=False)
_SAVED = json_answer(status="DONE", settlement=None)


def _save(rehearsal: Rehearsal, result: object) -> Any:
    def handle(_: Task) -> object:
        with rehearsal.sdk.step("think", effect="pure") as step:
            if not step.done:
                with rehearsal.sdk.spend("model", estimate="1") as spend:
                    step.save(result, spend, amount="0.7")
        return step.result

    return rehearsal.run(handle)


def test_characters_that_cannot_be_stored_do_not_cost_the_result() -> None:
    rehearsal = Rehearsal(crash_after=("think",))
    answer = {"text": "ok\x00done \ud83d"}
    assert _save(rehearsal, answer) == {"text": "ok\\x00done \\ud83d"}
    assert rehearsal.spent_usd == Decimal("0.7")


@pytest.mark.parametrize("result", ["x" * 1_100_000, object()])
def test_a_result_that_cannot_be_kept_is_paid_as_told_and_not_again(
    api: StandIn, result: object
) -> None:
    rehearsal = Rehearsal()
    with pytest.raises(StepRefused, match="think"):
        _save(rehearsal, result)
    assert rehearsal.spent_usd == Decimal("0.7")
    api.offer()
    api.script("begin", _RUNNING)
    with AgentSDK(api.url, "dva_x") as sdk:
        sdk.run(lambda _: sdk.step("think", effect="pure")(lambda: result), 1)
    (failure,) = api.asked("report-failure")
    assert failure["retryable"] is False


def test_a_result_that_the_api_refuses_is_not_paid_again(api: StandIn) -> None:
    api.script("begin", _RUNNING)
    api.script("complete", problem(422, "invalid_argument"))
    with Client(api.url, "dva_x") as client, pytest.raises(StepRefused):
        client.step("think", effect="pure", task=make_task())(lambda: "too deep")


@pytest.mark.parametrize("status", [404, 409, 422])
def test_what_is_wrong_with_the_money_does_not_cost_the_result(api: StandIn, status: int) -> None:
    api.script("begin", _RUNNING)
    api.script("dispatch", _HELD)
    api.script("complete", problem(status, "wrong"), _SAVED)
    api.script("settle", _SETTLED)
    with Client(api.url, "dva_x") as client:
        step = client.step("think", effect="pure", task=make_task())

        def think() -> None:
            with step, client.spend("s", estimate=1) as spend:
                assert not step.done
                step.save("an answer", spend, usage={"unknown": 1})

        with pytest.raises(Exception, match="wrong"):
            think()
        assert (step.done, step.result) == (True, "an answer")
    with_money, alone = api.asked("complete")
    assert with_money["hold_id"] == "h"
    assert "hold_id" not in alone
    assert not api.asked("fail")


def test_a_step_that_is_saved_twice_keeps_its_first_result() -> None:
    rehearsal = Rehearsal()

    def handle(_: Task) -> object:
        with rehearsal.sdk.step("think", effect="pure") as step:
            assert not step.done
            step.save("first")
            with rehearsal.sdk.spend("model", estimate="1") as spend:
                step.save("second", spend, amount="0.2")
        return step.result

    assert rehearsal.run(handle) == "first"
    assert rehearsal.spent_usd == Decimal("0.2")


def test_people_decide_before_a_step_for_once_begins_again_in_the_same_attempt() -> None:
    rehearsal, sent = Rehearsal(), []

    def mail() -> None:
        sent.append(rehearsal.attempts)
        if len(sent) == 1:
            raise TimeoutError("sent, but the answer was lost")

    def handle(_: Task) -> None:
        for _attempt in range(3):
            with contextlib.suppress(TimeoutError):
                rehearsal.sdk.step("mail", effect="once")(mail)
                return

    rehearsal.run(handle)
    assert sent == [1, 2]
    assert set(rehearsal.steps) == {"mail"}


def test_a_failure_that_the_api_did_not_hear_of_is_told_before_the_step_begins_again(
    api: StandIn,
) -> None:
    api.script("begin", _RUNNING, json_answer(status="ASKED", tries=1))
    api.script("fail", problem(403, "forbidden"), json_answer(status="FAILED"))
    task = make_task()
    with Client(api.url, "dva_x") as client:
        with pytest.raises(ZeroDivisionError):
            client.step("mail", effect="once", task=task)(lambda: 1 / 0)
        with pytest.raises(TaskWaits):
            client.step("mail", effect="once", task=task)(lambda: pytest.fail("a second mail"))
    actions = [request.action for request in api.requests]
    assert actions == ["step-names", "begin", "fail", "fail", "begin"]
    keys = {r.headers["Idempotency-Key"] for r in api.requests if r.action == "begin"}
    assert len(keys) == 2


def test_steps_for_once_that_are_done_are_counted() -> None:
    rehearsal = Rehearsal(crash_after=("mail#2",))

    def handle(_: Task) -> list[int]:
        step = partial(rehearsal.sdk.step, effect="once", numbered=True)
        return [step("mail")(partial(int, number)) for number in range(3)]

    assert rehearsal.run(handle) == [0, 1, 2]
