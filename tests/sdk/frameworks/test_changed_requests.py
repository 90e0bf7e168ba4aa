"""A task acts once although its requests change, and a wrapped tool does what it did unwrapped.

All tasks run until they wait. One deploy then replaces the agent, and the tests finish them.
"""

from __future__ import annotations

import base64
import json
from typing import Any

import pytest
from driver import FRAMEWORK, Agent, api, decide, wait_until
from programs.back_end import PNG
from world import Case, World

Tasks = dict[str, tuple[Case, str]]

WITH_CONTEXT = ("openai_agents", "pydantic_ai", "langchain")
WITH_MEMORY = ("openai_agents", "langchain")
REFUND = [["first"], ["email"], ["refund"], ["fourth"]]
SUB_AGENT = Case([["email"], ["refund"]])
# By name: the turns, the payload, and the frameworks that have the feature, or None for all.
CASES: dict[str, tuple[list[list[str]], dict[str, Any], tuple[str, ...] | None]] = {
    "nothing": (REFUND, {}, None),
    "deploy": (REFUND, {"system": "release"}, None),
    "time": (REFUND, {"system": "time"}, None),
    "time, streamed": (REFUND, {"system": "time", "stream": True}, None),
    "long result": ([["long"], *REFUND[1:]], {}, None),
    "recipe": (REFUND, {"memory": "recipe", "system": "time"}, WITH_MEMORY),
    "no recipe": (REFUND, {"memory": "naive"}, WITH_MEMORY),
    "user's time": (REFUND, {"dated": True}, None),
    "retry": ([["email"], ["flaky"]], {"fails": True}, None),
    "server": (
        [["time"], ["post"], ["refund"], ["fourth"]],
        {"system": "release", "servers": ["time", "mail"]},
        ("openai_agents", "vercel_ai"),
    ),
    "context": ([["identify"], ["refund"]], {}, WITH_CONTEXT),
    "image": ([["photo"], ["refund"]], {}, (*WITH_CONTEXT, "smolagents")),
    "command": ([["promote"], ["search"], ["refund"]], {"state": True}, ("langchain",)),
    "command, missed": (
        [["promote"], ["search"], ["refund"]],
        {"state": True, "dated": True},
        ("langchain",),
    ),
    "checkpoint": ([["status"], ["refund"], ["status"]], {"memory": "recipe"}, ("langchain",)),
    "event": ([["email"], ["await_reply"]], {"system": "time"}, None),
    "sub-agent": ([[SUB_AGENT.id]], {"system": "time"}, None),
}
NAMES = [name for name, (_, _, only) in CASES.items() if only is None or FRAMEWORK in only]


def cases(*names: str) -> pytest.MarkDecorator:
    return pytest.mark.parametrize("name", [name for name in names if name in NAMES])


def status(task_id: str) -> str:
    return str(api("GET", f"/tasks/{task_id}")["status"])


def tool_results(case: Case) -> list[str]:
    return [str(it["content"]) for it in case.requests[-1]["messages"] if it["role"] == "tool"]


@pytest.fixture(scope="module")
def tasks(shared_agent: Agent, world: World) -> Tasks:
    api("PUT", "/tool-rules", {"pattern": "mail/post", "action": "allow"})
    world.cases[SUB_AGENT.id] = SUB_AGENT
    started = {}
    for name in NAMES:
        turns, payload, _ = CASES[name]
        started[name] = (case := Case(turns)), shared_agent.submit(case, **payload)
    for _, task_id in started.values():
        busy = ("TODO", "IN_PROGRESS", "SCHEDULED")
        wait_until(lambda: status(task_id) not in busy)  # noqa: B023 - called at once
    shared_agent.crash()
    return started


@cases("nothing", "deploy", "time", "time, streamed", "long result", "recipe", "server")
def test_five_calls_one_email_and_one_approval(agent: Agent, tasks: Tasks, name: str) -> None:
    case, task_id = tasks[name]
    approval, *questions = agent.finish(task_id)
    is_reworded = CASES[name][1].get("system") == "release"
    is_reworded |= (FRAMEWORK, name) == ("crewai", "long result")
    assert ["grant" in it["detail"]["changed"][0] for it in questions] == [True] * is_reworded
    assert len(case.requests) == 5
    assert case.runs == {label: 1 for [label] in case.turns if label != "time"}
    assert json.loads(approval["action"].removeprefix("refund "))["text"] == case.texts["refund"]
    if (FRAMEWORK, name) == ("crewai", "long result"):  # It is stored under a random name.
        assert case.requests[1]["messages"] != case.requests[-1]["messages"][:4]
        assert len(tool_results(case)[0]) < 156_000
    if "system" in CASES[name][1]:
        assert case.requests[0]["messages"][0] != case.requests[-1]["messages"][0]


