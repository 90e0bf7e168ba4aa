"""Sandboxes in rehearsals, and what is asked of the API for one."""

from __future__ import annotations

import asyncio
import gzip
import io
import json
import logging
import tarfile
import uuid
from pathlib import Path
from typing import Any

import pytest
from flaky_server import Answer, problem
from stand_in import StandIn, json_answer

from devart import (
    NO_TASK,
    AsyncAgentSDK,
    Client,
    CommandResult,
    Conflict,
    DevartError,
    NotFound,
    Sandbox,
    Task,
    Unavailable,
)
from devart._transport import answer_size
from devart.testing import Rehearsal, make_task

_ID = str(uuid.uuid4())


def _row(status: str, **more: Any) -> Answer:
    row = {"id": _ID, "status": status, "runner": "local", "expires_at": "2099-01-01T00:00:00Z"}
    return json_answer(**{**row, "phase_reason": None, "reason": None, **more})


@pytest.fixture
def box(api: StandIn) -> StandIn:
    """An API that makes a sandbox at the second look."""
    api.script("me", json_answer(id=str(uuid.uuid4())))
    api.script("request-sandbox", _row("REQUESTED"))
    api.script(_ID, _row("PROVISIONING"), _row("RUNNING"))
    return api


def test_a_handler_uses_a_sandbox_in_a_rehearsal() -> None:
    ran: list[list[str]] = []

    def commands(command: list[str]) -> str | CommandResult:
        ran.append(command)
        return CommandResult(1, stderr="no tests") if command == ["pytest"] else "fine"

    rehearsal = Rehearsal(commands=commands)
    rehearsal.files["/work/report.xml"] = b"<report/>"

    def handle(task: Task) -> object:
        with rehearsal.sdk.sandbox(egress=["pypi.org:443"]) as box:
            box.write("/work/it.py", task.payload["code"])
            tested, said = box.run(["pytest"]), box.run(["python3", "/work/it.py"])
            return [tested.ok, said.stdout, box.read("/work/report.xml").decode()]

    assert rehearsal.run(handle, {"code": "print()"}) == [False, "fine", "<report/>"]
    assert ran == [["pytest"], ["python3", "/work/it.py"]]
    assert rehearsal.files["/work/it.py"] == b"print()"


def test_it_runs_within_the_block_only(box: StandIn) -> None:
    box.script(
        "exec",
        Answer(200, b'  \n {"exit_code": 0, "stdout": "4", "stderr": "", "is_truncated": false}'),
    )
    task = make_task()
    with Client(box.url, "dva_x") as client:
        waiting = client.sandbox("host", memory_mib=64, cpu=0.5, ttl=60, task=task)
        assert box.requests == []
        with waiting as sandbox:
            assert (sandbox.id, sandbox.runner) == (_ID, "local")
            assert sandbox.run(["echo", "4", ""], stdin="x", timeout=1.5).stdout == "4"
            assert box.requests[-1].action == "exec"
        assert box.requests[-1].path == f"/api/sandboxes/{_ID}"
        with pytest.raises(RuntimeError, match="only once"), waiting:
            pass
    [wish] = box.asked("request-sandbox")
    assert wish["resources"] == {"cpu": pytest.approx(0.5), "memory_mib": 64}
    assert (wish["task_id"], wish["lease_token"]) == (task.id, task.lease_token)
    [command] = box.asked("exec")
    assert command == {"command": ["echo", "4", ""], "stdin": "x", "timeout_seconds": 2}


def test_one_that_fails_says_why_and_is_ended(box: StandIn) -> None:
    box.unscript(_ID)
    box.script(_ID, _row("FAILED", phase_reason="there is no image x"), _row("FAILED"))
    with Client(box.url, "dva_x") as client:
        with pytest.raises(Conflict, match="there is no image x"), client.sandbox("x"):
            pytest.fail("it does not run")
        assert len(box.asked(_ID)) == 2


def test_one_that_does_not_run_in_time_is_ended(box: StandIn) -> None:
    box.unscript(_ID)
    waits = _row("PROVISIONING", phase_reason="no node has room")
    box.script(_ID, waits, _row("TERMINATING"))
    with (
        Client(box.url, "dva_x") as client,
        pytest.raises(Unavailable, match="no node has room"),
        client.sandbox(start_timeout=0),
    ):
        pytest.fail("it does not run")
    assert len(box.asked(_ID)) == 2


def _must_be_approved() -> Answer:
    said = {"code": "wrong_state", "detail": "ask", "action": "sandbox host reaches a:443"}
    return Answer(409, json.dumps(said).encode(), {"Content-Type": "application/problem+json"})


def test_people_are_asked_word_by_word_when_they_have_to_agree(box: StandIn) -> None:
    box.unscript("request-sandbox")
    box.script("request-sandbox", _must_be_approved(), _row("REQUESTED"), _must_be_approved())
    box.script("approvals", json_answer(id="1", status="APPROVED"))
    box.script("approvals", json_answer(id="2", status="REJECTED", note="not that host"))
    with Client(box.url, "dva_x") as client:
        task = make_task()
        with client.sandbox(egress=["A:443"], task=task) as sandbox:
            assert sandbox.id == _ID
        with (
            pytest.raises(Conflict, match="not that host"),
            client.sandbox(egress=["A:443"], task=task),
        ):
            pytest.fail("nobody agreed")
    asked = box.asked("approvals")
    assert [body["action"] for body in asked] == ["sandbox host reaches a:443"] * 2
    assert [body["key"] for body in asked] == ["sandbox", "sandbox#2"]


