"""The README's agent and the demo's work when the mock is replaced with a current model."""

from __future__ import annotations

import os
import re
import subprocess
from contextlib import closing
from pathlib import Path

import pytest
from driver import RUNTIME, Agent, api, send_one_email
from world import World

_ROOT = Path(__file__).parents[3]


def test_the_readme_agent_works_with_a_reasoning_model(world: World, folder: Path) -> None:
    readme = (_ROOT / "README.md").read_text()
    [code] = re.findall(r"```python\n(.*?)```", readme, re.S)
    assert '"mock"' in code
    send_one_email(world, folder, code.replace('"mock"', '"gpt-6.1-terra"'))


def test_the_readme_policy_denies_the_fourth_email(world: World, folder: Path) -> None:
    # Other tests call send_email in the same project.
    readme = (_ROOT / "README.md").read_text().replace("send_email", "send_limited_email")
    [code] = re.findall(r"```python\n(.*?)```", readme, re.S)
    [config] = re.findall(r"```yaml\n(.*?)```", readme, re.S)
    (folder / "limited.py").write_text(code)
    (folder / "limited.yaml").write_text(config)
    command = [os.environ["DEVART_TEST_CLI"], "config", "apply", "limited.yaml"]
    env = {**os.environ, "DEVART_TOKEN": os.environ["DEVART_TEST_ADMIN"]}
    subprocess.run(command, cwd=folder, env=env, check=True)
    script = 'call send_limited_email {"to": "ada@example.org"}'
    with closing(Agent(world, [RUNTIME, folder / "limited.py"], folder)) as agent:
        tasks = [agent.create(title="Write to Ada", description=script) for _ in range(3)]
        assert [len(agent.finish(task_id)) for task_id in tasks] == [1, 1, 1]
        task_id = agent.create(title="Write to Ada again", description=script)
        assert agent.finish(task_id) == []
    api("DELETE", "/policies/three-emails")
    assert "enough email today" in api("GET", f"/tasks/{task_id}")["result"]


def test_the_support_example_works_with_a_reasoning_model(
    world: World, folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("DEVART_MODEL", "gpt-6.1-terra")
    script = 'call send_email {"to": "ada@example.org", "text": "Hi"}'
    program = _ROOT / "agents/examples/support/agent.py"
    with closing(Agent(world, [RUNTIME, program], folder)) as agent:
        task_id = agent.create(title="Write to Ada", description=script)
        assert len(agent.finish(task_id)) == 1
    assert "Sent 2 characters." in api("GET", f"/tasks/{task_id}")["result"]
    # Its system prompt has the time, so the second attempt's request differs from the record.
    calls = api("GET", f"/model-calls?task_id={task_id}")["items"]
    assert sum(float(call["cost_usd"]) > 0 for call in calls) == 2
