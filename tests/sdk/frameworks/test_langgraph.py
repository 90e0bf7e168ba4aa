"""A graph that is rewound in each attempt has the effects and the result of a calm run."""

import operator
from typing import Annotated, Any, TypedDict

import pytest
from driver import api
from graph_runs import Runs, Script, limit_budget
from langgraph import func
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.graph import END, START, StateGraph
from langgraph.types import RetryPolicy, Send, interrupt
from programs.checkpoint_recipe import run_or_resume
from world import World

from devart import TaskFailed, TaskStopped
from devart._core.task_in_hand import task_in_hand
from devart.langchain import invoke
from devart.testing import Rehearsal


class State(TypedDict):
    log: Annotated[list[Any], operator.add]


def chain(*functions: Any, **options: Any) -> Any:
    """Return a graph whose nodes call these functions in turn, and log their results."""
    nodes = [(f"n{n}", lambda _, it=it: {"log": [it()]}) for n, it in enumerate(functions)]
    builder = StateGraph(State).add_sequence(nodes).add_edge(START, "n0")
    return builder.compile(**{"checkpointer": InMemorySaver(), **options})


def subgraph(*functions: Any, checkpointer: Any = None) -> Any:
    graph = chain(*functions, checkpointer=checkpointer)
    return lambda: graph.invoke({"log": []})["log"]


@pytest.mark.parametrize("one_node", [False, True])
def test_a_refusal_in_a_subgraph_is_not_the_earlier_yes(runs: Runs, one_node: bool) -> None:
    def pay(name: str) -> None:
        if interrupt("Pay?", response_schema=bool):
            runs.pay(name)

    nodes = [lambda: pay("Ada"), lambda: pay("Bob")]
    inner = subgraph(lambda: [it() for it in nodes]) if one_node else subgraph(*nodes)
    assert isinstance(runs.finish(chain(inner), answers={"Pay?": [True, False]}), list)
    assert (runs.paid, runs.asked) == (["Ada"], ["Pay?"] * 2)


def test_a_fallback_from_a_budget_stop_is_not_the_result(runs: Runs, world: World) -> None:
    script, saver, task_id, errors = Script(world), InMemorySaver(), runs.create(), []

    def report(task: Any) -> str:
        try:
            runs.model(task).invoke(script.id + " word" * 36_000)
        except Exception as error:
            errors.append(error.status_code)
            return "Error generating final report"
        return "Report"

    limit_budget(task_id, 0.01)
    log = runs.finish(lambda it: chain(lambda: report(it), checkpointer=saver), task_id=task_id)
    assert (log, errors, len(script.requests)) == (["Report"], [402], 1)


def test_two_nodes_can_have_the_same_key_and_step(runs: Runs) -> None:
    def pay(name: str) -> str:
        answer = runs.sdk.ask(f"Pay {name}?", key="confirm")
        step = runs.sdk.step("pay", effect="once", numbered=True)
        step(lambda: runs.paid.append(f"{name} {answer}"))
        return answer

    graph = chain(lambda: pay("Ada"), lambda: pay("Bob"))
    assert runs.finish(graph, answers={"Pay Ada?": "yes", "Pay Bob?": "no"}) == ["yes", "no"]
    assert runs.paid == ["Ada yes", "Bob no"]


def test_an_interrupt_in_a_tool_is_a_question(runs: Runs) -> None:
    @runs.sdk.tool(effect="idempotent")
    def book() -> list[str]:
        runs.pay("deposit")
        return [interrupt("Seat?"), interrupt("Seat?")]

    graph = chain(lambda: [book(), interrupt("Seat?")])
    assert runs.finish(graph, answers={"Seat?": ["1A", "2B", "3C"]}) == [[["1A", "2B"], "3C"]]
    assert runs.paid == ["deposit"]


def test_work_between_two_interrupts_is_done_once(runs: Runs) -> None:
    def node() -> list[Any]:
        first = interrupt("First?")
        runs.pay("Ada")
        runs.sdk.step("again", effect="idempotent")(lambda: runs.pay("Ada"))
        subgraph(lambda: runs.pay("Bob"), checkpointer=False)()
        found = runs.sdk.step("mail", effect="once")(lambda: runs.paid.append("mail") or [])
        found += [first, runs.sdk.ask("Why?")]
        children.add(
            runs.sdk.create_task("Child", parent=task_in_hand(), required_capabilities=["x"]).id
        )
        return [*found, interrupt("Second?")]

    children: set[str] = set()
    answers = {"First?": 1, "Why?": "So", "Second?": False}
    graph = chain(node, lambda: runs.pay("Eve"))
    assert runs.finish(graph, answers=answers) == [[1, "So", False], None]
    assert runs.paid == ["Ada", "Ada", "Bob", "mail", "Eve"]
    assert (runs.asked, len(children)) == (list(answers), 1)


