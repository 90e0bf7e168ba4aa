"""A node that runs again after an interrupt repeats no effect, and swaps no results."""

import asyncio
import uuid
from dataclasses import dataclass
from typing import Any

import pytest
from graph_runs import Runs
from langchain_core.messages import AnyMessage, HumanMessage
from langgraph import func
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.graph import START, StateGraph
from langgraph.types import interrupt
from pydantic import BaseModel
from test_langgraph import State, chain, parallel

pytestmark = pytest.mark.parametrize("runs", ["ainvoke"], indirect=True)

ITEMS = ["sofa", "kettle"]
REVIEWED = [["sofa refused", "kettle accepted"]]


def graph_of(node: Any, **options: Any) -> Any:
    return StateGraph(State).add_node("node", node).add_edge(START, "node").compile(**options)


def verdict(state: State) -> Any:
    item = state["log"][0]
    return {"log": [f"{item} {interrupt(item) if item == 'sofa' else 'accepted'}"]}


async def review(item: str, *more: str) -> str:
    return (await graph_of(verdict).ainvoke({"log": [item, *more]}))["log"][-1]


def finish(runs: Runs, work: Any) -> Any:
    async def node(_: State) -> Any:
        return {"log": [await work()]}

    return runs.finish(graph_of(node, checkpointer=InMemorySaver()), answers={"sofa": "refused"})


def test_gathered_subgraphs_fail_before_their_question(runs: Runs) -> None:
    result = finish(runs, lambda: asyncio.gather(*map(review, ITEMS)))
    assert "runs subgraphs in parallel" in result
    assert ("its own Send" in result, runs.asked) == (True, [])


@pytest.mark.parametrize("first", ITEMS)
def test_subgraphs_that_start_in_another_order_fail(runs: Runs, first: str) -> None:
    order = sorted(ITEMS, key=lambda it: it != first)

    async def work() -> list[str]:
        items = list(order)
        order.reverse()
        return [await review(it) for it in items]

    assert "runs subgraphs in a varying order" in finish(runs, work)


def test_a_subgraph_that_finishes_its_lookup_first_and_then_last_fails(runs: Runs) -> None:
    first = list(ITEMS)

    async def look_up(item: str, winner: str) -> str:
        if item != winner:
            await asyncio.Event().wait()
        return await review(item)

    async def node(_: State) -> Any:
        winner = first.pop(0)
        return {"log": [await asyncio.gather(*(look_up(it, winner) for it in ITEMS))]}

    graph = graph_of(node, checkpointer=InMemorySaver())
    assert "in a varying order" in runs.finish(graph, answer=lambda *_: "refused")


def test_a_subgraph_gets_no_result_of_an_item_that_is_gone(runs: Runs) -> None:
    items = ["kettle", "sofa"]

    async def node(_: State) -> Any:
        results = []
        for item in list(items):
            results.append(await review(item))
            items.remove(item)
        return {"log": [results]}

    graph = graph_of(node, checkpointer=InMemorySaver())
    assert "in a varying order" in runs.finish(graph, answer=lambda *_: "refused")


@pytest.mark.parametrize("has_step", [False, True])
def test_subgraphs_in_turn_need_the_same_input(runs: Runs, has_step: bool) -> None:
    async def work() -> list[str]:
        mark = uuid.uuid4().hex
        mark = runs.sdk.step("mark", effect="pure")(lambda: mark) if has_step else mark
        return [await asyncio.create_task(review(it, mark)) for it in ITEMS]

    result = finish(runs, work)
    assert result == REVIEWED if has_step else "with varying input" in result


@dataclass
class Chat:
    messages: list[AnyMessage]


class ChatModel(BaseModel):
    messages: list[AnyMessage]


@pytest.mark.parametrize("kind", [dict, Chat, ChatModel])
@pytest.mark.parametrize("later", ["sofa", "kettle"])
def test_a_subgraphs_messages_count_without_their_ids(runs: Runs, kind: Any, later: str) -> None:
    texts = ["sofa", later]

    def ask(state: Chat) -> Any:
        return {"messages": [HumanMessage(interrupt(state.messages[0].text))]}

    async def node(_: State) -> Any:
        graph = StateGraph(Chat).add_node(ask).add_edge(START, "ask").compile()
        state = await graph.ainvoke(kind(messages=[HumanMessage(texts.pop(0))]))
        return {"log": [state["messages"][0].text]}

    result = runs.finish(graph_of(node, checkpointer=InMemorySaver()), answer=lambda *_: "refused")
    assert result == ["refused"] if later == "sofa" else "with varying input" in result


