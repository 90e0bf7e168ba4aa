"""Recording and replaying the files of a local workspace."""

from __future__ import annotations

import asyncio
import contextlib
import os
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
from admin import Admin, Agent
from attempts import Attempts, sh
from stand_in import StandIn

from devart import DEFAULT_EXCLUDE, AsyncAgentSDK, Client, Task, TaskThreads
from devart._workspaces import local, turns
from devart.testing import Recording, offline_environment


class Shell:
    """Tools that run commands in the workspace, and a list of those that really ran."""

    def __init__(self, client: Client) -> None:
        self.ran: list[str] = []
        self._client = client
        self.run = client.tool(self.plain, name="run", effect="idempotent")
        self.run_async = client.tool(self.awaited, name="run", effect="idempotent")

        # Not a method, whose replay would compare `ran` and ask about it.
        def push(command: str) -> str:
            return self.plain(command)

        self.push = client.tool(push, approval=True)

    def plain(self, command: str) -> str:
        self.ran.append(command)
        return sh(self._client.workspace(), command).strip()

    async def awaited(self, command: str) -> str:
        await asyncio.sleep(0.01)
        return self.plain(command)


@pytest.fixture
def attempts(
    admin: Admin, agent: Agent, client: Client, short_pauses: None, monkeypatch: pytest.MonkeyPatch
) -> Attempts:
    monkeypatch.setattr(turns, "_GRACE_SECONDS", 0.05)
    return Attempts(admin, agent, client)


@pytest.fixture
def patient(attempts: Attempts, monkeypatch: pytest.MonkeyPatch) -> None:
    """Let a replay wait for the calls that came before it, however slow the machine is."""
    monkeypatch.setattr(turns, "_GRACE_SECONDS", 60)


@pytest.fixture
def shell(client: Client) -> Shell:
    return Shell(client)


def test_an_approved_call_finds_the_changes_of_calls_and_steps(
    client: Client, attempts: Attempts, shell: Shell
) -> None:
    folders = []

    def handle(_: Task) -> object:
        folders.append(folder := client.workspace())
        assert os.listdir(folder) == []
        sh(folder, "printf 0 > a; touch checkout old")
        shell.run("printf 1 >> a; mv old new")
        client.step("edit", effect="idempotent")(lambda: shell.plain("printf 2 >> a"))
        with contextlib.suppress(Exception):
            shell.run("printf 3 >> a; false")
        return shell.push("cat a new")

    assert (attempts.result(handle), len(shell.ran)) == ("0123", 4)
    assert attempts.files() == {"a": "modified", "new": "added", "old": "deleted"}
    assert folders[0] == folders[1]
    assert not folders[0].parent.exists()


def test_a_step_that_failed_runs_again_without_its_first_change(
    client: Client, attempts: Attempts, shell: Shell
) -> None:
    def handle(task: Task) -> object:
        client.workspace()
        try:
            client.step("edit", effect="idempotent")(
                lambda: shell.plain(f"touch {task.attempt}; test -f 2")
            )
        except Exception:
            return client.give_back(task)
        return shell.push("ls")

    attempts.run(handle)
    assert attempts.files() == {"1": "added"}
    assert (attempts.result(handle), attempts.files()) == ("2", {"2": "added"})


def test_a_conflict_fails_the_task_even_if_it_is_caught(
    client: Client, attempts: Attempts, shell: Shell
) -> None:
    def handle(task: Task) -> None:
        sh(client.workspace(), f"echo {task.attempt} > app.py")
        with contextlib.suppress(Exception):
            client.step("edit", effect="idempotent")(lambda: shell.plain("echo x >> app.py"))
        with contextlib.suppress(Exception):
            shell.push("true")
        client.complete(task)

    assert "step edit cannot be replayed: app.py is neither" in attempts.error(handle)
    assert len(shell.ran) == 1


def test_with_other_files_only_steps_and_tools_without_files_are_replayed(
    client: Client, attempts: Attempts, shell: Shell
) -> None:
    def handle(task: Task) -> object:
        sh(client.workspace(), f"echo {task.attempt} > a")
        results = [
            shell.run("cat a; touch made-$(cat a)"),
            client.step("copy", effect="idempotent")(lambda: shell.plain("tee b < a")),
            client.tool(shell.plain, workspace=False, effect="idempotent")("tee c < a"),
        ]
        client.request_approval("go on", workspace=False)
        return results

    assert attempts.result(handle) == ["2", "1", "1"]
    assert attempts.files().keys() == {"made-2", "b", "c"}


