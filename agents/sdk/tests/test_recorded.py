"""A handler runs against a task's exported record, with no server."""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
import runpy
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest import mock

import httpx
import pytest
from admin import Admin

from devart import AsyncAgentSDK, DevartError, Task, TaskThreads
from devart.testing import Recording, RecordMismatch, Rehearsal, offline_environment

_Tool = Callable[[], object]
_TIME = [r"time is \d+"]
_PROMPT = 'call look_up {"order": 7}\ncall send_email {"text": "Grüße, it has shipped"}'


@contextlib.contextmanager
def _imported(variables: Mapping[str, str]) -> Iterator[Any]:
    with mock.patch.dict(os.environ, variables):
        app = SimpleNamespace(**runpy.run_module("recorded_agent"))
        with app.sdk, app.openai, app.anthropic:
            yield app


@pytest.fixture(scope="module")
def exports(admin: Admin, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder with the records of tasks that ran on the real server."""
    folder, agent = tmp_path_factory.mktemp("exports"), admin.register_agent()

    async def record(name: str, handler: Any, *decisions: str) -> None:
        task = admin.create_task(agent, description=_PROMPT, payload={"stream": name == "streamed"})
        async with AsyncAgentSDK.from_env() as worker:
            await worker.start_consuming(handler, max_tasks=1)
            for decision in decisions:
                pending = api.get("/approvals?status=PENDING&limit=200").json()["items"]
                [approval] = [it["id"] for it in pending if it["subject_id"] == task]
                body = {"decision": decision, "comment": "Ada decided."}
                api.post(f"/approvals/{approval}/decision", json=body).raise_for_status()
                await worker.start_consuming(handler, max_tasks=1)
        assert admin.task(task)["status"] == "DONE", admin.task(task)["last_error"]
        (folder / name).write_bytes(api.get(f"/tasks/{task}/record").raise_for_status().content)

    async def record_all() -> None:
        async with app.client:
            await record("support", app.support, "approve")
            await record("streamed", app.support, "approve")
        await record("clients", app.clients)
        await record("gemini", app.gemini)
        await record("durable", app.durable, "approve", "reject")

    supervisor = {"Authorization": f"Bearer {os.environ['DEVART_TOKEN']}"}
    with (
        _imported({"DEVART_API_KEY": agent.api_key}) as app,
        httpx.Client(base_url=f"{admin.api_url}/api", headers=supervisor, timeout=60) as api,
    ):
        asyncio.run(record_all())
    return folder


@pytest.fixture
def app() -> Iterator[Any]:
    with _imported(offline_environment()) as app:
        yield app


@pytest.mark.parametrize("name", ["support", "streamed"])
def test_only_the_named_tools_run(exports: Path, app: Any, name: str) -> None:
    recording = Recording(exports / name)
    assert "Sent: " in recording.result
    assert recording.run(app.support, ignore_text=_TIME) == recording.result
    assert app.ran == []
    result = recording.run(app.support, tools=["look_up"], ignore_fields=["messages[0].content"])
    assert (result, app.ran) == (recording.result, ["look_up"])


def test_the_clients_get_their_responses_on_every_api(exports: Path, app: Any) -> None:
    recording = Recording(exports / "clients")
    assert recording.run(app.clients) == recording.result
    _, first, second, other = recording.result
    assert first != second
    prompts = ["other", "same", "same"]
    reordered = recording.run(lambda _: [*map(app.ask, prompts)], allow_unused=True)
    assert reordered == [other, first, second]


def test_googles_client_gets_its_responses(exports: Path, app: Any) -> None:
    recording = Recording(exports / "gemini")
    assert "shipped" in recording.result[1]
    assert (recording.run(app.gemini), app.ran) == (recording.result, [])
    with pytest.raises(RecordMismatch, match=r"at contents\[0\].parts\[0\].text"):
        recording.run(app.gemini, title="Another title")


def test_steps_waits_decisions_and_errors_are_replayed(exports: Path, app: Any) -> None:
    recording = Recording(exports / "durable")
    assert recording.run(app.durable, steps=["draft"], tools=["send_email"]) == recording.result
    assert app.ran == []
    with pytest.raises(RecordMismatch, match=r"left over: model call 1\. .* steps="):
        recording.run(app.durable)
    with pytest.raises(RecordMismatch, match="differs from the record at action"):
        recording.run(app.durable, title="Another action")


def test_the_first_difference_fails_the_test(exports: Path, app: Any) -> None:
    recording = Recording(exports / "support")
    with pytest.raises(RecordMismatch, match=r"model call 1 .* messages\[0\].content"):
        recording.run(app.support)
    with pytest.raises(RecordMismatch, match=r"sent: .*Gru\\u0308"):
        recording.run(app.support, ignore_text=_TIME, description=_PROMPT.replace("ü", "u\u0308"))
    app.orders[7] = "lost"
    with pytest.raises(RecordMismatch) as caught:
        recording.run(app.support, tools=["look_up"], ignore_text=_TIME)
    assert str(caught.value) == (
        "model call 2 differs from the record at messages[3].content\n"
        '  recorded: "shipped"\n'
        '  sent:     "lost"'
    )


def test_a_swallowed_mismatch_fails_the_test_and_stops_later_tools(exports: Path, app: Any) -> None:
    def handle(task: Task) -> None:
        for call in (calls[task.title], lambda: app.look_up(7)):
            with contextlib.suppress(Exception):
                call()

    calls: dict[str, Callable[[], object]] = {
        "at arguments.order": lambda: app.look_up(8),
        "a model call .* none left": lambda: app.ask("Hi"),
        "step new": lambda: app.sdk.step("new", effect="idempotent")(
            lambda: app.ran.append("step")
        ),
        "tool servers": lambda: httpx.post(app.sdk.mcp_server("git")["url"]),
        "no response to /v1/models": app.openai.models.list,
    }
    for message in calls:
        with pytest.raises(RecordMismatch, match=message):
            Recording(exports / "support").run(handle, tools=["look_up"], title=message)
    assert app.ran == []


def test_a_tool_in_a_thread_without_the_task_is_refused(app: Any, tmp_path: Path) -> None:
    call = {"tool": "pay", "arguments": "{}", "occurrence": 1, "outcome": "succeeded"}
    record = {
        "format": "devart-task-record",
        "version": 1,
        "task": {"id": "01890000-0000-7000-8000-000000000001", "title": "Pay", "payload": {}},
        "model_calls": [],
        "tool_calls": [{**call, "result": '"Paid"'}],
        "steps": [],
        "approvals": [],
    }
    (tmp_path / "task.json").write_text(json.dumps(record))
    recording = Recording(tmp_path / "task.json")
    pay = app.sdk.tool(lambda: app.ran.append("pay"), name="pay", effect="once")
    with ThreadPoolExecutor() as plain, pytest.raises(RuntimeError, match="task=task"):
        recording.run(lambda _: plain.submit(pay).result())
    with TaskThreads() as threads:
        assert recording.run(lambda _: threads.submit(pay).result()) == "Paid"
    assert app.ran == []
    pay()
    assert app.ran == ["pay"]


def test_mistakes_in_a_test_are_explained(exports: Path, app: Any) -> None:
    recording = Recording(exports / "support")
    with pytest.raises(ZeroDivisionError):
        recording.run(lambda _: 1 / 0)
    with pytest.raises(ValueError, match="no call of lookup"):
        recording.run(app.support, tools=["lookup"])
    with pytest.raises(TypeError, match="take lists"):
        recording.run(app.support, ignore_text="time")
    with pytest.raises(RecordMismatch, match="replay=False: add it to tools="):
        recording.run(
            lambda _: app.sdk.tool(app.look_up.__wrapped__, replay=False, effect="idempotent")(7)
        )
    with pytest.raises(DevartError, match="__main__"):
        app.sdk.start_consuming(app.support)
    del os.environ["DEVART_API_URL"]
    with pytest.raises(RuntimeError, match="offline_environment"):
        recording.run(app.support)


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "utf-16-be"])
def test_a_record_saved_on_windows_works(exports: Path, app: Any, encoding: str) -> None:
    record = json.loads((exports / "streamed").read_bytes())
    text = json.dumps(record, indent=2, ensure_ascii=False)
    (exports / encoding).write_text(text, encoding, newline="\r\n")
    result = Recording(exports / encoding).run(app.support, ignore_text=_TIME)
    assert result == record["task"]["result"]


_DAMAGE: dict[str, Callable[[bytes], bytes]] = {
    "is empty": lambda _: b"",
    "truncated": lambda it: it[:-1],
    "not valid JSON .* line 1": lambda it: b"Exported:\n" + it,
    "not UTF-8": lambda it: b'"\xfc' + it,
    "format is not": lambda _: b"[]",
    "version 2": lambda it: it.replace(b'"version": 1', b'"version": 2'),
    r"model_calls\[0\].response is missing": lambda it: it.replace(b'"response"', b'"x"'),
    "route must be chat or": lambda it: it.replace(b'"chat"', b"3"),
    r"tool_calls\[0\].result is not JSON": lambda it: it.replace(rb"shipped\"", b""),
    "tool server git": lambda it: it.replace(b'"server": null', b'"server": "git"'),
}


@pytest.mark.parametrize("cause", _DAMAGE)
def test_an_unusable_record_names_the_cause(exports: Path, tmp_path: Path, cause: str) -> None:
    content = json.dumps(json.loads((exports / "support").read_bytes())).encode()
    (tmp_path / "task.json").write_bytes(_DAMAGE[cause](content))
    with pytest.raises(ValueError, match=f"task.json.*{cause}"):
        Recording(tmp_path / "task.json")


@pytest.mark.parametrize(("wait", "attempts"), [(0, 2), (60, 1)])
def test_a_rehearsal_approves_a_nested_call(wait: int, attempts: int) -> None:
    harness = Rehearsal()
    send: _Tool = harness.sdk.tool(lambda: b"sent", name="send", approval=True, wait=wait)
    outer: _Tool = harness.sdk.tool(send, name="outer", effect="idempotent")
    assert harness.run(lambda _: outer()) == b"sent"
    assert [name for name, _ in harness.tool_calls] == ["outer"] * attempts + ["send"]


def test_a_rehearsal_counts_the_calls_inside_what_it_replays() -> None:
    harness, numbers = Rehearsal(crash_after=("last",)), iter(range(9))
    draw: _Tool = harness.sdk.tool(lambda: next(numbers), name="draw", effect="idempotent")
    outer: _Tool = harness.sdk.tool(draw, name="outer", effect="idempotent")
    last: _Tool = harness.sdk.tool(
        lambda: harness.attempts, name="last", replay=False, effect="idempotent"
    )
    result = harness.run(
        lambda _: [harness.sdk.step("step", effect="pure")(draw), outer(), draw(), last()]
    )
    assert result == [0, 1, 2, 2]
