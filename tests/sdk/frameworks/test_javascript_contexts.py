"""The contexts, stores, result types and rejections of JavaScript frameworks."""

from contextlib import closing
from pathlib import Path

from driver import RUNTIME, Agent, api, pending_approvals, send_one_email, wait_until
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


def test_a_replay_keeps_what_another_task_has_stored(world: World, folder: Path) -> None:
    with closing(Agent(world, [RUNTIME, folder / "store.mjs"], folder)) as agent:
        waiting = agent.create(title="tea", payload={"waits": True})
        wait_until(lambda: pending_approvals(waiting))
        assert agent.finish(agent.create(title="jazz", payload={})) == []
        assert len(agent.finish(waiting)) == 1
    result = api("GET", f"/tasks/{waiting}")["result"]
    assert result == {"seen": ["tea"], "stored": ["tea", "jazz"]}