def test_an_approval_is_void_for_other_files(
    admin: Admin, client: Client, attempts: Attempts, shell: Shell, eventually: Callable[..., None]
) -> None:
    def handle(task: Task) -> object:
        sh(client.workspace(), f"echo {min(task.attempt, 2)} > a")
        return shell.push("cat a")

    attempts.run(handle)
    attempts.approve()
    with ThreadPoolExecutor(1) as threads:
        second = threads.submit(attempts.run, handle)  # A repeated request waits in place.
        eventually(lambda: admin.pending_approvals(attempts.id))
        ran = list(shell.ran)
        attempts.approve()
    assert (ran, second.result()["result"]) == ([], "2")


def test_a_once_call_with_other_files_asks_a_user(
    client: Client, attempts: Attempts, shell: Shell
) -> None:
    def handle(task: Task) -> None:
        sh(client.workspace(), f"echo {task.attempt} > a")
        client.tool(shell.plain, effect="once")("cat a")
        client.request_approval("go on")

    assert (attempts.twice(handle)["status"], len(shell.ran)) == ("AWAITING_APPROVAL", 1)


@pytest.mark.usefixtures("patient")
def test_calls_in_threads_take_turns(client: Client, attempts: Attempts, shell: Shell) -> None:
    def handle(_: Task) -> object:
        client.workspace()
        commands = [f"mkdir turn; sleep 0.02; echo {it} >> a; rmdir turn" for it in range(4)]
        with TaskThreads(4) as threads:
            list(threads.map(shell.run, commands))
        return shell.push("sort a | xargs")

    assert (attempts.result(handle), len(shell.ran)) == ("0 1 2 3", 5)


@pytest.mark.usefixtures("patient")
@pytest.mark.parametrize("kinds", ["ttt", "sss", "tst", "sts"])
def test_parallel_tools_and_steps_are_replayed_in_their_recorded_order(
    client: Client, attempts: Attempts, shell: Shell, kinds: str
) -> None:
    async def append(number: int) -> None:
        if kinds[number] == "t":
            await shell.run_async(f"printf {number} >> a")
            return
        async with client.step(f"append {number}", effect="idempotent") as step:
            if not step.done:
                await shell.awaited(f"printf {number} >> a")

    async def handle(task: Task) -> object:
        client.workspace()
        await asyncio.gather(*map(append, (0, 1, 2) if task.attempt == 1 else (2, 1, 0)))
        return shell.push("cat a")

    assert (attempts.result(handle), len(shell.ran)) == ("012", 4)


def test_a_read_that_an_edit_overtakes_on_replay_runs_again(
    client: Client, attempts: Attempts, shell: Shell
) -> None:
    commands = ["ls", "printf 1 >> a"]

    async def handle(_: Task) -> object:
        client.workspace()
        results = await asyncio.gather(*map(shell.run_async, commands))
        commands.reverse()
        return [*results, shell.push("cat a")]

    assert attempts.result(handle) == ["", "a", "1"]


def test_steps_that_return_coroutines_take_turns(
    client: Client, attempts: Attempts, shell: Shell
) -> None:
    def append(text: str) -> Any:
        return client.step(text, effect="idempotent")(lambda: shell.awaited(f"printf {text} >> a"))

    async def handle(_: Task) -> object:
        client.workspace()
        await asyncio.gather(*map(append, "abcdef"))
        return shell.push("cat a")

    assert (attempts.result(handle), len(shell.ran)) == ("abcdef", 7)


def test_a_replay_does_not_wait_for_a_call_that_never_comes(
    client: Client, attempts: Attempts, shell: Shell
) -> None:
    async def handle(task: Task) -> object:
        client.workspace()
        await asyncio.gather(
            *(shell.run_async(f"printf {it} >> a") for it in range(task.attempt, 4))
        )
        client.request_approval("go on", workspace=False)
        return shell.run("cat a")

    assert attempts.result(handle) == "23"


@pytest.mark.parametrize("kind", ["tool", "tool without files", "step"])
def test_a_nested_change_belongs_to_the_outer_work_too(
    client: Client, attempts: Attempts, shell: Shell, kind: str
) -> None:
    def handle(task: Task) -> object:
        def outer() -> None:
            shell.plain("printf 1 >> a")
            shell.run("printf 2 >> a")
            if task.attempt == 1:
                client.give_back(task)
            shell.plain("printf 3 >> a")

        client.workspace()
        if kind == "step":
            client.step("outer", effect="idempotent")(outer)
        else:
            client.tool(outer, workspace=kind == "tool", effect="idempotent")()
        return shell.push("cat a")

    attempts.run(handle)
    assert (attempts.result(handle), shell.ran.count("printf 2 >> a")) == ("123", 1)


