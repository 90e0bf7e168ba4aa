"""A sandbox's files across attempts: recorded as a workspace, or guarded."""

from __future__ import annotations

import asyncio
import contextlib
import os
import shutil
import subprocess
import sys
import uuid
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs, urlsplit

import pytest
from admin import Admin, Agent
from attempts import GIT, Attempts
from flaky_server import Answer
from stand_in import Request, StandIn, json_answer, stand_in

from devart import Client, Sandbox, Task

_PROGRAMS = ("sh", "cat", "rm", "git", "find", "stat", "gzip", "base64", "md5sum", "readlink")


class Runner(StandIn):
    """Mocks the sandbox routes with a folder for each sandbox. Its image has no Python."""

    def __init__(self, root: Path) -> None:
        super().__init__()
        self.root, self.image = root, root / "bin"
        self.image.mkdir()
        for name in _PROGRAMS:
            (self.image / name).symlink_to(shutil.which(name))

    def answer(self, request: Request) -> Answer:
        self.requests.append(request)
        url = urlsplit(request.path)
        root = self.root / url.path.split("/")[3]
        (root / "work").mkdir(parents=True, exist_ok=True)
        if request.action == "exec":
            return self._run(root, request.body)
        if request.action == "files":
            return _transfer(Path(f"{root}{parse_qs(url.query)['path'][0]}"), request.body)
        nulls = dict.fromkeys(["expires_at", "phase_reason", "reason"])
        return json_answer(id=str(uuid.uuid4()), status="RUNNING", runner="local", **nulls)

    def _run(self, root: Path, body: Any) -> Answer:
        command = [f"{root}{it}" if it.startswith("/") else it for it in body["command"]]
        done = subprocess.run(
            ["sh", "-c", '"$@"', "sh", *command],
            input=(body["stdin"] or "").replace('"/', f'"{root}/'),
            cwd=root / "work",
            env={"PATH": str(self.image)},
            capture_output=True,
            text=True,
            check=False,
        )
        return json_answer(
            exit_code=done.returncode, stdout=done.stdout, stderr=done.stderr, is_truncated=False
        )


def _transfer(path: Path, archive: bytes | None) -> Answer:
    if archive is None:
        packed = subprocess.check_output(["tar", "-cf-", "-C", path.parent, path.name])
        return Answer(200, packed, {"Content-Type": "application/x-tar"})
    path.mkdir(parents=True, exist_ok=True)
    subprocess.run(["tar", "-xf-", "-C", path], input=archive, check=True)
    return Answer(204, b"")


class SplitClient(Client):
    """Sends the requests for sandboxes to the mock, and notes the last call's warning."""

    sandboxes: Client
    unrecorded: list[str] | None = None

    def _call(self, method: str, path: str, body: Any, *more: Any, **options: Any) -> Any:
        if path.startswith("/api/sandboxes/") or path.endswith("/request-sandbox"):
            return self.sandboxes._call(method, path, body, *more, **options)
        if path.endswith("/tool-calls"):
            self.unrecorded = body.get("files", {}).get("unrecorded")
        return super()._call(method, path, body, *more, **options)

    def shell(self, box: Sandbox, command: str, **options: Any) -> str:
        return self.tool(
            lambda command: sh(box, command), name="shell", effect="idempotent", **options
        )(command)


def sh(box: Sandbox, command: str) -> str:
    result = box.run(["sh", "-ec", command])
    assert result.ok, result.stderr
    return result.stdout.strip()


@pytest.fixture
def runner(tmp_path: Path) -> Iterator[Runner]:
    with stand_in(Runner(tmp_path)) as runner:
        yield runner


@pytest.fixture
def python(runner: Runner) -> None:
    (runner.image / "python3").symlink_to(os.path.realpath(sys.executable))


@pytest.fixture
def sdk(admin: Admin, agent: Agent, runner: Runner) -> Iterator[SplitClient]:
    with SplitClient(admin.api_url, agent.api_key) as sdk, Client(runner.url, "x") as sdk.sandboxes:
        yield sdk


@pytest.fixture
def attempts(admin: Admin, agent: Agent, sdk: SplitClient, short_pauses: None) -> Attempts:
    return Attempts(admin, agent, sdk)


