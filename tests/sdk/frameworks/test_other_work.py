"""An attempt that does other work than its record gets none of the record's results."""

from __future__ import annotations

from typing import Any

import pytest
from driver import api
from shop import INVOICES, Shop

ALL_PAID = dict.fromkeys(INVOICES, 1)
# By name: the payload, the kind of the first question, and what that question must show.
LOOPS: dict[str, tuple[dict[str, Any], str, list[str]]] = {
    "system prompt": ({"place": "system"}, "request", INVOICES[:2]),
    "tool result": ({"place": "result"}, "field", ["field invoice"]),
    "context": ({"place": "message", "tool": "context"}, "field", ["field invoice"]),
    "closure": ({"place": "message", "tool": "closure"}, "message", INVOICES[:2]),
}
MORE_LOOPS: dict[str, tuple[dict[str, Any], str, list[str]]] = {
    "pure tool": ({"place": "result", "read": "pure"}, "request", INVOICES[:2]),
    "dict": ({"tool": "context", "context": "dict"}, "field", ["field invoice"]),
    "pydantic": ({"tool": "context", "context": "pydantic"}, "field", ["field invoice"]),
    "tool server": ({"place": "system", "tool": "server"}, "request", INVOICES[:2]),
}


def assert_first_question(shop: Shop, name: str) -> None:
    _, kind, shown = (LOOPS | MORE_LOOPS)[name]
    assert shop.asked()[0] == kind
    assert [it for it in shown if it not in shop.questions[0]["action"]] == []


@pytest.fixture(autouse=True)
def _other_work(shop: Shop) -> None:
    shop.is_other_work = True


@pytest.mark.parametrize("name", LOOPS | MORE_LOOPS)
def test_a_crash_after_the_first_invoice_leaves_none_unpaid(shop: Shop, name: str) -> None:
    api("PUT", "/tool-rules", {"pattern": "mail/post", "action": "allow"})
    shop.run("pay_each", crash=True, **(LOOPS | MORE_LOOPS)[name][0])
    assert shop.runs == ALL_PAID
    assert_first_question(shop, name)
    # The third invoice asks too if it has the same user message and context as the second.
    assert len([it for it in shop.asked() if it != "restarted"]) <= 2
    assert shop.asked().count("restarted") <= (name not in ("context", "closure"))


def test_a_killed_process_leaves_no_invoice_unpaid(shop: Shop) -> None:
    shop.hooks["pause"] = shop.agent.crash
    shop.run("pay_each", place="system")
    assert shop.runs == ALL_PAID
    assert_first_question(shop, "system prompt")


def test_a_question_inside_a_step_waits_in_place(shop: Shop) -> None:
    shop.run("in_step", inner="pay_each", crash=True, place="system")
    assert shop.runs == ALL_PAID
    assert "waits_until" in shop.questions[0]["detail"]


@pytest.mark.parametrize("name", LOOPS)
def test_a_withdrawn_invoice_is_not_paid_and_passes_on_no_approval(shop: Shop, name: str) -> None:
    shop.before_approval = lambda: shop.invoices.remove(INVOICES[0])
    shop.run("pay_each", approval=True, **LOOPS[name][0])
    assert shop.runs == dict.fromkeys(INVOICES[1:], 1)
    assert shop.approved == set(INVOICES)
    assert_first_question(shop, name)


@pytest.mark.parametrize("name", LOOPS)
def test_each_invoice_is_paid_on_its_own_approval(shop: Shop, name: str) -> None:
    shop.run("pay_each", approval=True, **LOOPS[name][0])
    assert shop.runs == ALL_PAID
    assert shop.approved == set(INVOICES)


def test_a_fresh_request_id_does_not_hide_another_invoice(shop: Shop) -> None:
    shop.before_approval = lambda: shop.invoices.remove(INVOICES[0])
    shop.run("pay_each", approval=True, tool="context", request_id=True)
    assert shop.runs == dict.fromkeys(INVOICES[1:], 1)
    assert shop.approved == set(INVOICES)


@pytest.mark.parametrize("is_other_work", [True, False])
def test_parallel_calls_for_a_shrinking_list_pay_once(shop: Shop, is_other_work: bool) -> None:
    # The rest of a list is both, so either answer is truthful.
    shop.is_other_work = is_other_work
    shop.run("pay_in_one_run", place="system", approval=True)
    assert shop.runs == ALL_PAID
    assert shop.approved == set(INVOICES)


def test_a_new_checker_does_not_take_the_writers_text_for_its_verdict(shop: Shop) -> None:
    assert shop.run("write_after_check")["result"] == "sent"
    assert shop.runs == {"send_reply": 1}
    assert shop.asked() == ["request"]
    assert "send_reply" in shop.questions[0]["action"]


@pytest.mark.parametrize(
    ("tool", "loads", "field", "result"),
    [
        ("ship", [{"orders": [7, 8]}, {"orders": [8, 7]}], "orders", {"shipped": [7]}),
        ("charge", [{"balance": 100.0}, {"balance": 20.0}], "balance", {"balance": 10.0}),
    ],
    ids=["reordered orders", "float"],
)
def test_a_change_is_not_replayed_onto_other_data(
    shop: Shop, tool: str, loads: list[Any], field: str, result: dict[str, Any]
) -> None:
    shop.is_other_work = False
    task = shop.finish(shop.start("change_context", tool=tool, loads=loads))
    assert shop.runs[tool] == 1
    if task["status"] == "FAILED":
        assert field in task["last_error"]
    else:
        assert result.items() <= task["result"].items()


def test_a_closure_without_arguments_and_the_invoice_in_the_system_prompt(shop: Shop) -> None:
    shop.run("pay_each", crash=True, place="system", tool="closure")
    assert shop.asked()[0] == "request"
    assert shop.runs == ALL_PAID


def test_a_question_shows_no_arguments_that_viewers_may_not_read(shop: Shop) -> None:
    [project] = api("GET", "/projects")["items"]
    api("PUT", f"/projects/{project['name']}", {"prompt_role": "admin"})
    try:
        shop.run("pay_each", crash=True, place="system")
    finally:
        api("PUT", f"/projects/{project['name']}", {"prompt_role": project["prompt_role"]})
    assert shop.asked() == ["request", "repeats", "restarted"]
    assert INVOICES[0] not in str(shop.questions)
