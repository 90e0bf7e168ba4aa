"""The contexts, result types and rejections of tools in JavaScript frameworks."""

from contextlib import closing
from pathlib import Path

from driver import RUNTIME, Agent, api, send_one_email
from world import World


def test_a_refund_goes_to_the_customer_that_a_replayed_tool_set(world: World, folder: Path) -> None:
    with closing(Agent(world, [RUNTIME, folder / "contexts.mjs"], folder)) as agent:
        for number, name in enumerate(["generateText", "streamText", "openaiAgents", "langGraph"]):
            task_id = agent.create(title=name)
            assert len(agent.finish(task_id)) == 1, name
            assert f"refund to customer {number + 1}" in api("GET", f"/tasks/{task_id}")["result"]


def test_the_model_of_openai_agents_reads_a_rejection(world: World, folder: Path) -> None:
    program = folder / "support_openai_agents_js.mjs"
    send_one_email(world, folder, program.read_text(), ".mjs")
    with closing(Agent(world, [RUNTIME, program], folder)) as agent:
        task_id = agent.create(title="Write", description='call send_email {"to": "ada"}')
        assert len(agent.finish(task_id, "reject")) == 1
    result = api("GET", f"/tasks/{task_id}")["result"]
    assert "Ada decided." in result
    assert "Please try again" not in result
