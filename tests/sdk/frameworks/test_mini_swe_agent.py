"""The guide's recipe for mini-swe-agent, which works on a clone in a workspace."""

from __future__ import annotations

import json
import subprocess
import uuid
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest
from driver import RUNTIME, Agent, api, decide, wait_until
from world import Case, World

_COMMIT = "git -c user.name=Ada -c user.email=ada@example.org commit -q"
_ORIGIN = f"""git init -q; echo 'def add(a, b): return a - b' >calc.py; touch old junk
echo __pycache__ >.gitignore; git add .; {_COMMIT} -m start"""
# `..` stands for the test's folder. Each command also notes there that it has started.
_COMMANDS = {
    "fix": "sed -i 's/a - b/a + b/' calc.py; echo fixed >>notes",
    "tidy": "git mv old new; rm junk; chmod +x calc.py; ln -s calc.py link",
    "slow": "echo slow >>notes; touch ../is_slow; timeout 25 sh -c "
    "'while [ -e ../hold ]; do sleep 0.1; done'",
    "test": "python3 -c 'import calc; print(calc.add(2, 3))' | tee -a notes",
    "commit": f"git add -A; {_COMMIT} -m fix",
    "push": "git push -q origin HEAD:refs/heads/fix",
    "submit": "echo COMPLETE_TASK_AND_SUBMIT_FINAL_OUTPUT; git status -s; cat notes",
}


def _shell(folder: Path, script: str) -> str:
    return subprocess.check_output(["/bin/sh", "-ec", script], cwd=folder, text=True)


class _Job(Case):
    """A repository with a bug, and a model that fixes it."""

    def __init__(self, folder: Path) -> None:
        super().__init__([[label] for label in _COMMANDS])
        self.folder = folder
        self.origin = folder / "origin"
        self.origin.mkdir()
        _shell(self.origin, _ORIGIN)

    def call(self, label: str) -> tuple[str, dict[str, Any]]:
        command = f"echo {label} >>../started; {_COMMANDS[label]} # {uuid.uuid4()}"
        return "bash", {"command": command.replace("..", str(self.folder))}

    def submit(self, world: World, agent: Agent, words: int = 0, **fields: object) -> str:
        world.cases[self.id] = self
        payload, description = {"repository": str(self.origin)}, self.id + " word" * words
        return agent.create(title="Fix add", description=description, payload=payload, **fields)

    def assert_calm(self, task_id: str, calm_tree: str, repeated: tuple[str, ...] = ()) -> None:
        assert api("GET", f"/tasks/{task_id}")["result"] == "fixed\nslow\n5\n"
        assert _shell(self.origin, "git ls-tree -r fix") == calm_tree
        started = (self.folder / "started").read_text().split()
        assert sorted(started) == sorted([*_COMMANDS, *repeated])
        assert len(self.requests) == len(_COMMANDS), "each model call is paid once"


@pytest.fixture(scope="module")
def calm_tree(tmp_path_factory: pytest.TempPathFactory) -> str:
    """Return the files that the commands push without devart."""
    job = _Job(tmp_path_factory.mktemp("calm"))
    _shell(job.folder, "\n".join(["git clone -q origin clone; cd clone", *_COMMANDS.values()]))
    return _shell(job.origin, "git ls-tree -r fix")


@pytest.fixture(scope="module")
def shared_agent(world: World, folder: Path) -> Iterator[Agent]:
    program = folder / "coder_mini_swe_agent.py"
    program.write_text(program.read_text().replace("openai/smart", "openai/counted"))
    # The first import compiles LiteLLM, which can outlast a test's timeout on a busy machine.
    subprocess.run([RUNTIME, "-c", "import minisweagent.models.litellm_model"], check=True)
    with closing(Agent(world, [RUNTIME, program], folder)) as agent:
        yield agent


@pytest.fixture
def job(tmp_path: Path) -> _Job:
    return _Job(tmp_path)


def test_an_approved_push_has_the_fix(
    world: World, agent: Agent, job: _Job, calm_tree: str
) -> None:
    task_id = job.submit(world, agent)
    [approval] = agent.finish(task_id)
    assert "git push" in approval["action"]
    job.assert_calm(task_id, calm_tree)


def test_the_model_is_told_of_a_rejected_push(world: World, agent: Agent, job: _Job) -> None:
    agent.finish(job.submit(world, agent), "reject")
    assert "Ada decided." in json.dumps(job.requests[-1]["messages"][-1])
    assert not _shell(job.origin, "git branch --list fix")


def test_it_continues_after_a_kill_in_a_command(
    world: World, agent: Agent, job: _Job, calm_tree: str
) -> None:
    (job.folder / "hold").touch()
    task_id = job.submit(world, agent)
    wait_until((job.folder / "is_slow").exists)
    _shell(job.origin, f"echo moved >>calc.py; {_COMMIT} -am 'The branch moves on'")
    agent.crash()
    (job.folder / "hold").unlink()
    assert len(agent.finish(task_id, retries=1)) == 1
    job.assert_calm(task_id, calm_tree, repeated=("slow",))


def test_it_continues_after_a_budget_approval(
    world: World, agent: Agent, job: _Job, calm_tree: str
) -> None:
    task_id = job.submit(world, agent, words=10_000, needs_approval=True)
    budget = {"scope": "task", "scope_id": task_id, "budget_usd": 0.08, "period": "none"}
    api("POST", "/budgets", budget)
    decide(task_id)
    wait_until((job.folder / "started").exists)
    first, *others = agent.finish(task_id)
    assert first["subject"] == "budget"
    assert sum(it["subject"] != "budget" for it in others) == 1
    job.assert_calm(task_id, calm_tree)
    assert "Retrying" not in agent.log.read_text()
