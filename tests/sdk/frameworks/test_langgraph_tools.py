"""Tools that wait for a customer: in parallel, and in a turn that is stopped."""

import contextlib
import threading
import time
from typing import Any

import pytest
from driver import api
from graph_runs import Runs, Script
from langchain.agents import create_agent
from langchain_core.messages import AIMessage
from langchain_core.tools import tool
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.prebuilt import ToolNode
from langgraph.types import Send, interrupt
from openai import BadRequestError
from test_langgraph import chain, subgraph
from world import World

from devart.langchain import RecordTools, invoke

ANSWERS = {"slow": False, "fast": True}


def refunds(runs: Runs, ask: Any, *, wrap: bool = False, send: bool = False) -> Any:
    """Run two refunds in one `ToolNode`, of which the first is slower."""

    def refund(order: str) -> str:
        """Refund an order."""
        time.sleep(0.2 if order == "slow" else 0)
        if ask(order):
            runs.pay(order)
        return "Done"

    calls = [
        {"name": "refund", "args": {"order": it}, "id": it, "type": "tool_call"} for it in ANSWERS
    ]
    builder = StateGraph(MessagesState)
    builder.add_node(ToolNode([runs.sdk.tool(refund, effect="idempotent") if wrap else refund]))
    targets = [Send("tools", [it]) for it in calls] if send else "tools"
    graph = builder.add_conditional_edges(START, lambda _: targets).compile(InMemorySaver())
    return runs.finish(graph, {"messages": [AIMessage("", tool_calls=calls)]}, ANSWERS)


@pytest.mark.parametrize("wrap", [False, True])
def test_parallel_interrupts_of_one_node_fail_before_any_refund(runs: Runs, wrap: bool) -> None:
    both = threading.Barrier(2, timeout=60)

    def ask(order: str) -> bool:
        both.wait()
        time.sleep(0.2 if order == "slow" else 0)
        return interrupt(order)

    assert "parallel tools of node tools call interrupt()" in refunds(runs, ask, wrap=wrap)
    assert (runs.asked, runs.paid) == ([], [])


def test_parallel_subgraphs_of_one_node_fail_before_any_refund(runs: Runs) -> None:
    both = threading.Barrier(2, timeout=60)

    def ask(order: str) -> bool:
        both.wait()
        return subgraph(lambda: interrupt(order))()[0]

    assert "parallel tools of node tools" in refunds(runs, ask)
    assert (runs.asked, runs.paid) == ([], [])


@pytest.mark.parametrize("how", ["plain", "wrap", "send"])
def test_parallel_subgraphs_with_one_interrupt_never_swap_results(runs: Runs, how: str) -> None:
    def ask(order: str) -> bool:
        return subgraph(lambda: order == "fast" and interrupt(order))()[0]

    result = refunds(runs, ask, wrap=how == "wrap", send=how == "send")
    if how == "plain":
        assert "parallel tools of node tools run subgraphs" in result
        assert (runs.asked, runs.paid) == ([], [])
    else:
        assert (result, runs.asked, runs.paid) == ("Done", ["fast"], ["fast"])


def test_tools_that_a_node_calls_in_turn_can_run_subgraphs(runs: Runs) -> None:
    @tool
    def review(order: str) -> bool:
        """Review an order."""
        return subgraph(lambda: order == "fast" and interrupt(order))()[0]

    graph = chain(lambda: {it: review.invoke(it) for it in ANSWERS})
    assert runs.finish(graph, answers=ANSWERS) == [ANSWERS]


def test_subgraphs_with_their_own_send_get_their_own_answers(runs: Runs) -> None:
    assert refunds(runs, lambda it: subgraph(lambda: interrupt(it))()[0], send=True) == "Done"
    assert (sorted(runs.asked), runs.paid) == (["fast", "slow"], ["fast"])


@pytest.mark.parametrize("send", [False, True])
def test_each_advised_fix_gives_an_answer_to_its_question(runs: Runs, send: bool) -> None:
    ask = interrupt if send else lambda it: runs.sdk.ask(it, schema={"type": "boolean"})
    assert refunds(runs, ask, send=send) == "Done"
    assert (sorted(runs.asked), runs.paid) == (["fast", "slow"], ["fast"])


@pytest.mark.parametrize("runs", ["invoke"], indirect=True)
def test_tools_that_run_in_order_can_both_interrupt(runs: Runs) -> None:
    runs.config["max_concurrency"] = 1
    assert refunds(runs, interrupt) == "Done"
    assert (runs.asked, runs.paid) == (["slow", "fast"], ["fast"])


@pytest.mark.parametrize("runs", ["invoke"], indirect=True)
def test_a_call_that_an_interrupt_cancelled_does_not_take_its_answer(runs: Runs) -> None:
    @tool
    def refund(order: str) -> str:
        """Refund an order."""
        time.sleep(0.2 if order == "slow" else 0)
        got[order] = interrupt(order)
        return "Done"

    def node() -> None:
        orders = passes.pop(0)
        refund.batch([{"type": "tool_call", "id": it, "args": {"order": it}} for it in orders])

    got: dict[str, bool] = {}
    passes = [["slow"], ["slow", "fast"], ["slow", "fast"]]
    assert runs.finish(chain(node), answer=lambda it, _: ANSWERS[it.value]) == [None]
    assert got == ANSWERS


def test_one_of_two_parallel_tools_can_interrupt(runs: Runs) -> None:
    assert refunds(runs, lambda it: it == "slow" or interrupt(it)) == "Done"
    assert (runs.asked, runs.paid) == (["fast"], ["slow", "fast"])


@pytest.mark.parametrize("how", ["interrupt", "approval", "broken"])
def test_a_chat_continues_after_a_stopped_turn(runs: Runs, world: World, how: str) -> None:
    def look_up() -> str:
        """Find the order."""
        return "Found"

    def refund() -> str:
        """Refund the order."""
        return "Refunded" if how == "approval" else interrupt("Refund?")

    def build(task: Any) -> Any:
        asks = {"effect": "idempotent", "approval": how == "approval"}
        record = RecordTools(runs.sdk, {"look_up": {"effect": "pure"}, "refund": asks})
        tools = [look_up, refund]
        return create_agent(runs.model(task), tools, middleware=[record], checkpointer=saver)

    def break_thread(task: Any) -> None:
        with contextlib.suppress(BadRequestError):
            build(task).invoke({"messages": "Hello?"}, runs.config)

    script = Script(world, [("look_up", {}), ("refund", {})], [("refund", {})])
    saver, stopped = InMemorySaver(), runs.create()
    runs.sdk.run(lambda it: invoke(runs.sdk, build(it), script.input, runs.config), 1)
    api("POST", f"/tasks/{stopped}/cancel", {})
    if how == "broken":
        runs.create()
        runs.sdk.run(break_thread, 1)
    result = runs.finish(build, {"messages": "Try again"}, {"Refund?": "Refunded"})
    assert result.endswith("may or may not have run. | Refunded"), result
    assert how != "interrupt" or result.startswith("Found | The turn ended")
    assert runs.finish(build, {"messages": [("user", "Thanks")]}) == result
    said = [it["content"] for it in script.requests[-1]["messages"] if it["role"] == "user"]
    assert [it for it in said if it != "Hello?"] == [script.id, "Try again", "Thanks"]
    assert (len(script.requests), len(runs.asked)) == (4, 1)
