"""LangChain's retries, contexts and state lead to no missing or doubled effect."""

from __future__ import annotations

import pytest
from shop import ADA, CONFIRMED, INVOICES, Shop


def test_with_retry_sends_once_after_a_providers_error(shop: Shop) -> None:
    shop.outages = {2}
    shop.run("retry_the_run")
    assert (shop.runs, shop.asked()) == ({ADA: 1}, ["restarted"])


@pytest.mark.parametrize("handler", ["retry_the_tool", "retry_the_run"])
def test_a_tool_that_sends_and_then_raises_sends_once(shop: Shop, handler: str) -> None:
    shop.failures = ["timeout"]
    shop.run(handler)
    assert (shop.runs, shop.asked()) == ({ADA: 1}, ["failed"])


def test_the_middleware_calls_a_tool_that_did_nothing_again(shop: Shop) -> None:
    shop.failures = ["busy"]
    shop.run("retry_the_tool", crash=True)
    assert (shop.runs, shop.asked()) == ({ADA: 1}, [])


@pytest.mark.parametrize("place", ["message", None])
@pytest.mark.parametrize("tool", ["context", "state"])
@pytest.mark.parametrize("event", ["crash", "approval", "withdrawal"])
def test_each_invoice_is_paid_once(shop: Shop, event: str, tool: str, place: str | None) -> None:
    shop.is_other_work = True
    if event == "withdrawal":
        shop.before_approval = lambda: shop.invoices.remove(INVOICES[0])
    shop.run("pay_each", tool=tool, place=place, crash=event == "crash", approval=event != "crash")
    assert shop.runs == dict.fromkeys(INVOICES[event == "withdrawal" :], 1)
    if event != "crash":
        assert shop.approved == set(INVOICES)
    if event != "approval":
        change = "invoice, which the tool pay_this_invoice works with, has another value"
        assert change in shop.questions[0]["action"]


@pytest.mark.parametrize("checkpointer", [True, False])
def test_state_that_a_tool_changed_raises_no_question(shop: Shop, checkpointer: bool) -> None:
    assert shop.run("resume", checkpointer=checkpointer, system="time")["result"] == INVOICES[0]
    assert (shop.runs, shop.asked()) == ({"open_invoice": 1, ADA: 1, INVOICES[0]: 1}, [])


def test_a_confirmed_call_of_a_tool_with_an_artifact_returns_a_pair(shop: Shop) -> None:
    task = shop.confirm(shop.start("book_with_artifact", crash=True))
    assert (task["status"], shop.runs) == ("DONE", {"book": 1})
    assert shop.requests[-1]["messages"][-1]["content"] == CONFIRMED
