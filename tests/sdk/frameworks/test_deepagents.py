"""After a rejection, a budget stop and a kill, deepagents has done what a calm run does."""

import re
from contextlib import closing
from pathlib import Path

import pytest
from driver import RUNTIME, Agent, api, decide, send_one_email, wait_until
from graph_runs import Script, answer_question
from world import World

ANSWERS = {'Allow pay {"label": "Ada"}?': True, 'Allow pay {"label": "Bob"}?': False}


def scripts(world: World) -> tuple[Script, Script]:
    edit = "edit_file", {"file_path": "/notes", "old_string": "one", "new_string": "one two"}
    calls = [("pay", "Ada"), ("check", "order"), ("pay", "Bob")]
    clerk = Script(world, [edit], *([(tool, {"label": label})] for tool, label in calls))
    return clerk, Script(
        world,
        [("write_file", {"file_path": "/notes", "content": "one"})],
        [("task", {"description": clerk.id, "subagent_type": "clerk"})],
        [edit],
        [("read_file", {"file_path": "/notes"})],
    )


@pytest.mark.parametrize("is_async", [False, True])
def test_a_troubled_run_equals_a_calm_one(world: World, folder: Path, is_async: bool) -> None:
    (_, calm), (clerk, troubled) = scripts(world), scripts(world)
    questions, approvals = [], []

    def has_ended() -> bool:
        questions.extend(answer_question(task_id, ANSWERS))
        approvals.extend(decide(task_id))
        return api("GET", f"/tasks/{task_id}")["status"] in ("DONE", "FAILED")

    with closing(Agent(world, [RUNTIME, folder / "deep_agent.py"], folder)) as agent:
        calm_id = agent.submit(calm, calm=True, is_async=is_async)
        assert agent.finish(calm_id) == []
        troubled.hooks["order"] = agent.crash
        task_id = agent.submit(troubled, tight=True, calm=False, is_async=is_async)
        wait_until(has_ended)

    expected, task = (api("GET", f"/tasks/{it}") for it in (calm_id, task_id))
    assert (expected["attempt"], expected["result"]["notes"]) == (1, "one two two")
    assert task["status"] == "DONE", task["last_error"]
    assert without_ids(task["result"]) == without_ids(expected["result"])
    # Only the idempotent call that was running at the kill runs again.
    assert (calm.runs, troubled.runs) == ({"Ada": 1, "order": 1}, {"Ada": 1, "order": 2})
    assert (len(troubled.requests), len(clerk.requests)) == (5, 5)
    assert (questions, {it["subject"] for it in approvals}) == (list(ANSWERS), {"budget"})


def without_ids(result: object) -> str:
    """LangChain's rejection quotes the id of the call."""
    return re.sub(r"call_\w{32}", "", str(result))


def test_the_example_in_the_guide_works(
    world: World, folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(folder)
    send_one_email(world, folder, (folder / "support_deepagents.py").read_text())
