"""`RecordTools` records each kind of tool, in LangChain's agents and in deepagents."""

import uuid
from pathlib import Path
from typing import Any

import pytest
from deepagents import create_deep_agent
from deepagents.backends import FilesystemBackend, StateBackend
from driver import api, decide
from fastmcp import Client
from graph_runs import Runs, Script
from langchain.agents import create_agent
from langchain.mcp import MCPAdapter
from langchain.tools import BaseTool, tool
from langgraph.checkpoint.memory import InMemorySaver
from langgraph.checkpoint.sqlite import SqliteSaver
from langgraph.types import interrupt
from world import World

from devart.langchain import RecordTools, ainvoke

WRITE = "write_file", {"file_path": "/a/notes", "content": "one"}
EDIT = "edit_file", {"file_path": "/a/notes", "old_string": "one", "new_string": "one two"}
READ = "read_file", {"file_path": "/a/notes"}
CONFIRM = "confirm", {}
IDEMPOTENT = {"effect": "idempotent"}


def confirm() -> str:
    """Ask the customer."""
    return interrupt("Go?")


def delegate(script: Script) -> Any:
    return "task", {"description": script.id, "subagent_type": "general-purpose"}


def agent(runs: Runs, tools: list[Any], options: Any = None, create: Any = create_agent) -> Any:
    options = {"confirm": IDEMPOTENT, **(options or {})} if confirm in tools else options
    shared = {"middleware": [RecordTools(runs.sdk, options)], "checkpointer": InMemorySaver()}
    return lambda task: create(runs.model(task), tools, **shared)


@pytest.mark.parametrize("place", ["state", "disk", "workspace"])
@pytest.mark.parametrize("in_sub_agent", [False, True])
def test_a_file_is_edited_once(
    runs: Runs, world: World, tmp_path: Path, place: str, in_sub_agent: bool
) -> None:
    edits = [[EDIT], [CONFIRM]]
    edits = [[delegate(Script(world, *edits))]] if in_sub_agent else edits
    script, saver = Script(world, [WRITE], *edits, [CONFIRM], [READ]), InMemorySaver()

    def build(task: Any) -> Any:
        root = runs.sdk.workspace() if place == "workspace" else tmp_path
        backend = StateBackend() if place == "state" else FilesystemBackend(root, virtual_mode=True)
        return RecordTools(runs.sdk, {"confirm": IDEMPOTENT}).create_deep_agent(
            runs.model(task), [confirm], backend=backend, checkpointer=saver
        )

    result = runs.finish(build, script.input, {"Go?": ["first", "second"]})
    assert "| first | second |" in result
    assert result.endswith("one two")
    assert (runs.asked, len(script.requests)) == (["Go?"] * 2, len(script.turns) + 1)


def test_a_second_task_has_the_threads_files_and_messages_once(runs: Runs, world: World) -> None:
    script, build = (
        Script(world, [WRITE], [CONFIRM]),
        agent(runs, [confirm], create=create_deep_agent),
    )
    runs.finish(build, script.input, {"Go?": "yes"})
    script.turns += [[], [EDIT], [CONFIRM], [READ]]
    assert runs.finish(build, script.input, {"Go?": "yes"}).endswith("one two")
    roles = [it["role"] for it in script.requests[-1]["messages"]]
    assert (roles.count("user"), len(script.requests), runs.asked) == (2, 7, ["Go?"] * 2)


def test_a_tool_with_its_own_wrapper_cannot_lose_files(runs: Runs, world: World) -> None:
    def save() -> None:
        """Save a file."""
        StateBackend().write("/a/notes", "one")

    script = Script(world, [("save", {})], [CONFIRM], [READ])
    build = agent(runs, [runs.sdk.tool(save, effect="idempotent")], create=create_deep_agent)
    assert "give the options to RecordTools" in runs.finish(build, script.input)
    for options in (IDEMPOTENT, None):
        build = agent(runs, [save, confirm], {"save": options}, create_deep_agent)
        assert runs.finish(build, script.input, {"Go?": "yes"}).endswith("one")


