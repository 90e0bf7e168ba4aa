"""Kills, approvals, deploys and forks leave a workspace with the files of a calm run."""

import os
import random
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import closing

import editing_agent
import pytest
from admin import Admin

_FIRST_SEED = int(os.environ.get("DEVART_TEST_SEED") or random.getrandbits(32))
_SEEDS = int(os.environ.get("DEVART_TEST_WORKSPACE_SEEDS", "3"))


@pytest.fixture(scope="module")
def workers(admin):
    command = [sys.executable, editing_agent.__file__, admin.api_url]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True, "bufsize": 1}
    with subprocess.Popen(command, **pipes) as one, subprocess.Popen(command, **pipes) as other:
        yield [one, other]


def _finish(admin, workers, draw, task_id, versions):
    """Return the task's result. The first attempts have these versions, and may be killed."""
    [capability] = admin.task(task_id)["required_capabilities"]
    attempts = [(it, draw.randrange(1, 90)) for it in versions] + [(versions[-1], 0)] * 4
    for version, point in attempts:
        agent, worker = admin.register_agent(capability), draw.choice(workers)
        worker.stdin.write(f"{agent.api_key} {version} {point}\n")
        with ThreadPoolExecutor(1) as pool:
            ending = pool.submit(worker.stdout.readline)
            # A call can wait in place for its approval.
            while wait([ending], 0.5).not_done:
                _approve(admin, task_id)
        assert ending.result() in {"killed\n", "ended\n"}
        admin.deactivate(agent)
        _approve(admin, task_id)
        task = admin.task(task_id)
        if task["status"] == "DONE":
            return version, task["result"]
        assert task["status"] == "TODO", task
    pytest.fail(f"the task makes no progress: {task}")


def _approve(admin, task_id):
    for approval_id in admin.pending_approvals(task_id):
        with closing(Admin(admin.api_url, os.environ["DEVART_TOKEN"])) as supervisor:
            supervisor.decide(approval_id, "approve")


@pytest.mark.parametrize("seed", range(_FIRST_SEED, _FIRST_SEED + _SEEDS))
def test_the_files_equal_those_of_a_calm_run(admin, agent, workers, tmp_path_factory, seed):
    draw = random.Random(seed)
    calm = {it: editing_agent.work(tmp_path_factory.mktemp("calm"), seed, it) for it in "12"}
    payload = {"seed": seed, "model": admin.add_model()["name"]}
    task_id = admin.create_task(agent, payload=payload, max_retries=20)
    version, result = _finish(admin, workers, draw, task_id, sorted(draw.choices("12", k=3)))
    assert result == calm[version]

    fork_id = admin.fork(task_id, draw.randint(1, editing_agent.ROUNDS))
    version, result = _finish(admin, workers, draw, fork_id, draw.choices("12"))
    assert result == calm[version]
