"""The application's client, against the real API."""

from __future__ import annotations

import asyncio
import uuid
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import httpx
import pytest
from admin import Admin, Agent
from lossy import losing_answers

from devart import (
    AsyncDevart,
    BudgetRefused,
    Client,
    Devart,
    InvalidArgument,
    NoResult,
    NotFound,
    Task,
    TaskHandle,
)

Create = Callable[..., TaskHandle]


def test_a_long_message_arrives_whole_and_its_result_returns(
    create: Create, client: Client
) -> None:
    message = "Grüße\n" * 200
    task = create(message, customer="c 1&2")
    with pytest.raises(TimeoutError, match="still TODO"):
        task.result(timeout=0)
    client.run(lambda it: [it.message, client.customer()], max_tasks=1)
    assert task.result(timeout=60) == [message, "c 1&2"]
    assert task.record.status == "DONE"


def test_a_short_message_is_also_the_description(create: Create) -> None:
    assert create("Hello").record.description == "Hello"
    assert create("Hello", description="More").record.description == "More"


@pytest.mark.parametrize("name", ["customer", "conversation", "workflow_run_id"])
def test_a_missing_id_does_not_list_all_tasks(application: Devart, name: str) -> None:
    missing: Any
    for missing in (None, ""):
        with pytest.raises((TypeError, ValueError), match=name):
            application.tasks.list(**{name: missing})


def test_a_task_without_a_result_says_why(create: Create, client: Client) -> None:
    failed, cancelled = create("One"), create("Two")
    cancelled.cancel()
    client.run(lambda _: 1 / 0, max_tasks=1)
    with pytest.raises(NoResult, match="FAILED: ZeroDivisionError"):
        failed.result()
    with pytest.raises(NoResult) as raised:
        cancelled.result()
    assert raised.value.code == "cancelled"


def test_tasks_are_found_by_customer_across_pages(create: Create, application: Devart) -> None:
    customer = f"a&b {uuid.uuid4()}"
    ids = [create("Hello", customer=customer).id for _ in range(52)][::-1]
    create("Hello", customer="another")
    assert [it.id for it in application.tasks.list(customer=customer, limit=None)] == ids
    assert [it.id for it in application.tasks.list(customer=customer, limit=2)] == ids[:2]
    assert application.tasks.get(ids[0]).record.customer == customer
    with pytest.raises(NotFound):
        application.tasks.get(str(uuid.uuid4()))


def test_a_task_cannot_spend_over_its_budget(
    create: Create, client: Client, service_id: str
) -> None:
    create("Hello", budget_usd=0.1)
    [task] = client.claim()
    with pytest.raises(BudgetRefused) as raised:
        client.reserve(service_id, "0.2", task=task, ask=False)
    assert raised.value.scope == "task"


def test_files_go_in_to_a_child_and_out(
    create: Create, client: Client, agent: Agent, tmp_path: Path
) -> None:
    path, content = tmp_path / "Größe & 1+1.pdf", bytes(range(256)) * 12_000
    path.write_bytes(content)
    handle = create("Read it", files=[path])
    [task] = client.claim()
    [file] = client.files(task=task)
    assert (file.name, file.content_type) == (path.name, "application/pdf")
    assert client.read_file(file) == content
    client.create_task(
        "Part",
        parent=task,
        required_capabilities=[agent.capability],
        files={"a.json": "{"},
        budget_usd=1,
    )
    [child] = client.claim()
    assert client.read_file("a.json", task=child) == b"{"
    client.complete(child)
    client.write_file("out/a.csv", "first", task=task)
    client.write_file("out/a.csv", "zwölf", task=task)
    client.write_file("empty", b"", task=task)
    client.complete(task)
    assert [handle.read_file(it) for it in handle.files()] == [b"", "zwölf".encode()]
    with pytest.raises(NotFound, match=r"It has: \['empty', 'out/a.csv'\]"):
        handle.read_file("a.csv")


def test_bad_files_create_no_task(create: Create, client: Client) -> None:
    with pytest.raises(InvalidArgument, match="name"):
        create("Hello", files={"../x": b"x"})
    with pytest.raises(ValueError, match="'big' is over the limit of 25 MiB"):
        create("Hello", files={"big": bytes(25 * 1024 * 1024 + 1)})
    with pytest.raises(TypeError, match="list of paths"):
        create("Hello", files="a.pdf")
    assert client.claim() == []


def test_tasks_can_have_the_same_file(create: Create) -> None:
    with ThreadPoolExecutor(4) as threads:
        tasks = list(threads.map(lambda it: create(it, files={"terms": b"same"}), "abcd"))
    assert [it.read_file(*it.files("input")) for it in tasks] == [b"same"] * 4


