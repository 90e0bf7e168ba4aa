"""An effect occurs once, although a retry, a rename, a child task or a fork asks for it again."""

from __future__ import annotations

from typing import Any

import pytest
from driver import api, pending_approvals, wait_until
from shop import ADA, CONFIRMED, Shop


@pytest.mark.parametrize(
    ("failure", "through"), [("timeout", None), ("timeout", "tool"), ("invalid", None)]
)
def test_a_tool_that_sends_and_then_raises_sends_once(
    shop: Shop, failure: str, through: str | None
) -> None:
    shop.failures = [failure]
    shop.run("converse", tools=["send_email", "close_ticket"], through=through)
    assert shop.runs == {ADA: 1, "close_ticket": 1}
    assert shop.asked() == ["failed"]
    assert "send_email failed" in shop.questions[0]["summary"]


@pytest.mark.parametrize("system", [None, "time"])
def test_a_conversation_that_starts_over_sends_once(shop: Shop, system: str | None) -> None:
    shop.outages = {2}
    shop.run("converse", tools=["send_email", "close_ticket"], system=system)
    assert shop.runs == {ADA: 1, "close_ticket": 1}
    # With the time, both recorded conversations fit the next attempt, so the model is asked again.
    assert shop.asked() == ["restarted", *(["repeats"] if system else [])]
    assert "started over" in shop.questions[0]["summary"]


def test_a_run_that_starts_over_after_max_turns_sends_once(shop: Shop) -> None:
    shop.run("converse", tools=["send_email", "close_ticket"], max_turns=1)
    assert (shop.runs, shop.asked()) == ({ADA: 1, "close_ticket": 1}, ["restarted"])


@pytest.mark.parametrize("hint", ["system", "user"])
def test_a_hint_after_max_turns_sends_once(shop: Shop, hint: str) -> None:
    shop.run("converse", tools=["send_email", "close_ticket"], max_turns=1, hint=hint)
    assert (shop.runs, shop.asked()) == ({ADA: 1, "close_ticket": 1}, ["restarted"])


def test_a_renamed_tool_sends_once(shop: Shop) -> None:
    shop.run("converse", tools=["send_email"], new_tools=["email_customer"], crash=True)
    assert shop.runs == {ADA: 1}
    assert shop.asked() == ["renamed"]
    assert "send_email under a new name" in shop.questions[0]["summary"]


@pytest.mark.parametrize(
    "options",
    [
        {},
        {"system": "time"},
        {"system": "time", "key": "email"},
        {"dated_child": True},
    ],
    ids=lambda options: "+".join(options) or "no key",
)
def test_one_child_sends_the_email(shop: Shop, options: dict[str, Any]) -> None:
    shop.run("delegate", **options)
    assert shop.runs == {ADA: 1}


def test_a_reworded_child_without_a_key_waits_for_approval(shop: Shop) -> None:
    parent = shop.run("delegate", dated=True)
    children = api("GET", f"/tasks/{parent['id']}/children")["items"]
    first, second = sorted(it["id"] for it in children)
    [request] = pending_approvals(second)
    assert f"may repeat the task {first}" in request["summary"]
    rejection = {"decision": "reject", "comment": "It was sent."}
    api("POST", f"/approvals/{request['id']}/decision", rejection, "APPROVER")
    assert (api("GET", f"/tasks/{second}")["status"], shop.runs) == ("CANCELLED", {ADA: 1})


@pytest.mark.parametrize("varies", ["dated", "dated_child"])
def test_a_key_with_other_content_fails_the_attempt(shop: Shop, varies: str) -> None:
    parent = shop.start("delegate", key="email", **{varies: True})
    wait_until(lambda: "Conflict" in (api("GET", f"/tasks/{parent}")["last_error"] or ""))
    api("POST", f"/tasks/{parent}/cancel", {})
    assert shop.runs == {ADA: 1}


def test_a_fork_before_a_once_step_shares_it(shop: Shop) -> None:
    original = shop.start("send_after_event")
    wait_until(lambda: api("GET", f"/tasks/{original}")["status"] == "WAITING")
    fork = api("POST", f"/tasks/{original}/fork", {"from_call": 1})["id"]
    for task_id in (fork, original):
        api("POST", "/events", {"name": "go", "key": task_id})
        assert shop.finish(task_id)["status"] == "DONE"
    assert (shop.runs, shop.asked()) == ({ADA: 1}, [])


@pytest.mark.parametrize("event", ["timeout", "outage"])
def test_an_approved_call_is_not_repeated_on_a_second_approval(shop: Shop, event: str) -> None:
    shop.failures, shop.outages = (["timeout"], set()) if event == "timeout" else ([], {2})
    shop.run("converse", tools=["approved_email", "close_ticket"])
    assert shop.runs == {ADA: 1, "close_ticket": 1}
    assert shop.asked() == ["failed" if event == "timeout" else "restarted"]


def test_a_tool_that_sends_and_raises_inside_a_step_sends_once(shop: Shop) -> None:
    shop.failures = ["timeout"]
    shop.run("in_step", inner="converse", tools=["send_email"])
    assert (shop.runs, shop.asked()) == ({ADA: 1}, ["failed"])


@pytest.mark.parametrize(
    ("body", "shown"), [({}, CONFIRMED), ({"result": {"seat": "2B"}}, "seat='2B'")]
)
def test_the_model_gets_a_text_for_a_confirmed_call(
    shop: Shop, body: dict[str, Any], shown: str
) -> None:
    task = shop.confirm(shop.start("converse", tools=["book"], crash=True), **body)
    assert (task["status"], shop.runs, shop.asked()) == ("DONE", {"book": 1}, [])
    assert shop.requests[-1]["messages"][-1]["content"] == shown


def test_code_gets_none_for_a_confirmed_call(shop: Shop) -> None:
    task = shop.confirm(shop.start("book_by_code", crash=True))
    assert (task["result"], shop.runs) == ("None", {"book": 1})