def test_a_command_whose_answer_was_lost_is_not_begun_again(box: StandIn) -> None:
    box.script("exec", Answer(502, b"<html>"), problem(409, "duplicate"))
    with (
        Client(box.url, "dva_x") as client,
        client.sandbox() as sandbox,
        pytest.raises(Unavailable, match="may not have run"),
    ):
        sandbox.run(["rm", "x"])
    first, second = (request for request in box.requests if request.action == "exec")
    key = "idempotency-key"
    assert _header(first.headers, key) == _header(second.headers, key) != ""


def _header(headers: dict[str, str], name: str) -> str:
    return next((value for header, value in headers.items() if header.lower() == name), "")


def test_one_that_cannot_be_ended_ends_by_itself(
    box: StandIn, caplog: pytest.LogCaptureFixture
) -> None:
    with Client(box.url, "dva_x") as client, client.sandbox():
        box.script(_ID, problem(409, "wrong_state"))
    assert "expires at 2099" in caplog.text


def test_files_and_folders_are_copied(box: StandIn, tmp_path: Path) -> None:
    (tmp_path / "src").mkdir()
    (tmp_path / "src/a.py").write_text("a")
    with Client(box.url, "dva_x") as client, client.sandbox() as sandbox:
        sandbox.write("/work/b.bin", b"\xff\0")
        sandbox.write("/work/project", tmp_path)
        written = [request for request in box.requests if request.action == "files"]
        packed = Answer(200, written[0].body, {"Content-Type": "application/x-tar"})
        folder = Answer(200, written[1].body, {"Content-Type": "application/x-tar"})
        box.script("files", packed, folder)
        assert sandbox.read("/work/b.bin") == b"\xff\0"
        with pytest.raises(IsADirectoryError):
            sandbox.read("/work/project")
    assert [request.path.split("?")[1] for request in written] == ["path=%2Fwork"] * 2
    with tarfile.open(fileobj=io.BytesIO(written[1].body)) as archive:
        assert archive.getnames() == ["project", "project/src", "project/src/a.py"]


def test_a_file_that_is_said_to_be_endless_takes_no_memory(
    box: StandIn, monkeypatch: pytest.MonkeyPatch
) -> None:
    sparse = io.BytesIO()
    with tarfile.open(fileobj=sparse, mode="w", format=tarfile.PAX_FORMAT) as archive:
        file = tarfile.TarInfo("all.txt")
        file.pax_headers = {"GNU.sparse.map": "0,1", "GNU.sparse.size": str(1 << 50)}
        file.size = 1
        archive.addfile(file, io.BytesIO(b"a"))
    packed = [sparse.getvalue(), gzip.compress(sparse.getvalue())]
    answers = [Answer(200, it, {"Content-Type": "application/x-tar"}) for it in packed]
    with Client(box.url, "dva_x") as client, client.sandbox() as sandbox:
        box.script("files", *answers, answers[0])
        for _ in packed:
            with pytest.raises(tarfile.ReadError):
                sandbox.read("/work/all.txt")
        monkeypatch.setattr(answer_size, "LARGEST_ANSWER", 1024)
        with pytest.raises(DevartError, match="too_large"):
            sandbox.read("/work/all.txt")
    assert [request.action for request in box.requests].count("files") == 3


def test_in_a_coroutine_it_is_awaited(box: StandIn) -> None:
    said = {"exit_code": None, "stdout": "", "stderr": "", "is_truncated": True}
    box.script("exec", Answer(200, json.dumps(said).encode()))

    async def work() -> CommandResult:
        async with (
            AsyncAgentSDK(box.url, "dva_x") as sdk,
            sdk.sandbox(task=NO_TASK) as sandbox,
        ):
            return await sandbox.run_async(["sleep", "9"], timeout=1)

    result = asyncio.run(work())
    assert (result.exit_code, result.ok, result.truncated) == (None, False, True)
    assert box.requests[-1].path == f"/api/sandboxes/{_ID}"


@pytest.mark.parametrize(
    "command", ["ls -l", b"ls", [], [""], [7], ["a\0"]], ids=["text", "bytes", "none", "", "7", "0"]
)
def test_what_is_no_command_is_refused_where_it_is_given(command: Any) -> None:
    with Rehearsal().sdk.sandbox() as sandbox, pytest.raises((TypeError, ValueError)):
        sandbox.run(command)


@pytest.mark.parametrize("path", ["a", "", "./a", "/a\0"])
def test_paths_are_absolute(path: str) -> None:
    with Rehearsal().sdk.sandbox() as sandbox:
        for use in (sandbox.read, lambda path: sandbox.write(path, "x")):
            with pytest.raises(ValueError, match="path"):
                use(path)
        with pytest.raises(ValueError, match="path"):
            sandbox.write("/", "x")
        with pytest.raises(NotFound):
            sandbox.read("/nothing")


def test_before_its_block_there_is_none(caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(logging.ERROR)
    sandbox: Sandbox = Rehearsal().sdk.sandbox()
    with pytest.raises(RuntimeError, match="inside the `with` block"):
        sandbox.run(["ls"])