@pytest.mark.parametrize("nested", [False, True])
def test_an_immediate_answer_does_not_reach_the_next_interrupt(runs: Runs, nested: bool) -> None:
    def asks(text: str) -> Any:
        return subgraph(lambda: interrupt(text))()[0] if nested else interrupt(text)

    graph = chain(lambda: [runs.sdk.tool(asks, effect="idempotent")("a"), asks("b")])
    assert runs.finish(graph, answer=lambda it, _: it.value.upper()) == [["A", "B"]]


def parallel(function: Any, *names: str) -> Any:
    builder = StateGraph(State).add_node("each", lambda name: {"log": [function(name)]})
    builder.add_conditional_edges(START, lambda _: [Send("each", it) for it in names])
    return builder.compile(checkpointer=InMemorySaver())


def test_parallel_interrupts_keep_their_answers(runs: Runs) -> None:
    seen = set()

    def node(name: str) -> str:
        seen.add((name, interrupt("Which?")))
        return interrupt(name)

    answers = {"Which?": [1, 2, 3], "a": "A", "b": "B", "c": "C"}
    assert runs.finish(parallel(node, *"abc"), answers=answers) == ["A", "B", "C"]
    assert sorted(number for _, number in seen) == [1, 2, 3]


def test_parallel_nodes_cannot_share_a_step(runs: Runs) -> None:
    graph = parallel(lambda name: runs.sdk.step("pay", effect="pure")(lambda: name), "a", "b")
    assert "a unique name" in runs.finish(graph)


def test_a_changed_value_is_asked_again(runs: Runs) -> None:
    graph = chain(lambda: interrupt({"dollars": 500 if runs.asked else 5}))
    answers = {'{"dollars": 5}': True, '{"dollars": 500}': False}
    assert runs.finish(graph, answers=answers) == [False]


def test_an_approved_draft_is_not_written_again(runs: Runs, world: World) -> None:
    script = Script(world)

    def draft() -> str:
        return runs.model(task_in_hand()).invoke(script.id).type

    graph = chain(lambda: interrupt(runs.sdk.step("draft", effect="pure")(draft)))
    assert (runs.finish(graph, answers={"ai": True}), len(script.requests)) == ([True], 1)
    assert "n0 calls a model before interrupt()" in runs.finish(chain(lambda: interrupt(draft())))


def test_a_handler_runs_a_thread_twice_and_needs_each_answer() -> None:
    def run(harness: Rehearsal) -> Any:
        graph, config = chain(lambda: interrupt("Go?")), {"configurable": {"thread_id": 7}}
        return harness.run(
            lambda _: [invoke(harness.sdk, graph, {"log": [it]}, config) for it in "ab"]
        )

    harness = Rehearsal(answers={"Go?": 1})
    assert (run(harness)[-1], harness.attempts) == ({"log": ["a", 1, "b", 1]}, 3)
    with pytest.raises(TaskFailed, match="expired or was declined"):
        run(Rehearsal())


def test_a_supervisor_can_answer(runs: Runs) -> None:
    def answer(it: Any, key: str) -> bool:
        return runs.sdk.request_approval(it.value, key=key).approved

    assert runs.finish(chain(lambda: interrupt("Pay")), answer=answer, decision="reject") == [False]


def test_each_task_adds_its_input_to_the_thread_once(runs: Runs) -> None:
    graph = chain(lambda: interrupt("Go?"))
    assert runs.finish(graph, {"log": ["a"]}, {"Go?": 1}) == ["a", 1]
    assert runs.finish(graph, {"log": ["b"]}, {"Go?": 2}) == ["a", 1, "b", 2]


def test_only_a_new_thread_can_lose_its_checkpoints(runs: Runs) -> None:
    assert runs.finish(lambda _: chain(lambda: interrupt("Go?")), answers={"Go?": 1}) == [1]
    graphs = [chain(lambda: interrupt("Go?")) for _ in range(2)]
    runs.finish(graphs[-1], answers={"Go?": 1})
    assert "no longer has the checkpoint" in runs.finish(lambda _: graphs.pop(), answers={"Go?": 1})


