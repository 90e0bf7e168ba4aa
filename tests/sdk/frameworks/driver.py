"""Runs agents as processes, gives them tasks, and acts as their approver."""

from __future__ import annotations

import os
import subprocess
import time
import uuid
from collections.abc import Callable, Sequence
from contextlib import closing
from pathlib import Path
from typing import Any

import httpx
from world import Case, World

FRAMEWORK = os.environ["DEVART_TEST_FRAMEWORK"]
RUNTIME = os.environ["DEVART_TEST_RUNTIME"]
# By name, the upstream name for which the mock provider checks reasoning as the real one does.
REASONING_MODELS = {"gpt-6.1-terra": "gpt-6.1-terra", "claude-sonnet-5-5": "mock:think"}
_HTTP = httpx.Client(base_url=os.environ["DEVART_API_URL"] + "/api", timeout=30)


def api(method: str, path: str, body: object = None, user: str = "ADMIN") -> Any:
    """Call the API as the admin or the approver."""
    headers = {"Authorization": f"Bearer {os.environ[f'DEVART_TEST_{user}']}"}
    response = _HTTP.request(method, path, json=body, headers=headers)
    assert response.is_success, f"{method} {path}: {response.text}"
    return response.json() if response.content else None


def wait_until(condition: Callable[[], object]) -> None:
    """Poll a condition."""
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.1)


def pending_approvals(task_id: str) -> list[Any]:
    """Return the requests for which a task waits."""
    pending = api("GET", "/approvals?status=PENDING&limit=200")["items"]
    return [approval for approval in pending if approval["subject_id"] == task_id]


def decide(task_id: str, decision: str = "approve") -> list[Any]:
    """Decide a task's pending approvals, and return them. A doubt means the same work."""
    found = pending_approvals(task_id)
    for approval in found:
        chosen = "reject" if {"repeats", "changed"} & set(approval["detail"] or ()) else decision
        body = {"decision": chosen, "comment": "Ada decided."}
        api("POST", f"/approvals/{approval['id']}/decision", body, "APPROVER")
    return found


class Agent:
    """An agent's process, which another one replaces when it is killed."""

    def __init__(self, world: World, command: Sequence[str | Path], folder: Path) -> None:
        self._world = world
        self._command = command
        self.capability = f"test-{uuid.uuid4().hex}"
        self.log = folder / f"{self.capability}.log"
        self._start()

    def _start(self) -> None:
        body = {"name": str(uuid.uuid4()), "capabilities": [self.capability]}
        self._row = api("POST", "/agents/register", body)
        env = {**os.environ, "DEVART_API_KEY": self._row["api_key"], "WORLD_URL": self._world.url}
        env |= {"RELEASE": self._row["id"], "MEMORY": str(self.log.parent)}
        with self.log.open("a") as log:
            self._process = subprocess.Popen(self._command, env=env, stdout=log, stderr=log)

    def close(self) -> None:
        """Kill the process, and requeue its tasks without waiting for their leases."""
        self._process.kill()
        self._process.wait()
        api("PUT", f"/agents/{self._row['id']}/activation", {"active": False})

    def crash(self) -> None:
        """Send SIGKILL and start another agent, of a new release."""
        self.close()
        self._start()

    def create(self, **fields: Any) -> str:
        """Create a task for this agent."""
        body = {"required_capabilities": [self.capability], **fields}
        return str(api("POST", "/tasks", body)["id"])

    def submit(self, case: Case, *, tight: bool = False, **options: Any) -> str:
        """Create a case's task. A tight one has a long prompt and a budget for two calls."""
        self._world.cases[case.id] = case
        payload = {"prompt": case.id + " word" * (36_000 if tight else 0), **options}
        task_id = self.create(title=case.id, payload=payload, needs_approval=tight)
        if tight:
            budget = {"scope": "task", "scope_id": task_id, "budget_usd": 0.15, "period": "none"}
            api("POST", "/budgets", budget)
            decide(task_id)
        return task_id

    def finish(self, task_id: str, decision: str = "approve", retries: int = 0) -> list[Any]:
        """Decide a task's requests until it is done within `retries`, and return them."""
        approvals: list[Any] = []

        def is_done() -> bool:
            task = api("GET", f"/tasks/{task_id}")
            assert task["status"] != "FAILED", task["last_error"]
            assert task["retry_count"] <= retries, task["last_error"]
            assert (self._process.poll() or 0) <= 0, self.log.read_text()
            if task["status"] in ("AWAITING_APPROVAL", "IN_PROGRESS"):
                approvals.extend(decide(task_id, decision))
            assert len(approvals) < 8, "approvals make no progress"
            return bool(task["status"] == "DONE")

        wait_until(is_done)
        return approvals


def send_one_email(world: World, folder: Path, code: str, suffix: str = ".py") -> str:
    """Check that an example asks before it emails Ada and pays once. Return its log."""
    program = folder / f"example_{uuid.uuid4().hex}{suffix}"
    program.write_text(code)
    script = 'Please\ncall send_email {"to": "ada@example.org"}'
    with closing(Agent(world, [RUNTIME, program], folder)) as agent:
        task_id = agent.create(title="Write to Ada", description=script)
        [approval] = agent.finish(task_id)
    assert approval["action"] == 'send_email {"to":"ada@example.org"}'
    assert "Sent to ada@example.org" in api("GET", f"/tasks/{task_id}")["result"]
    calls = api("GET", f"/model-calls?task_id={task_id}")["items"]
    outcomes = [(call["attempt"], call["outcome"], call["cost_usd"]) for call in calls]
    assert sum(float(call["cost_usd"]) > 0 for call in calls) == 2, outcomes
    return agent.log.read_text()
