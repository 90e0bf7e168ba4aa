"""The same promise for tools on MCP servers behind the gateway."""

from __future__ import annotations

import os
import time
from contextlib import closing
from pathlib import Path

from driver import RUNTIME, Agent, api
from world import Case, World


def test_a_crash_replays_the_time_server(agent: Agent) -> None:
    def crash_a_second_later() -> None:
        time.sleep(1)  # The server reports whole seconds.
        agent.crash()

    case = Case([["time"], ["time"], ["email"], ["last"]], hooks={"last": crash_a_second_later})
    assert agent.finish(agent.submit(case, servers=["time"])) == []
    assert (len(case.requests), case.runs) == (5, {"email": 1, "last": 2})
    assert "day_of_week" in str(case.requests[-1])


def test_one_client_serves_the_attempts_before_and_after_an_approval(agent: Agent) -> None:
    api("PUT", "/tool-rules", {"pattern": "mail/post", "action": "ask"})
    case = Case([["first"], ["post"]])
    [approval] = agent.finish(agent.submit(case, servers=["mail"]))
    assert approval["action"].startswith("mail/post ")
    assert (len(case.requests), case.runs) == (3, {"first": 1, "post": 1})


def test_a_delegated_post_asks_from_inside_its_tool(agent: Agent, world: World) -> None:
    api("PUT", "/tool-rules", {"pattern": "mail/post", "action": "ask"})
    inner = Case([["first"], ["post"]])
    world.cases[inner.id] = inner
    outer = Case([[inner.id]])
    [approval] = agent.finish(agent.submit(outer))
    assert approval["action"].startswith("mail/post ")
    assert (len(outer.requests), len(inner.requests), inner.runs) == (2, 3, {"first": 1, "post": 1})


def test_a_slow_tool_beside_an_agent_that_asks_runs_once(agent: Agent) -> None:
    api("PUT", "/tool-rules", {"pattern": "mail/post", "action": "ask"})
    # Longer than a call waits whose client does not name the enclosing steps.
    case = Case([["post"]], hooks={"slow": lambda: time.sleep(5)})
    assert len(agent.finish(agent.submit(case, servers=["mail"], beside="slow"))) == 1
    assert case.runs == {"slow": 1, "post": 1}


def test_a_script_that_is_killed_under_the_runner_is_replayed(world: World, folder: Path) -> None:
    api("PUT", "/tool-rules", {"pattern": "mail/post", "action": "allow"})
    runner = [os.environ["DEVART_TEST_CLI"], "agent", "run", "--tools", "time,mail"]
    runner += ["--no-sandbox", "--env", "PYTHONPYCACHEPREFIX", "--"]
    case = Case([["time"], ["time"], ["post"], ["last"]])
    with closing(Agent(world, [*runner, RUNTIME, folder / "script.py"], folder)) as agent:
        task_id = agent.submit(case)
        assert agent.finish(task_id) == []
    assert api("GET", f"/tasks/{task_id}")["attempt"] == 2
    assert (len(case.requests), case.runs) == (5, {"post": 1})