def test_a_retry_does_not_drop_a_later_task(runs: Runs) -> None:
    divisors, first = [1, 1, 0], runs.create()
    graph = chain(lambda: 1 // divisors.pop())
    assert "ZeroDivisionError" in runs.finish(graph, task_id=first)
    assert runs.finish(graph) == [1]
    api("POST", f"/tasks/{first}/retry", {})
    assert "has continued thread ada" in runs.finish(graph, task_id=first)


def test_a_task_of_the_old_recipe_is_not_rewound(runs: Runs) -> None:
    graph, task_id = chain(lambda: interrupt("Go?")), runs.create()

    def handle(task: Any) -> None:
        run_or_resume(graph, task, "ada", {"log": []})
        raise TaskStopped

    runs.sdk.run(handle, 1)
    assert "with run_or_resume" in runs.finish(graph, task_id=task_id)


def test_graphs_that_cannot_be_replayed_fail_their_task(runs: Runs) -> None:
    def asks() -> Any:
        return interrupt("Go?")

    for cause, graph in {
        "inside tool asks": chain(runs.sdk.tool(asks, effect="once")),
        "inside step s": chain(lambda: [runs.sdk.step("s", effect="pure")(asks)]),
        "stopped at node n1": chain(int, int, interrupt_before=["n1"]),
        "checkpointer=True": chain(subgraph(int, checkpointer=True)),
        "no checkpointer": chain(int, checkpointer=None),
    }.items():
        assert cause in runs.finish(graph)


def test_a_workspace_has_each_change_once(runs: Runs) -> None:
    def read() -> str:
        return (runs.sdk.workspace() / "notes").read_text()

    def add(text: str) -> None:
        with (runs.sdk.workspace() / "notes").open("a") as file:
            file.write(text)

    @runs.sdk.tool(effect="idempotent")
    def outer() -> None:
        runs.sdk.tool(add, effect="idempotent")("c")
        add(interrupt("Inside?"))

    def node() -> None:
        runs.sdk.tool(add, effect="idempotent")("a")
        runs.sdk.step("b", effect="idempotent")(lambda: add("b"))
        outer()

    graph = chain(node, lambda: interrupt("Go?"), read)
    log = runs.finish(lambda _: runs.sdk.workspace() and graph, answers={"Inside?": "d", "Go?": 1})
    assert (log, runs.asked) == ([None, 1, "abcd"], ["Inside?", "Go?"])


def test_a_loop_asks_the_same_question_each_time(runs: Runs) -> None:
    def pay(name: str) -> None:
        runs.sdk.step(name, effect="idempotent", numbered=True)(lambda: runs.pay(name))

    def node(_: State) -> Any:
        pay("Ada")
        while (answer := interrupt("More?")) == "what":
            pay("hint")
        return {"log": [answer]}

    builder = StateGraph(State).add_node(node).add_edge(START, "node")
    builder.add_conditional_edges("node", lambda it: "node" if it["log"][-1] else END)
    graph = builder.compile(checkpointer=InMemorySaver())
    assert runs.finish(graph, answers={"More?": [1, "what", "what", 2, 0]}) == [1, 2, 0]
    assert runs.paid == ["Ada", "Ada", "hint", "hint", "Ada"]


def test_the_functional_api_is_rewound(runs: Runs) -> None:
    @func.task
    def pay(name: str) -> bool:
        runs.pay(f"hold {name}")
        return interrupt("Pay?")

    @func.entrypoint(checkpointer=InMemorySaver())
    def flow(_: Any) -> Any:
        runs.pay("start")
        return {"log": [pay("Ada").result(), pay("Bob").result(), interrupt("Pay?")]}

    assert runs.finish(flow, answers={"Pay?": [1, 2, 3]}) == [1, 2, 3]
    assert runs.paid == ["start", "hold Ada", "hold Bob"]


@pytest.mark.parametrize("in_step", [False, True])
def test_a_node_is_retried_only_before_its_effect(runs: Runs, in_step: bool) -> None:
    failures, task_id = {"before", "after"}, runs.create()

    def fail(when: str) -> None:
        if when in failures:
            failures.remove(when)
            raise ConnectionError(when)

    def node(_: State) -> Any:
        runs.sdk.tool(fail, effect="idempotent")("before")
        if in_step:
            runs.sdk.step("pay", effect="once")(lambda: runs.paid.append("Ada"))
        else:
            runs.pay("Ada")
        fail("after")
        return {"log": ["paid"]}

    builder = StateGraph(State).add_node(node, retry_policy=RetryPolicy(0, jitter=False))
    graph = builder.add_edge(START, "node").compile(checkpointer=InMemorySaver())
    assert "retried instead: ConnectionError('after')" in runs.finish(graph, task_id=task_id)
    api("POST", f"/tasks/{task_id}/retry", {})
    assert (runs.finish(graph, task_id=task_id), runs.paid) == (["paid"], ["Ada"])


def test_a_turn_follows_one_that_failed(runs: Runs) -> None:
    graph = chain(lambda: 1 // interrupt("Go?"), lambda: interrupt("Go?"))
    assert "ZeroDivisionError" in runs.finish(graph, {"log": ["a"]}, {"Go?": 0})
    assert runs.finish(graph, {"log": ["b"]}, {"Go?": [1, 2]}) == ["a", "b", 1, 2]
