"""A new step takes one request and a replayed one none, with the guarantees of a begun step."""

from __future__ import annotations

import pickle
import time
import uuid
from collections import Counter
from collections.abc import Callable
from typing import Any

import pytest
from admin import Admin, Agent
from attempts import Attempts
from lossy import losing_answers

from devart import Client, LeaseLost, Task
from devart._steps import unbegun
from devart._transport.transport import Transport
from devart._worker.heartbeat import Heartbeat

Eventually = Callable[[Callable[[], bool]], None]


@pytest.fixture
def requests(monkeypatch: pytest.MonkeyPatch) -> Counter[str]:
    """Count requests by the last part of their path. No step is begun for being slow."""
    counted, request = Counter[str](), Transport.request

    def count(self: Transport, method: str, path: str, *more: Any) -> Any:
        counted[path.rpartition("/")[2]] += 1
        return request(self, method, path, *more)

    monkeypatch.setattr(Transport, "request", count)
    monkeypatch.setattr(unbegun, "_SHOW_AFTER_SECONDS", 3600)
    monkeypatch.setattr(unbegun.unbegun_steps, "_is_watched", True)
    return counted


def steps(admin: Admin, task_id: str) -> dict[str, tuple[str, int]]:
    items = admin._send("GET", f"/api/tasks/{task_id}/steps")["items"]
    return {it["key"]: (it["status"], it["tries"]) for it in items}


def test_only_a_once_step_is_begun_and_none_is_asked_for_again(
    admin: Admin, agent: Agent, client: Client, requests: Counter[str]
) -> None:
    seen = []

    def handle(_: Task) -> None:
        for effect in ("pure", "idempotent", "once"):
            result = client.step(effect, effect=effect)(lambda: {"z": uuid.uuid4().hex, "a": 9.5})
            seen.append(repr(result))
        client.request_approval("go on")

    Attempts(admin, agent, client).result(handle)
    assert seen[:3] == seen[3:]
    assert [requests[it] for it in ("steps", "begin", "complete", "recorded-steps")] == [2, 1, 1, 1]


def test_a_long_step_shows_as_running(
    admin: Admin, agent: Agent, client: Client, eventually: Eventually
) -> None:
    def handle(task: Task) -> None:
        with client.step("slow", effect="pure") as step:
            if not step.done:
                eventually(lambda: steps(admin, task.id) == {"slow": ("RUNNING", 1)})

    task = Attempts(admin, agent, client).run(handle)
    assert (task["status"], steps(admin, task["id"])) == ("DONE", {"slow": ("DONE", 1)})


@pytest.mark.usefixtures("requests")
def test_a_try_that_the_code_has_read_is_counted(
    admin: Admin, agent: Agent, client: Client
) -> None:
    admin.create_task(agent)
    [task] = client.claim()
    with client.step("a", effect="pure", task=task) as step:
        assert (step.done, steps(admin, task.id)) == (False, {})
        assert (step.tries, steps(admin, task.id)) == (1, {"a": ("RUNNING", 1)})


def test_a_result_is_not_returned_after_the_lease_is_lost(
    admin: Admin, agent: Agent, client: Client
) -> None:
    admin.create_task(agent)
    [task] = client.claim()
    with pytest.raises(LeaseLost):
        client.step("a", effect="pure", task=task)(lambda: admin.cancel(task.id))
    assert "DONE" not in {status for status, _ in steps(admin, task.id).values()}


def test_no_step_starts_in_a_task_that_was_cancelled_between_two_steps(
    admin: Admin, agent: Agent, client: Client
) -> None:
    admin.create_task(agent)
    [task], published = client.claim(), []
    client.step("draft", effect="pure", task=task)(int)
    admin.cancel(task.id)
    time.sleep(0.3)
    with pytest.raises(LeaseLost):
        client.step("publish", effect="idempotent", task=task)(lambda: published.append(1))
    assert published == []


@pytest.mark.usefixtures("requests")
def test_a_step_that_a_copy_of_the_task_has_saved_is_replayed(
    admin: Admin, agent: Agent, client: Client
) -> None:
    admin.create_task(agent)
    [task] = client.claim()
    client.step("first", effect="pure", task=task)(int)
    copy = pickle.loads(pickle.dumps(task))
    client.step("item", effect="pure", task=copy)(lambda: "copy")
    assert client.step("item", effect="pure", task=task)(lambda: "again") == "copy"


@pytest.mark.parametrize("loses_request", [False, True])
@pytest.mark.usefixtures("requests")
def test_a_step_is_saved_although_its_batch_gets_no_response(
    admin: Admin, agent: Agent, loses_request: bool
) -> None:
    with (
        losing_answers(admin.api_url, "/api/steps", requests=loses_request) as (url, lossy),
        Client(url, agent.api_key) as client,
    ):
        task = Attempts(admin, agent, client).run(lambda _: client.step("a", effect="pure")(int))
    assert (task["result"], steps(admin, task["id"])) == (0, {"a": ("DONE", 1)})
    assert len(lossy.lost) == (not loses_request)


def test_a_completed_task_is_not_taken_for_lost(
    admin: Admin, agent: Agent, client: Client, monkeypatch: pytest.MonkeyPatch
) -> None:
    admin.create_task(agent)
    [task] = client.claim()
    heartbeat, request = Heartbeat(client), Transport.request

    def beat_before_the_response(self: Transport, method: str, path: str, *more: Any) -> Any:
        response = request(self, method, path, *more)
        if path.endswith("/status"):
            heartbeat._beat()
        return response

    monkeypatch.setattr(Transport, "request", beat_before_the_response)
    with heartbeat.hold(task):
        client.complete(task)
    assert not task.lease_lost.is_set()
