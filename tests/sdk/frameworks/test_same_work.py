"""Handlers whose attempts do the same work raise no questions, or exactly one."""

from __future__ import annotations

from typing import Any

import pytest
from driver import api, pending_approvals, wait_until
from shop import ADA, INVOICES, Shop

TOOLS = ["add_note", "email_customer", "send_receipt"]
EFFECTS = {"add_note": 1, ADA: 1, "send_receipt": 1}


@pytest.mark.parametrize("through", [None, "handoff", "tool"])
@pytest.mark.parametrize("system", ["deploy", "time"])
def test_a_changed_system_prompt(shop: Shop, system: str, through: str | None) -> None:
    shop.run("converse", tools=TOOLS, system=system, through=through)
    asked = ["request"] if system == "deploy" else []
    assert (shop.runs, shop.asked(), len(shop.decisions)) == (EFFECTS, asked, 1 + len(asked))


@pytest.mark.parametrize("handler", ["converse", "in_step"])
def test_the_time_a_client_a_connection_and_a_volatile_field(shop: Shop, handler: str) -> None:
    shop.run(handler, inner="converse", tools=TOOLS[:2], crash=True)
    assert (shop.runs, shop.asked()) == ({"add_note": 1, ADA: 1}, [])


@pytest.mark.parametrize("tool", ["context", "closure"])
@pytest.mark.parametrize(
    ("handler", "behavior"),
    [
        ("pay_each", "run_llm_again"),
        ("pay_each", "stop_on_first_tool"),
        ("pay_side_by_side", "run_llm_again"),
    ],
)
def test_a_message_or_context_names_the_item(
    shop: Shop, handler: str, behavior: str, tool: str
) -> None:
    place = "message" if tool == "closure" else None
    shop.run(handler, tool=tool, behavior=behavior, place=place)
    assert (shop.runs, shop.asked()) == (dict.fromkeys(INVOICES, 1), [])


def test_a_closure_with_one_prompt_asks_for_each_further_item(shop: Shop) -> None:
    shop.run("pay_each", tool="closure")
    assert (shop.runs, shop.asked()) == (dict.fromkeys(INVOICES, 1), ["restarted"] * 2)


def test_two_steps_that_create_the_same_child(shop: Shop) -> None:
    shop.run("remind_twice")
    assert (shop.runs, shop.asked()) == ({ADA: 2}, [])


def test_two_different_emails(shop: Shop) -> None:
    shop.run("converse", tools=["send_email"], message=f"Tell {ADA}, bob@example.org", crash=True)
    assert (shop.runs, shop.asked()) == ({ADA: 1, "bob@example.org": 1}, [])


@pytest.mark.parametrize("failure", ["busy", "refused"], ids=["NoEffect", "no_effect_errors"])
def test_a_second_call_after_one_without_an_effect(shop: Shop, failure: str) -> None:
    shop.failures = [failure]
    shop.run("converse", tools=TOOLS)
    assert (shop.runs, shop.asked()) == (EFFECTS, [])


@pytest.mark.parametrize("number", [int, float])
def test_a_saved_balance_that_the_next_attempt_loads(shop: Shop, number: Any) -> None:
    loads = [{"balance": number(100)}, {"balance": number(90)}]
    assert shop.run("change_context", tool="charge", loads=loads)["result"]["balance"] == 90
    assert (shop.runs, shop.asked()) == ({"charge": 1, "send_receipt": 1}, [])


@pytest.mark.parametrize("message", [None, "Refund 40 dollars."], ids=["same", "own"])
def test_a_first_agent_that_is_skipped(shop: Shop, message: str | None) -> None:
    shop.run("skip_first_agent", message=message)
    assert (shop.runs, shop.asked()) == ({"refund": 1, "send_receipt": 1}, [])


@pytest.mark.parametrize(
    ("handler", "tools"),
    [*(("converse", [it]) for it in TOOLS), ("converse", TOOLS), ("in_step", TOOLS[:2])],
    ids=[*TOOLS, "all", "inside a step"],
)
def test_a_fresh_request_id(shop: Shop, handler: str, tools: list[str]) -> None:
    shop.run(handler, inner="converse", tools=tools, request_id=True, crash=True)
    assert list(shop.runs.values()) == [1] * len(tools)
    assert shop.asked() == ["field"]
    assert [it["field"] for it in shop.questions[0]["detail"]["changed"]] == ["request_id"]


def test_the_time_in_the_message_and_an_approved_call_without_arguments(shop: Shop) -> None:
    shop.run("converse", tools=["close_ticket"], dated=True)
    assert (shop.runs, shop.asked(), len(shop.decisions)) == ({"close_ticket": 1}, ["message"], 2)


def test_an_unwrapped_read_that_the_tasks_own_refund_changed(shop: Shop) -> None:
    shop.run("converse", tools=["refundable", "refund", "send_receipt"])
    assert (shop.runs, shop.asked()) == ({"refund": 1, "send_receipt": 1}, ["request"])
    assert "40 dollars" in shop.questions[0]["action"]


@pytest.mark.parametrize("key", [None, "reply"])
@pytest.mark.parametrize("extra", ["", "Say OK unless this is fraud."], ids=["new", "same reply"])
def test_a_customer_who_says_yes_twice(shop: Shop, extra: str, key: str | None) -> None:
    task_id = shop.start("chat", system="time", extra=extra, key=key)
    said: list[str] = []

    def open_question() -> Any:
        assert pending_approvals(task_id) == []
        return api("GET", f"/tasks/{task_id}/output")["question"]

    for answer in ("yes", "yes", "no"):
        wait_until(open_question)
        question = open_question()
        api("POST", f"/tasks/{task_id}/questions/{question['id']}/answer", {"answer": answer})
        said += [question["text"], answer]
    wait_until(lambda: open_question() or api("GET", f"/tasks/{task_id}")["status"] == "DONE")
    assert (api("GET", f"/tasks/{task_id}")["result"], len(shop.requests)) == (said, 3)


def test_an_answer_from_a_step_stays_with_its_reply_after_a_deploy(shop: Shop) -> None:
    said = shop.run("chat", in_step=True, crash=True, system="deploy")["result"]
    assert said[1::2] == [f"Yes to: {reply}" for reply in said[::2]]
    assert (len(shop.requests), shop.asked()) == (3, ["request"])