def fixes(
    sdk: SplitClient, fix: str = "echo fixed > app", *, tool: Any = None, **options: Any
) -> Callable[[Task], object]:
    """Return a handler that fixes a file and pushes it, and hides errors as a framework does."""

    def handle(_: Task) -> object:
        with contextlib.suppress(Exception), sdk.sandbox(**options) as box:
            sh(box, "echo bug > app; : > server.log")
            if "git" in fix:
                sh(box, f"git init -q; git add app; {GIT} commit -qm bug")
            sdk.shell(box, fix, **tool or {})
            return sdk.shell(box, "cat app", approval=True)

    return handle


@pytest.mark.usefixtures("python")
def test_a_workspace_has_the_fix_after_an_approval(sdk: SplitClient, attempts: Attempts) -> None:
    assert attempts.result(fixes(sdk, workspace=True)) == "fixed"
    assert (attempts.files(), sdk.unrecorded) == ({"app": "modified"}, None)


@pytest.mark.usefixtures("python")
def test_an_async_call_changes_several_workspaces(sdk: SplitClient, attempts: Attempts) -> None:
    def setup(box: Sandbox) -> None:
        sh(box, ": >> a; cat a > built")

    async def handle(_: Task) -> object:
        async def edit() -> None:
            (folder / "a").write_text("0")
            await one.write_async("/work/a", "1")
            await two.run_async(["sh", "-c", "echo 2 > a; cat a > built"])

        folder = sdk.workspace()
        async with (
            sdk.sandbox(workspace=True) as one,
            sdk.sandbox(workspace=True, setup=setup, exclude=["built"]) as two,
        ):
            await sdk.tool(edit, effect="idempotent")()
            sdk.request_approval("go on")
            return (folder / "a").read_text() + sh(one, "cat a") + sdk.shell(two, "cat built")

    assert attempts.result(handle) == "012"


def test_a_workspace_names_its_need_for_python(sdk: SplitClient, attempts: Attempts) -> None:
    assert "needs python3" in attempts.run(fixes(sdk, workspace=True))["last_error"]


@pytest.mark.parametrize("fix", ["echo fix > app", "rm app", f"{GIT} commit --amend -m fix"])
def test_a_plain_sandbox_that_lacks_a_change_fails_the_task(
    sdk: SplitClient, attempts: Attempts, fix: str
) -> None:
    error = attempts.error(fixes(sdk, fix))
    assert all(it in error for it in (sdk.unrecorded[0], "workspace=True", "workspace=False"))


@pytest.mark.usefixtures("python")
def test_a_later_workspace_still_lacks_the_change(sdk: SplitClient, attempts: Attempts) -> None:
    def handle(task: Task) -> object:
        with sdk.sandbox(workspace=task.attempt > 1 or None) as box:
            sh(box, "echo bug > app")
            sdk.shell(box, "echo fixed > app", workspace=False)  # Other tools run again.
            sdk.request_approval("go on", workspace=False)
            return sh(box, "cat app")

    assert "start a new task" in attempts.error(handle)


@pytest.mark.usefixtures("python")
def test_a_retry_with_a_workspace_makes_the_change_again(
    admin: Admin, sdk: SplitClient, attempts: Attempts
) -> None:
    attempts.error(fixes(sdk))
    admin._send("POST", f"/api/tasks/{attempts.id}/retry", {})
    assert attempts.result(fixes(sdk, workspace=True)) == "fixed"


def test_parallel_edits_are_guarded_and_other_files_can_be_read(
    sdk: SplitClient, attempts: Attempts
) -> None:
    async def handle(_: Task) -> None:
        async with sdk.sandbox() as box:
            sh(box, ": > a; : > b; : > c")

            @sdk.tool(effect="idempotent")
            async def edit(name: str) -> None:
                await box.write_async(f"/work/{name}", "fixed")

            await asyncio.gather(edit("a"), edit("b"))
            sdk.request_approval("go on")
            box.read("/work/c")
            box.read("/work/b")

    assert "lacks a change to /work/b" in attempts.error(handle)


def test_the_opt_out_runs_no_commands_of_its_own(
    sdk: SplitClient, attempts: Attempts, runner: Runner
) -> None:
    assert attempts.result(fixes(sdk, workspace=False)) == "bug"
    assert (len(runner.asked("exec")), sdk.unrecorded) == (4, None)


def test_a_tool_that_always_runs_is_not_watched(sdk: SplitClient, attempts: Attempts) -> None:
    assert (attempts.result(fixes(sdk, tool={"replay": False})), sdk.unrecorded) == ("fixed", None)


