"""The guide's recipe for Google's ADK."""

from __future__ import annotations

from contextlib import closing
from pathlib import Path

import pytest
from driver import RUNTIME, Agent, api, decide, send_one_email, wait_until
from world import World

# Records each email. After the first, the process hangs before the model's next turn.
_HANG_AFTER_EMAIL = """
import os, pathlib, time
from devart import AgentSDK

folder, wrap = pathlib.Path(os.environ["MEMORY"]), AgentSDK.tool

def tool(sdk, **options):
    def decorate(function):
        def run(to: str) -> str:
            with (folder / "emails").open("a") as emails:
                print(to, file=emails)
            return function(to)

        wrapped = wrap(sdk, run, name=function.__name__, **options)

        def send_email(to: str) -> str:
            result = wrapped(to)
            if not (folder / "hangs").exists():
                (folder / "hangs").touch()
                time.sleep(600)
            return result

        return send_email

    return decorate

AgentSDK.tool = tool
"""


@pytest.fixture(scope="module")
def recipe(world: World, folder: Path) -> str:
    model = {"name": "gemini-3.8-flash", "provider": "mock", "input_price": 1, "output_price": 4}
    api("POST", "/models", model)
    return (folder / "support_google_adk.py").read_text()


def test_it_asks_before_it_sends(world: World, folder: Path, recipe: str) -> None:
    send_one_email(world, folder, recipe)


def test_a_killed_agent_pays_once_and_sends_once(world: World, folder: Path, recipe: str) -> None:
    program = folder / "hanging_google_adk.py"
    program.write_text(_HANG_AFTER_EMAIL + recipe)
    script = 'call send_email {"to": "ada@example.org"}'
    with closing(Agent(world, [RUNTIME, program], folder)) as agent:
        task_id = agent.create(title="Write to Ada", description=script)
        wait_until(lambda: decide(task_id))
        wait_until((folder / "hangs").exists)
        agent.crash()
        assert agent.finish(task_id, retries=1) == []
    assert (folder / "emails").read_text() == "ada@example.org\n"
    assert "Sent to ada@example.org" in api("GET", f"/tasks/{task_id}")["result"]
    calls = api("GET", f"/model-calls?task_id={task_id}")["items"]
    paid = [(call["attempt"], float(call["cost_usd"]) > 0) for call in reversed(calls)]
    assert paid == [(1, True), (2, False), (3, False), (3, True)]


@pytest.mark.usefixtures("recipe")
def test_a_tool_has_its_context_and_a_callback_gets_a_dict(world: World, folder: Path) -> None:
    script = 'call identify {"name": "Ada"}\ncall refund {"dollars": 5}'
    with closing(Agent(world, [RUNTIME, folder / "adk_shop.py"], folder)) as agent:
        for number, decision, text in [(1, "approve", "5 to Ada 1"), (2, "reject", "Ada decided.")]:
            task_id = agent.create(title="Refund", description=script)
            actions = [it["action"] for it in agent.finish(task_id, decision)]
            assert actions == ['refund {"dollars":5}', "Close the ticket"]
            status, state, has_escalated = api("GET", f"/tasks/{task_id}")["result"]
            assert text in status
            assert state == {"customer": f"Ada {number}", "seen": ["Ada"]}
            assert has_escalated == (decision == "approve")