def test_a_call_gives_up_its_turn_for_a_wait(
    client: Client, attempts: Attempts, shell: Shell
) -> None:
    @client.tool(workspace=False, effect="idempotent")
    async def waits() -> None:
        await asyncio.to_thread(client.request_approval, "go on")

    @client.tool(workspace=False, effect="idempotent")
    async def approves() -> None:
        attempts.approve()

    async def handle(_: Task) -> object:
        client.workspace()
        pending = client.tool(shell.awaited, approval=True, wait=300)
        await asyncio.gather(pending("printf 1 >> a"), waits(), approves())
        return shell.run("cat a")

    assert (attempts.result(handle), len(shell.ran)) == ("1", 2)


@pytest.mark.usefixtures("patient")
def test_a_call_gives_up_its_turn_for_an_approval_and_is_replayed_in_parts(
    client: Client, attempts: Attempts, shell: Shell
) -> None:
    @client.tool(effect="idempotent")
    async def outer() -> None:
        shell.plain("printf 1 >> a")
        await client.tool(shell.awaited, approval=True, wait=300, workspace=False)("true")
        shell.plain("printf 3 >> a")

    @client.tool(effect="idempotent")
    async def meanwhile() -> None:
        attempts.approve()
        await shell.awaited("printf 2 >> a")

    async def handle(_: Task) -> object:
        client.workspace()
        await asyncio.gather(outer(), meanwhile())
        return shell.push("cat a")

    assert (attempts.result(handle), len(shell.ran)) == ("123", 5)


def test_cancelled_calls_keep_their_changes_and_free_their_turns(
    client: Client, attempts: Attempts, shell: Shell
) -> None:
    async def handle(task: Task) -> object:
        @client.tool(effect="idempotent")
        async def hang() -> None:
            shell.plain("printf 1 >> a")
            for call in calls:
                call.cancel()
            await asyncio.sleep(60)

        client.workspace()
        calls = [asyncio.create_task(hang())]
        if task.attempt == 1:
            calls.append(asyncio.create_task(shell.run_async("printf 2 >> a")))
        await asyncio.gather(*calls, return_exceptions=True)
        return shell.push("cat a")

    assert (attempts.result(handle), len(shell.ran)) == ("1", 2)


def test_plain_calls_that_fill_the_loops_threads_do_not_block_an_async_one(
    client: Client, attempts: Attempts, shell: Shell
) -> None:
    async def handle(_: Task) -> object:
        asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(1))
        client.workspace()
        return await asyncio.gather(
            shell.run_async("echo 1"), asyncio.to_thread(shell.run, "echo 2")
        )

    assert attempts.run(handle)["result"] == ["1", "2"]


def test_a_plain_call_that_would_block_the_loop_forever_fails(
    client: Client, attempts: Attempts, shell: Shell
) -> None:
    async def handle(_: Task) -> None:
        started = asyncio.Event()

        async def hang() -> None:
            started.set()
            await asyncio.sleep(60)

        client.workspace()
        call = asyncio.create_task(client.tool(hang, effect="idempotent")())
        await started.wait()
        with contextlib.suppress(Exception):
            shell.run("true")
        call.cancel()
        await asyncio.wait([call])

    assert "async def" in attempts.run(handle)["last_error"]


def _installs(client: Client, shell: Shell, setup: str | None) -> Callable[[Task], object]:
    def handle(_: Task) -> object:
        client.workspace(setup=(lambda it: sh(it, setup)) if setup else None)
        for name in "xy":
            shell.run(f"echo {name} >> packages; mkdir -p node_modules/{name}")
        return shell.push("cat node_modules/log | xargs")

    return handle


def test_setup_runs_again_once_before_the_next_live_call(
    client: Client, attempts: Attempts, shell: Shell
) -> None:
    setup = "touch packages; mkdir -p node_modules; echo setup $(cat packages) >> node_modules/log"
    assert attempts.result(_installs(client, shell, setup)) == "setup setup x y"


def test_a_setup_that_undoes_a_change_fails_the_task(
    client: Client, attempts: Attempts, shell: Shell
) -> None:
    assert "and changed packages" in attempts.error(_installs(client, shell, ": > packages"))
    assert len(shell.ran) == 2


def test_a_setup_that_cannot_run_again_fails_before_a_once_call_begins(
    admin: Admin, client: Client, attempts: Attempts, shell: Shell
) -> None:
    assert "setup ran again" in attempts.error(_installs(client, shell, "mkdir checkout"))
    calls = admin._send("GET", f"/api/tool-calls?task_id={attempts.id}")["items"]
    assert [it["outcome"] for it in calls if it["tool"] == "push"] == ["waiting"]


