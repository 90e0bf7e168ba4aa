"""A replay neither repeats a write to LangGraph's store nor reads a later value."""

import time
from typing import Any

import pytest
from deepagents.backends import StoreBackend
from graph_runs import Runs, Script
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.config import get_store
from langgraph.store.memory import InMemoryStore
from langgraph.types import interrupt
from test_langchain_middleware import CONFIRM, EDIT, READ, WRITE, confirm
from test_langgraph import chain, parallel, subgraph
from world import World

from devart.langchain import RecordTools

USERS = ("users",)


@pytest.mark.parametrize("place", ["node", "tool", "subgraph"])
def test_a_replay_keeps_what_another_task_wrote(runs: Runs, place: str) -> None:
    store, reads = InMemoryStore(), []

    def node() -> str:
        own = get_store()
        own.put(USERS, "ada", {"plan": "A", "at": time.time()})
        own.delete(USERS, "bob")
        items = [own.get(USERS, "ada"), own.get(USERS, "bob")]
        reads.append([items, own.search(USERS), own.list_namespaces()])
        interrupt("Go?")
        return own.get(USERS, "ada").value["plan"]

    function = {
        "node": node,
        "tool": runs.sdk.tool(node, effect="idempotent"),
        "subgraph": subgraph(node),
    }[place]
    graph = chain(function, store=store)

    def build(task: Any) -> Any:
        for name in ("ada", "bob") if task.attempt == 2 else ():
            store.put(USERS, name, {"plan": "B"})
        return graph

    assert runs.finish(build, answers={"Go?": 1}) == [["B"] if place == "subgraph" else "B"]
    assert [it.value for it in store.search(USERS)] == [{"plan": "B"}] * 2
    assert reads == [reads[0]] * 3


def test_parallel_nodes_read_a_value_that_is_too_large_to_record(runs: Runs) -> None:
    def node(name: str) -> int:
        return len(get_store().get(USERS, "ada").value["text"]) + interrupt(name)

    graph = parallel(node, "a", "b").copy({"store": InMemoryStore()})
    graph.store.put(USERS, "ada", {"text": "x" * 2_000_000})
    assert runs.finish(graph, answers={"a": 1, "b": 2}) == [2_000_001, 2_000_002]


def test_a_deep_agent_edits_a_file_in_the_store_once(runs: Runs, world: World) -> None:
    script = Script(world, [WRITE], [EDIT], [CONFIRM], [READ])
    options = {"checkpointer": InMemorySaver(), "store": InMemoryStore()}

    def build(task: Any) -> Any:
        return RecordTools(
            runs.sdk, {"edit_file": None, "confirm": {"effect": "pure"}}
        ).create_deep_agent(
            runs.model(task), [confirm], backend=StoreBackend(namespace=lambda _: USERS), **options
        )

    result = runs.finish(build, script.input, {"Go?": "yes"})
    assert (result.count("two"), runs.asked, len(script.requests)) == (1, ["Go?"], 5), result
