"""A replay restores the context and the result types of JavaScript frameworks."""

from contextlib import closing
from pathlib import Path

from driver import RUNTIME, Agent, api
from world import World


def test_a_refund_goes_to_the_customer_that_a_replayed_tool_set(world: World, folder: Path) -> None:
    with closing(Agent(world, [RUNTIME, folder / "contexts.mjs"], folder)) as agent:
        for number, name in enumerate(["generateText", "streamText", "openaiAgents", "langGraph"]):
            task_id = agent.create(title=name)
            assert len(agent.finish(task_id)) == 1, name
            assert f"refund to customer {number + 1}" in api("GET", f"/tasks/{task_id}")["result"]