def test_a_step_from_before_the_workspace_is_not_replayed_in_it(
    client: Client, attempts: Attempts
) -> None:
    def handle(task: Task) -> None:
        client.step("plan", effect="pure")(list)
        if task.attempt > 1:
            client.workspace()
        client.step("edit", effect="idempotent")(list)
        client.request_approval("go on")

    assert "step edit cannot be replayed: it ran before" in attempts.error(handle)


def test_without_a_setup_the_log_names_the_folder(
    admin: Admin, client: Client, attempts: Attempts, shell: Shell
) -> None:
    attempts.result(_installs(client, shell, None))
    [(level, message)] = admin.logs(attempts.id)
    assert (level, "node_modules" in message) == ("warning", True)


def test_an_async_agent_chooses_what_is_excluded(
    admin: Admin, agent: Agent, attempts: Attempts, shell: Shell
) -> None:
    async def handle(_: Task) -> object:
        async with AsyncAgentSDK(admin.api_url, agent.api_key) as sdk:
            await sdk.workspace(exclude={*DEFAULT_EXCLUDE, "*.log"} - {"target"})
            await sdk.tool(shell.awaited, effect="idempotent")(
                "mkdir target .venv; touch a.log target/CACHEDIR.TAG"
            )
            await sdk.request_approval("go on")
            return await sdk.tool(shell.awaited, effect="idempotent")("ls -A")

    assert attempts.result(handle) == "target"