def test_parallel_sub_agents_get_their_own_answers(runs: Runs, world: World) -> None:
    def pay(name: str) -> str:
        """Pay."""
        runs.paid.append(name)
        return name

    inner = [Script(world, *([("pay", {"name": it})] for it in names)) for names in ("a", "bc")]
    script = Script(world, [delegate(it) for it in inner])
    options = {"checkpointer": InMemorySaver(), "interrupt_on": {"pay": True}}
    answers = {f'Allow pay {{"name": "{it}"}}?': it != "b" for it in "abc"}
    create = RecordTools(runs.sdk, {"pay": IDEMPOTENT}).create_deep_agent
    result = runs.finish(lambda it: create(runs.model(it), [pay], **options), script.input, answers)
    assert result.startswith("a | User rejected")
    assert (runs.paid, sorted(runs.asked)) == (["a", "c"], list(answers))
    assert [len(it.requests) for it in (script, *inner)] == [2, 2, 3]


def test_a_sub_agent_without_the_middleware_runs_no_tool(runs: Runs, world: World) -> None:
    script = Script(world, [delegate(Script(world, [WRITE]))])
    result = runs.finish(agent(runs, [], create=create_deep_agent), script.input)
    assert "tool write_file would run inside task without RecordTools" in result


def test_each_kind_of_tool_is_recorded_once(runs: Runs, world: World) -> None:
    class Search(BaseTool):
        name: str = "search"
        description: str = "Search."

        def _run(self, text: str) -> str:
            runs.paid.append(text)
            return "Found"

    @runs.sdk.tool(effect="once")
    def mail() -> str:
        """Send an email."""
        runs.paid.append("mail")
        return "Sent"

    @tool(response_format="content_and_artifact")
    def book(seats: int = 2) -> Any:
        """Book seats."""
        raise AssertionError

    script = Script(world, [("search", {"text": "x"})], [("mail", {})], [("book", {})])
    options = {"search": {"effect": "pure"}, "book": {"approval": lambda seats: seats > 1}}
    build = agent(runs, [Search(), mail, book], {"search": options["search"]})
    assert "tool book must state its effect" in runs.finish(build, script.input)
    assert runs.paid == []
    build = agent(runs, [Search(), mail, book], options)
    assert runs.finish(build, script.input, decision="reject").startswith("Found | Sent | Error:")
    assert (runs.paid, runs.asked) == (["x", "mail"], ['book {"seats":2}'])
    build = agent(runs, [Search(), mail], {"search": options["search"], "mail": {"approval": True}})
    assert "has sdk.tool and options" in runs.finish(build, script.input)


def test_a_policy_reads_a_result_from_before_a_question(runs: Runs, world: World) -> None:
    def order() -> dict[str, int]:
        """Look up the order."""
        return {"total": 50}

    @tool(name := f"refund_{uuid.uuid4().hex}")
    def refund(dollars: int) -> None:
        """Refund the order."""
        runs.paid.append(f"${dollars}")

    require = "args.dollars <= (results.order | last).total"
    api("PUT", f"/policies/{name}", {"tools": [name], "require": require, "else": "deny"})
    script = Script(world, [("order", {})], [CONFIRM], [(name, {"dollars": it}) for it in (50, 51)])
    build = agent(runs, [order, confirm, refund], {"order": IDEMPOTENT, name: IDEMPOTENT})
    result = runs.finish(build, script.input, {"Go?": "yes"})
    api("DELETE", f"/policies/{name}")
    assert "a policy denies" in result
    assert runs.paid == ["$50"]


def test_options_need_a_tool_of_the_agent_or_a_sub_agent(runs: Runs, world: World) -> None:
    def pay() -> None:
        """Pay."""
        runs.paid.append("Ada")

    inner, ask = Script(world, [("pay", {})]), {"approval": True}
    assert "options for 'pya'" in runs.finish(agent(runs, [pay], {"pya": ask}), inner.input)
    clerk = {"name": "general-purpose", "description": "Pays.", "system_prompt": "", "tools": [pay]}

    def finish(name: str) -> str:
        create = RecordTools(runs.sdk, {name: ask, "confirm": ask, "ls": ask}).create_deep_agent
        options = {"subagents": [clerk], "checkpointer": InMemorySaver()}
        script = Script(world, [delegate(inner)])
        return runs.finish(lambda it: create(runs.model(it), [confirm], **options), script.input)

    assert ("options for 'pya'" in finish("pya"), runs.paid) == (True, [])
    finish("pay")
    assert (runs.paid, runs.asked) == (["Ada"], ["pay {}"])


