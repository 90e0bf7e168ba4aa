"""The guide's recipe for stable prompts."""

import runpy
import uuid
from pathlib import Path

from driver import api
from graph_runs import Runs, Script
from world import World

from devart import Task, TaskStopped


def test_an_interrupted_research_agent_pays_for_each_call_once(world: World, folder: Path) -> None:
    research = runpy.run_path(str(folder / "research_recipe.py"))["research"]
    runs, script = Runs(is_async=False), Script(world)

    def handle(task: Task) -> int:
        model = runs.model(task)

        def complete(prompt: str) -> str:
            if task.attempt == 1 and len(script.requests) == 13:
                raise TaskStopped
            return model.invoke(prompt).text

        research(runs.sdk, script.id, lambda _: [uuid.uuid4().hex for _ in range(13)], complete)
        return task.attempt

    task_id = runs.create()
    with runs.sdk:
        runs.sdk.run(handle, 1)
        runs.sdk.run(handle, 1)
    assert (api("GET", f"/tasks/{task_id}")["result"], len(script.requests)) == (2, 14)