def test_parallel_subgraphs_need_no_send_without_an_interrupt(runs: Runs) -> None:
    result = finish(runs, lambda: asyncio.gather(review("kettle"), review("lamp")))
    assert result == [["kettle accepted", "lamp accepted"]]


def test_subgraphs_with_their_own_send_keep_their_results(runs: Runs) -> None:
    graph = parallel(lambda it: graph_of(verdict).invoke({"log": [it]})["log"][-1], *ITEMS)
    assert [runs.finish(graph, answers={"sofa": "refused"})] == REVIEWED


def test_parallel_tasks_of_the_functional_api_keep_their_results(runs: Runs) -> None:
    @func.entrypoint(checkpointer=InMemorySaver())
    async def flow(_: Any) -> Any:
        return {"log": [await asyncio.gather(*map(func.task(review), ITEMS))]}

    assert runs.finish(flow, answers={"sofa": "refused"}) == REVIEWED


def payer(runs: Runs, **options: Any) -> Any:
    def pay(to: str, reference: str) -> None:
        runs.paid.append(to)

    return runs.sdk.tool(pay, effect="once", **options)


@pytest.mark.parametrize("is_immediate", [False, True])
def test_a_new_reference_before_an_interrupt_is_not_paid(runs: Runs, is_immediate: bool) -> None:
    pay = payer(runs)
    graph = chain(lambda: [pay("Ada", str(uuid.uuid4())), interrupt("Go?")])
    options = {"answer": lambda *_: 1} if is_immediate else {}
    assert "once tool pay with other arguments" in runs.finish(graph, None, {"Go?": 1}, **options)
    assert runs.paid == ["Ada"]


def test_a_reference_from_a_step_is_paid_once(runs: Runs) -> None:
    pay = payer(runs)

    def node() -> None:
        pay("Ada", runs.sdk.step("reference", effect="pure")(lambda: str(uuid.uuid4())))
        interrupt("Go?")
        pay("Bob", str(uuid.uuid4()))

    assert (runs.finish(chain(node), answers={"Go?": 1}), runs.paid) == ([None], ["Ada", "Bob"])


def test_a_node_can_skip_a_paid_item_that_identified_by_names(runs: Runs) -> None:
    pay = payer(runs, identified_by=["to"])

    def node() -> None:
        if not runs.paid:
            pay("Ada", "1")
        interrupt("Go?")
        pay("Bob", "2")

    result = runs.finish(chain(node), answer=lambda *_: 1)
    assert (result, runs.paid) == ([None], ["Ada", "Bob"])


@pytest.mark.parametrize("has_step", [False, True])
def test_a_method_gets_no_result_of_another_object(runs: Runs, has_step: bool) -> None:
    class Invoice:
        def __init__(self, number: int) -> None:
            self.number, self.is_paid = number, number in runs.paid

        @runs.sdk.tool(effect="once")
        def pay(self) -> None:
            self.is_paid = True
            runs.paid.append(self.number)

    def unpaid() -> list[int]:
        return [it for it in range(4) if it not in runs.paid]

    def node() -> None:
        for number in runs.sdk.step("list", effect="pure")(unpaid) if has_step else unpaid():
            if number == 2:
                interrupt("Go?")
            Invoice(number).pay()

    result = runs.finish(chain(node), answer=lambda *_: 1)
    if has_step:
        assert (result, runs.paid) == ([None], [0, 1, 2, 3])
    else:
        assert ("with another self.number" in result, runs.paid) == (True, [0, 1])


def test_a_node_that_runs_again_fills_its_new_cart(runs: Runs) -> None:
    def node() -> None:
        cart: list[str] = []
        runs.sdk.tool(cart.append, name="add", effect="idempotent")("tea")
        interrupt("Go?")
        runs.pay(f"for {cart}")

    result = runs.finish(chain(node), answer=lambda *_: 1)
    assert (result, runs.paid) == ([None], ["for ['tea']"])