@pytest.mark.parametrize("lost", ["name=a", "/api/tasks", "/answer", "/access-token", "/cancel"])
def test_a_lost_response_repeats_nothing(
    admin: Admin, application_key: str, agent: Agent, client: Client, lost: str
) -> None:
    customer = str(uuid.uuid4())
    fields: Any = {"capability": agent.capability, "customer": customer, "files": {"a": b"1"}}
    with losing_answers(admin.api_url, lost) as (url, proxy), Devart(url, application_key) as app:
        task = app.tasks.create("Hello", key=customer, **fields)
        assert app.tasks.create("Hello", key=customer, **fields).id == task.id
        client.run(lambda _: client.ask("Why?"), max_tasks=1)
        browser = {"Authorization": f"Bearer {task.access_token()}"}
        output = httpx.get(f"{url}/api/tasks/{task.id}/output", headers=browser, timeout=60).json()
        task.answer(output["question"]["id"], "Because")
        task.cancel()
        assert [it.record.status for it in app.tasks.list(customer=customer)] == ["CANCELLED"]
    assert len(proxy.lost) == 1


def test_an_event_ends_a_wait(create: Create, application: Devart, client: Client) -> None:
    handle = create("Wait")
    assert [application.emit_event("paid", it, handle.id) for it in (1, 2)] == [True, False]
    client.run(lambda task: client.wait_for_event("paid", task.id), max_tasks=1)
    assert handle.result(60)["payload"] == 1


def test_the_newest_version_of_a_workflow_runs(
    admin: Admin, application: Devart, agent: Agent, client: Client
) -> None:
    name, workflows = agent.capability, application.workflows
    with pytest.raises(NotFound, match=name):
        workflows.run(name)
    admin.add_workflow(name, agent, "Old")
    admin.add_workflow(name, agent, "Greet {{ variables.who }}")
    run = workflows.run(name, {"who": "Ada"}, customer="ada")
    client.run(lambda task: [task.title, client.customer()], max_tasks=1)
    assert workflows.wait(run.id, 60) == workflows.get(run.id)
    [task] = application.tasks.list(workflow_run_id=run.id)
    assert task.result() == ["Greet Ada", "ada"]
    old = workflows.cancel(workflows.run(name, version=1).id)
    assert old.version == 1
    with pytest.raises(NoResult, match="CANCELLED"):
        workflows.wait(old.id, 60)


@pytest.mark.parametrize("has_clock", [False, True])
def test_a_handler_that_runs_again_starts_nothing_twice(
    admin: Admin, application: Devart, agent: Agent, client: Client, has_clock: bool
) -> None:
    other, started = admin.register_agent(), []
    name = other.capability
    task_id = admin.create_task(agent)

    def handle(task: Task) -> None:
        admin.add_workflow(name, other, f"Version {task.attempt}")
        variables = {"who": f"2027-01-01T00:00:0{task.attempt if has_clock else 0}Z"}
        runs = [application.workflows.run(name, variables, customer=name) for _ in range(2)]
        created = application.tasks.create("Hi", capability=name, customer=name)
        started.append([it.id for it in (*runs, created)])
        client.wait_for_event("go", task.id)

    client.run(handle, max_tasks=1)
    application.emit_event("go", None, task_id)
    client.run(handle, max_tasks=1)
    tasks, task = application.tasks.list(customer=name), admin.task(task_id)
    for it in tasks:
        it.cancel()
    assert len(tasks) == len(set(started[0])) == 3
    if has_clock:
        assert (task["status"], "start it in a step" in task["last_error"]) == ("FAILED", True)
    else:
        assert (task["status"], started[1]) == ("DONE", started[0])


def test_async_waits_hold_no_thread(admin: Admin, application_key: str, agent: Agent) -> None:
    async def main() -> list[Any]:
        asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(1))
        async with AsyncDevart(admin.api_url, application_key) as app:
            run = await app.workflows.run(agent.capability)
            [task] = await app.tasks.list(workflow_run_id=run.id)
            waits = [task.result(60), task.result(60), app.workflows.wait(run.id, 60)]
            return await asyncio.gather(
                *waits, app.workflows.cancel(run.id), return_exceptions=True
            )

    admin.add_workflow(agent.capability, agent, "Hello")
    assert [type(it) for it in asyncio.run(main())[:3]] == [NoResult] * 3


def test_a_missing_or_wrong_key_is_named(agent: Agent, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("DEVART_TOKEN", "")
    monkeypatch.setenv("DEVART_SERVICE_KEY", "")
    with pytest.raises(ValueError, match="DEVART_SERVICE_KEY is not set"):
        Devart.from_env()
    monkeypatch.setenv("DEVART_SERVICE_KEY", agent.api_key)
    with pytest.raises(ValueError, match="an agent's key"):
        AsyncDevart.from_env()