def test_a_locked_folder_requeues_the_task_without_a_retry(
    client: Client, attempts: Attempts, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(local, "_LOCK_SECONDS", 0)
    [task] = client.claim()
    folder = client.workspace(task=task)
    client.give_back(task)

    def handle(_: Task) -> None:
        with contextlib.suppress(Exception):
            client.workspace()

    with contextlib.closing(local.LocalFolder(str(folder), ())):
        (folder / "a").touch()
        row = attempts.run(handle)
        assert (row["status"], row["retry_count"], os.listdir(folder)) == ("TODO", 0, ["a"])
    assert attempts.run(handle)["status"] == "DONE"


def test_a_call_whose_change_is_not_stored_has_no_outcome(
    admin: Admin, client: Client, attempts: Attempts, shell: Shell, monkeypatch: pytest.MonkeyPatch
) -> None:
    call = local.LocalFolder.call
    monkeypatch.setattr(
        local.LocalFolder, "call", lambda it, name, *room: call(it, name, *[10] * len(room))
    )

    def handle(_: Task) -> None:
        client.workspace()
        with contextlib.suppress(Exception):
            shell.run("mkdir dist; echo x > dist/x")

    assert "largest are in dist" in attempts.run(handle)["last_error"]
    assert admin.steps_done(attempts.id) == set()


@pytest.mark.parametrize("place", ["a tool or step is running", "in a workspace's setup"])
def test_what_a_replay_would_skip_is_refused(
    client: Client, attempts: Attempts, shell: Shell, place: str
) -> None:
    def handle(_: Task) -> None:
        with contextlib.suppress(Exception):
            if "setup" in place:
                client.workspace(setup=lambda _: client.step("clone", effect="idempotent")(list))
            shell.run("true")

    assert place in attempts.run(handle)["last_error"]


@pytest.mark.parametrize("kind", ["tool", "step"])
def test_a_change_cannot_be_replayed_before_its_workspace_is_open(
    client: Client, attempts: Attempts, shell: Shell, kind: str
) -> None:
    def handle(task: Task) -> None:
        if task.attempt == 1:
            client.workspace()
        if kind == "tool":
            shell.run("touch a")
        client.step("edit", effect="idempotent")(lambda: shell.plain("touch b"))
        client.workspace()
        client.request_approval("go on")

    assert {"tool": "Open that before", "step": "Open it earlier"}[kind] in attempts.error(handle)


def test_invalid_options_are_named(api: StandIn) -> None:
    with Client(api.url, "dva_x") as client:
        with pytest.raises(TypeError, match="plain function"):
            client.workspace(setup="npm ci")
        with pytest.raises(ValueError, match="without a slash"):
            client.workspace(exclude=["dist/"])
        with pytest.raises(ValueError, match="need workspace=True"):
            client.sandbox(setup=print)


def test_a_recorded_test_refuses_a_workspace(
    admin: Admin,
    client: Client,
    attempts: Attempts,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    attempts.run(lambda _: str(client.workspace()))
    (tmp_path / "record.json").write_bytes(admin.record(attempts.id))
    for name, value in offline_environment().items():
        monkeypatch.setenv(name, value)
    with (
        Client(os.environ["DEVART_API_URL"], os.environ["DEVART_API_KEY"]) as offline,
        pytest.raises(AssertionError, match="uses a workspace"),
    ):
        Recording(tmp_path / "record.json").run(lambda _: offline.workspace())


@pytest.mark.parametrize("kind", ["request", "step"])
@pytest.mark.parametrize("versions", ["11", "122"])
def test_an_action_or_a_step_is_approved_again_only_for_other_files(
    admin: Admin, agent: Agent, client: Client, shell: Shell, kind: str, versions: str
) -> None:
    def handle(task: Task) -> object:
        sh(client.workspace(), f"echo {versions[task.attempt - 1]} > a")
        if kind == "step":
            return client.step("push", effect="once")(lambda: shell.plain("cat a"))
        client.use_approval(client.request_approval("push"), "push")
        return shell.plain("cat a")

    attempts = Attempts(admin, agent, client, untrusted=True)
    for _ in versions[1:]:
        assert (attempts.run(handle)["status"], shell.ran) == ("AWAITING_APPROVAL", [])
        attempts.approve()
    assert attempts.run(handle)["result"] == versions[-1]


def test_a_revised_change_is_approved(client: Client, attempts: Attempts, shell: Shell) -> None:
    def handle(_: Task) -> object:
        client.workspace()
        while (approval := client.request_approval("push")).decision == "revise":
            shell.run("printf 1 >> a")
        client.use_approval(approval, "push")
        return shell.plain("cat a")

    attempts.run(handle)
    attempts.approve("revise")
    assert attempts.result(handle) == "1"


def test_an_approval_cannot_be_used_after_an_edit(client: Client, attempts: Attempts) -> None:
    def handle(_: Task) -> None:
        folder = client.workspace()
        approval = client.request_approval("push")
        sh(folder, "touch a")
        client.use_approval(approval, "push")

    assert "with other files" in attempts.error(handle)


@pytest.mark.parametrize(("versions", "status"), [("111", "DONE"), ("112", "FAILED")])
def test_a_used_approval_counts_only_for_its_files(
    client: Client, attempts: Attempts, versions: str, status: str
) -> None:
    def handle(task: Task) -> None:
        sh(client.workspace(), f"echo {versions[task.attempt - 1]} > a")
        if not (approval := client.request_approval("push")).used:
            client.use_approval(approval, "push", completes=True)
            client.give_back(task)

    attempts.twice(handle)
    assert attempts.run(handle)["status"] == status


@pytest.mark.parametrize("kind", ["tool", "step"])
def test_only_confirmed_work_warns_of_its_lost_changes(
    admin: Admin, client: Client, attempts: Attempts, shell: Shell, kind: str
) -> None:
    def once(name: str, work: Callable[[], object]) -> object:
        if kind == "step":
            return client.step(name, effect="once")(work)
        return client.tool(work, name=name, effect="once")()

    def handle(task: Task) -> object:
        client.workspace()
        once("finished", lambda: None)
        once("killed", lambda: [shell.plain("touch a"), shell.run("ls"), client.give_back(task)])
        return [shell.run("ls"), shell.plain("ls")]

    attempts.run(handle)
    attempts.run(handle)
    attempts.confirm()
    reported, found = attempts.run(handle)["result"]
    [(level, message)] = admin.logs(attempts.id)
    assert (reported, level) == (found, "warning")
    assert f"may lack changes of {kind} killed" in message


def test_a_confirmed_call_keeps_the_changes_that_a_later_step_saw(
    client: Client, attempts: Attempts, shell: Shell
) -> None:
    @client.tool(effect="once")
    async def edit() -> None:
        shell.plain("touch a")
        raise asyncio.CancelledError

    async def handle(task: Task) -> object:
        client.workspace()
        with contextlib.suppress(asyncio.CancelledError):
            await edit()
        seen = client.step("list", effect="pure")(lambda: shell.plain("ls"))
        return client.give_back(task) if task.attempt == 1 else [seen, shell.plain("ls")]

    attempts.run(handle)
    attempts.run(handle)
    attempts.confirm()
    assert attempts.run(handle)["result"] == ["a", "a"]


def test_the_log_names_a_credential_that_is_not_restored(
    admin: Admin, client: Client, attempts: Attempts, shell: Shell
) -> None:
    def handle(_: Task) -> object:
        client.workspace()
        shell.run("git init -qb main; git remote add origin https://ada:secret@example.org")
        return shell.push("git remote get-url origin")

    assert attempts.result(handle) == "https://credential-not-recorded@example.org"
    assert ".git/config was restored without a credential" in admin.logs(attempts.id)[0][1]