def test_a_retry_sends_no_second_email(agent: Agent, tasks: Tasks) -> None:
    case, task_id = tasks["retry"]
    assert agent.finish(task_id, retries=1) == []
    assert case.runs == {"email": 1, "flaky": 2}


def test_the_time_in_the_users_message_sends_one_email(agent: Agent, tasks: Tasks) -> None:
    case, task_id = tasks["user's time"]
    approvals = agent.finish(task_id)
    assert (case.runs["email"], case.runs["refund"]) == (1, 1)
    assert ["repeats" in it["detail"] for it in approvals] == [False, True, False]
    assert case.texts["refund"] in approvals[-1]["action"]


@cases("no recipe")
def test_memory_without_the_recipe_does_not_loop(agent: Agent, tasks: Tasks, name: str) -> None:
    case, task_id = tasks[name]
    approvals = []

    def has_ended() -> bool:
        approvals.extend(decide(task_id))
        assert len(approvals) <= 3, "approvals make no progress"
        return status(task_id) in ("DONE", "FAILED")

    wait_until(has_ended)
    assert case.runs["email"] == 1
    if FRAMEWORK == "langchain":  # Its checkpoint ends with a tool call that has no result.
        assert "must be followed by tool messages" in api("GET", f"/tasks/{task_id}")["last_error"]
    else:
        assert (status(task_id), case.runs["refund"]) == ("DONE", 1)


@cases("context")
def test_a_change_to_the_context_is_replayed(agent: Agent, tasks: Tasks, name: str) -> None:
    case, task_id = tasks[name]
    assert len(agent.finish(task_id)) == 1
    assert case.runs == {"identify": 1, "refund": 1}
    assert "refund to Customer(name='Ada')" in tool_results(case)[-1]


@cases("image")
def test_an_image_stays_an_image(agent: Agent, tasks: Tasks, name: str) -> None:
    case, task_id = tasks[name]
    assert len(agent.finish(task_id)) == 1
    assert (len(case.requests), case.runs) == (3, {"photo": 1, "refund": 1})
    expected = f"data:image/png;base64,{base64.b64encode(PNG).decode()}"
    if FRAMEWORK == "openai_agents":  # It sends no image from a tool to Chat Completions.
        assert api("GET", f"/tasks/{task_id}")["result"] == "has the image"
        return
    if FRAMEWORK == "smolagents":
        expected = "Stored 'image.png' in memory"
    assert [expected in json.dumps(it) for it in case.requests] == [False, True, True]


@cases("command", "command, missed")
def test_a_command_and_an_artifact_reach_the_state(agent: Agent, tasks: Tasks, name: str) -> None:
    case, task_id = tasks[name]
    agent.finish(task_id)
    assert case.runs == {"promote": 1, "search": 1, "refund": 1}
    assert api("GET", f"/tasks/{task_id}")["result"] == ["gold", "Customer(name='Ada')"]


@cases("checkpoint")
def test_an_identical_call_after_a_checkpoint_runs(agent: Agent, tasks: Tasks, name: str) -> None:
    case, task_id = tasks[name]
    assert len(agent.finish(task_id)) == 1
    before, _, after = tool_results(case)
    assert (len(case.requests), case.runs["status"]) == (4, 2)
    assert before != after


def test_a_wait_inside_a_tool_suspends_the_task(agent: Agent, tasks: Tasks) -> None:
    case, task_id = tasks["event"]
    assert (status(task_id), len(case.requests)) == ("WAITING", 2)
    api("POST", "/events", {"name": "reply", "key": case.id, "payload": "Ada agrees"})
    assert agent.finish(task_id) == []
    assert (len(case.requests), case.runs) == (3, {"email": 1})
    assert "Ada agrees" in str(case.requests[-1])


def test_a_sub_agent_can_ask_for_approval(agent: Agent, tasks: Tasks) -> None:
    case, task_id = tasks["sub-agent"]
    assert len(agent.finish(task_id)) == 1
    assert (len(case.requests), len(SUB_AGENT.requests)) == (2, 3)
    assert SUB_AGENT.runs == {"email": 1, "refund": 1}