@pytest.mark.parametrize(
    ("command", "warning"),
    [
        ("git status; : > .pytest_cache", None),
        ("echo x > app; echo bug > app", ["/work/app"]),
        ("echo true > script; sh script", ["/work/script"]),
        ("echo request >> server.log", ["/work/server.log"]),
    ],
)
def test_a_change_that_may_not_matter_only_warns(
    sdk: SplitClient, attempts: Attempts, command: str, warning: object
) -> None:
    assert (attempts.result(fixes(sdk, command)), sdk.unrecorded) == ("bug", warning)


@pytest.mark.parametrize("way", ["write", "over a template", "shell"])
def test_a_tool_that_writes_its_own_script_keeps_working(
    sdk: SplitClient, attempts: Attempts, way: str
) -> None:
    def handle(_: Task) -> object:
        @sdk.tool(effect="idempotent")
        def run_script(code: str) -> str:
            if way == "shell":
                return sh(box, f"echo {code} > script; sh script")
            box.write("/work/script", code)
            return sh(box, "sh script")

        with sdk.sandbox() as box:
            if way == "over a template":
                box.write("/work/script", "")
            first = run_script("echo 1") + run_script("echo 2")
            sdk.request_approval("go on")
            return first + run_script("echo 3")

    assert attempts.result(handle) == "123"


def test_a_sandbox_inside_one_call_is_not_watched(
    sdk: SplitClient, attempts: Attempts, runner: Runner
) -> None:
    def run(text: str) -> str:
        with sdk.sandbox() as box:
            return sh(box, f"echo {text} > a; cat a")

    assert (
        attempts.result(
            lambda _: sdk.tool(run, effect="idempotent")("1") + sdk.tool(run, approval=True)("2")
        )
        == "12"
    )
    assert (len(runner.asked("exec")), sdk.unrecorded) == (2, None)


@pytest.mark.parametrize("missing", ["find", "stat", "gzip", "md5sum"])
def test_an_image_that_cannot_be_checked_warns(
    sdk: SplitClient, attempts: Attempts, runner: Runner, missing: str
) -> None:
    (runner.image / missing).unlink()
    assert attempts.result(fixes(sdk)) == "bug"
    assert sdk.unrecorded == ["/work/app" if missing == "md5sum" else "/work"]


@pytest.mark.parametrize("way", ["step", "thread", "opened in a call"])
def test_a_change_that_cannot_be_recorded_warns_the_approver(
    admin: Admin, sdk: SplitClient, attempts: Attempts, way: str
) -> None:
    def handle(_: Task) -> None:
        with contextlib.ExitStack() as stack, ThreadPoolExecutor(1) as threads:
            box = stack.enter_context(sdk.sandbox())
            if way == "step":
                sdk.step("edit", effect="idempotent")(lambda: sh(box, ": > a"))
            elif way == "thread":
                sdk.tool(
                    lambda: threads.submit(sh, box, ": > a").result(),
                    name="edit",
                    effect="idempotent",
                )()
            else:
                sdk.tool(
                    lambda: sh(stack.enter_context(sdk.sandbox()), ": > a"),
                    name="edit",
                    effect="idempotent",
                )()
            sdk.shell(box, "true", approval=True)

    attempts.run(handle)
    [approval] = admin.pending_approvals(attempts.id)
    pending = admin._send("GET", "/api/approvals?status=PENDING&limit=200")["items"]
    assert "not a workspace (/work" in next(it["summary"] for it in pending if it["id"] == approval)
    admin.cancel(attempts.id)


@pytest.mark.parametrize("way", ["step", "tool"])
def test_without_a_later_tool_call_the_request_and_the_log_warn(
    admin: Admin, sdk: SplitClient, attempts: Attempts, way: str
) -> None:
    def handle(_: Task) -> object:
        with sdk.sandbox() as box:
            if way == "step":
                sdk.step("edit", effect="idempotent")(lambda: sh(box, ": > a"))
            else:
                sdk.shell(box, ": > a")
                sh(box, "true")
            return sdk.request_approval("git push", summary="Push.").id

    attempts.run(handle)
    [approval] = admin.pending_approvals(attempts.id)
    pending = admin._send("GET", "/api/approvals?status=PENDING&limit=200")["items"]
    summary = next(it["summary"] for it in pending if it["id"] == approval)
    attempts.approve()
    assert attempts.run(handle)["result"] == approval
    [(_, message)] = admin.logs(attempts.id)
    assert "not a workspace (/work/a)" in message
    assert summary == f"Push. {message}"