@pytest.mark.parametrize("runs", ["invoke"], indirect=True)
@pytest.mark.parametrize("from_call", [1, 3])
def test_a_fork_of_a_second_turn_replaces_it(
    runs: Runs, world: World, tmp_path: Path, from_call: int
) -> None:
    script = Script(world, [WRITE], [], [EDIT], [CONFIRM], [READ])
    create = RecordTools(runs.sdk, {"confirm": IDEMPOTENT}).create_deep_agent

    def finish(task_id: str) -> str:
        with SqliteSaver.from_conn_string(str(tmp_path / "threads.db")) as saver:
            return runs.finish(
                lambda it: create(runs.model(it), [confirm], checkpointer=saver),
                script.input,
                {"Go?": "yes"},
                task_id=task_id,
            )

    finish(runs.create())
    result = finish(second := runs.create())
    assert result.endswith("one two")
    assert finish(api("POST", f"/tasks/{second}/fork", {"from_call": from_call})["id"]) == result
    assert finish(runs.create()) == result
    roles = [it["role"] for it in script.requests[-1]["messages"]]
    assert (roles.count("user"), len(script.requests)) == (3, 12 - from_call)


@pytest.mark.parametrize("runs", ["ainvoke"], indirect=True)
@pytest.mark.parametrize("in_sub_agent", [False, True])
def test_a_tool_server_asks_and_acts_once(runs: Runs, world: World, in_sub_agent: bool) -> None:
    api("PUT", "/tool-rules", {"pattern": "mail/post", "action": "ask"})
    script, task_id, options = Script(world), runs.create(), {}
    script.turns += [[("post", {"case": script.id, "label": it, "text": ""})] for it in "ab"]
    state = (Script(world, [delegate(script)]) if in_sub_agent else script).input

    async def handle(task: Any) -> None:
        server = runs.sdk.mcp_server("mail", task)
        async with MCPAdapter(Client(server["url"], auth=server["auth"])) as adapter:
            graph = RecordTools(runs.sdk, options).create_deep_agent(
                runs.model(task), await adapter.list_tools(), checkpointer=InMemorySaver()
            )
            await ainvoke(runs.sdk, graph, state, runs.config)

    for approvals in (1, 1, 0):
        runs.sdk.run(handle, 1)
        assert len(decide(task_id)) == approvals
    assert api("GET", f"/tasks/{task_id}")["status"] == "DONE"
    assert (script.runs, len(script.requests)) == ({"a": 1, "b": 1}, 3)
    task_id, options = runs.create(), {"post": {"approval": True}}
    runs.sdk.run(handle, 1)
    assert "devart tool ask mail/post" in api("GET", f"/tasks/{task_id}")["last_error"]


@pytest.mark.parametrize("runs", ["ainvoke"], indirect=True)
def test_an_unrecognized_tool_server_asks_whether_or_not_it_is_wrapped(
    runs: Runs, world: World
) -> None:
    api("PUT", "/tool-rules", {"pattern": "mail/post", "action": "ask"})
    script, task_id, options = Script(world), runs.create(), {}
    script.turns += [[("post", {"case": script.id, "label": "a", "text": ""})]]

    async def handle(task: Any) -> None:
        server = runs.sdk.mcp_server("mail", task)
        async with MCPAdapter(Client(server["url"], auth=server["auth"])) as adapter:
            tools = [it.model_copy(update={"metadata": None}) for it in await adapter.list_tools()]
            effects = {it.name: IDEMPOTENT for it in tools}
            graph = RecordTools(runs.sdk, effects | options).create_deep_agent(
                runs.model(task), tools, checkpointer=InMemorySaver()
            )
            await ainvoke(runs.sdk, graph, script.input, {"configurable": {"thread_id": task.id}})

    def finish() -> str:
        for approvals in (1, 0):
            runs.sdk.run(handle, 1)
            assert len(decide(task_id)) == approvals
        return api("GET", f"/tasks/{task_id}")["status"]

    assert (finish(), script.runs) == ("DONE", {"a": 1})
    task_id, options = runs.create(), {"post": None}
    assert (finish(), script.runs) == ("DONE", {"a": 2})
