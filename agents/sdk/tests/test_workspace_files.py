"""Saving and restoring a workspace's files, and workspaces in the test harness."""

from __future__ import annotations

import gzip
import os
import shutil
import tarfile
import tracemalloc
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from attempts import GIT, sh

from devart import DEFAULT_EXCLUDE, StepRefused, Task, TaskFailed
from devart._workspaces.disk import scanner, tree
from devart._workspaces.disk.archive import pack
from devart._workspaces.disk.states import Refused
from devart._workspaces.local import LocalFolder, new_path
from devart.testing import Rehearsal

_COMMIT = f"git add -Af; {GIT} commit -qm change"
_LIST = "find . -printf '%p %y %m %l\\n' -type f -exec cksum {} + | sort | cat -v"


class Folder:
    def __init__(self, scratch: Path, command: str) -> None:
        self.path, self.archive = scratch / "work", scratch / tree.ARCHIVE
        self.path.mkdir(parents=True)
        sh(self.path, command)
        self.tree = tree.Tree(str(self.path), str(scratch), DEFAULT_EXCLUDE)
        self.digest = self.tree.scan()["digest"]

    def save(self, command: str, room: int = 1 << 30) -> dict[str, Any]:
        sh(self.path, command)
        return self.tree.save(room)

    def apply(self, other: Folder) -> Any:
        shutil.copy(other.archive, self.archive)
        return self.tree.apply(False)


New = Callable[[str], Folder]


@pytest.fixture
def new(tmp_path_factory: pytest.TempPathFactory) -> New:
    return lambda command: Folder(tmp_path_factory.mktemp("folder"), command)


@pytest.mark.parametrize(
    "change",
    [
        r"printf 'x\r\n' > a; cp a b; : > target; mkdir new",
        "chmod 755 a; chmod 600 d/e/f; chmod 700 d",
        "mv d moved; rm a link",
        "rm -r d a; echo x > d; mkdir a; echo y > a/b",
        "rm link; mkdir link; echo x > link/x; rm -r d; ln -s nowhere d",
        "ln -sfn a link; ln a hard",
        r"""n=$(printf 'caf\351\n.'); echo x > "$n"; ln -s "$n" odd; touch $(printf %0200d 1)""",
        "mkdir locked; echo x > locked/x; chmod 444 locked/x; chmod 555 locked",
    ],
)
def test_a_restored_folder_equals_the_saved_one(new: New, change: str) -> None:
    base = "echo a > a; mkdir -p d/e; echo f > d/e/f; ln -s d link"
    first, second = new(base), new(base)
    digest = first.save(change)["digest"]
    for _ in range(2):  # The second time, the files are as the change left them.
        assert second.apply(first)["digest"] == digest != first.digest
        assert sh(second.path, _LIST) == sh(first.path, _LIST)


def test_only_changes_are_stored_and_each_content_once(new: New) -> None:
    folder = new("echo a > a; echo b > b; echo c > c")
    assert "files" not in folder.save("touch a; mkfifo pipe; mkdir __pycache__")
    files = folder.save("echo x > a; cp a d; rm b")["files"]
    assert {it["path"]: it["status"] for it in files} == {
        "a": "modified",
        "b": "deleted",
        "d": "added",
    }
    with tarfile.open(folder.archive) as tar:
        assert [it.split("/")[0] for it in tar.getnames()] == ["manifest.json", "blobs"]


def test_an_edit_within_one_clock_tick_is_found(new: New, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(scanner, "_stamp", lambda _: (1 << 63,))
    assert new("echo a > a").save("echo b > a; touch c")["changed"].keys() == {"a", "c"}


def test_a_file_that_changes_during_a_save_is_read_again(
    new: New, monkeypatch: pytest.MonkeyPatch
) -> None:
    first, second, edits = new(":"), new(":"), ["echo 3 > a", "echo 2 > a"]

    def edit_and_pack(*arguments: Any) -> None:
        sh(first.path, edits.pop() if edits else ":")
        pack(*arguments)

    monkeypatch.setattr(tree, "pack", edit_and_pack)
    assert first.save("echo one > a; touch b")["digest"] == second.apply(first)["digest"]
    assert sh(second.path, "cat a b") == "3\n"


@pytest.mark.parametrize(("other", "name"), [("echo other > b", "b"), ("touch d/more", "d/more")])
def test_a_conflict_names_the_file_and_changes_nothing(new: New, other: str, name: str) -> None:
    first, second = new("touch a b; mkdir d"), new(f"touch a b; mkdir d; {other}")
    first.save("echo x | tee a b; rmdir d")
    with pytest.raises(Refused, match=f"^{name} is neither"):
        second.apply(first)
    assert second.tree.scan()["digest"] == second.digest


def test_a_workers_umask_is_no_difference(new: New) -> None:
    first, second = new("umask 022; mkdir d; touch a"), new("umask 077; mkdir d; touch a")
    assert first.save("echo x > a")["digest"] == second.apply(first)["digest"]


@pytest.mark.parametrize("after", [":", "git gc -q --prune=now", "git checkout -qb topic/x"])
def test_commits_are_restored_into_a_different_clone(new: New, after: str) -> None:
    origin = new(f"git init -qb main; echo ignored > .gitignore; {_COMMIT}").path
    first = new(f"git clone -q {origin} .; git clone -q {origin} nested")
    second = new(f"git clone -q file://{origin} .; git gc -q; git clone -q {origin} nested")
    assert first.digest == second.digest
    saved = first.save(
        f"touch a ignored nested/b; git add a; {GIT} commit -qm a; {after}; touch .git/index.lock"
    )
    assert [it["path"] for it in saved["files"]] == ["a", "ignored", "nested/b"]
    assert second.apply(first)["digest"] == saved["digest"]
    assert not (second.path / ".git/index.lock").exists()
    state = "git fsck; git log; git status --short --branch"
    assert sh(second.path, state) == sh(first.path, state)
    assert first.save("rm -rf nested")["digest"] == second.apply(first)["digest"]


def test_the_digest_has_only_the_commit_of_git(new: New) -> None:
    folder = new(f"git init -qb main; touch a; {_COMMIT}")
    assert folder.save("touch a; git status; git gc -q")["digest"] == folder.digest
    assert list(folder.save(f"{GIT} commit -qm x --allow-empty")["changed"]) == [".git/HEAD"]


@pytest.mark.parametrize("has_git", [True, False])
def test_a_tracked_file_is_never_excluded(
    new: New, monkeypatch: pytest.MonkeyPatch, has_git: bool
) -> None:
    folder = new(
        f"git init -qb main; mkdir -p src/target/a; touch src/pom.xml src/target/a/kept; {_COMMIT}"
    )
    sh(folder.path, "cd src/target; echo x | tee a/kept a/built added; git add added")
    if not has_git:
        monkeypatch.setenv("PATH", str(folder.path))
    paths = [it["path"] for it in folder.tree.save(1 << 20)["files"]]
    assert paths == ["src/target/a/kept", "src/target/added"]


def test_a_change_of_dependencies_is_noted_but_not_stored(new: New) -> None:
    base = "mkdir -p .venv/lib/python3/site-packages node_modules"
    first, second = new(base), new(base)
    assert first.save("mkdir .venv/lib/python3/site-packages/x")["digest"] == first.digest
    assert second.apply(first)["excluded"] == [".venv"]
    assert sh(second.path, "find . -name x") == ""


def test_a_restore_writes_nothing_outside_the_folder(new: New) -> None:
    outside, first = new("touch a"), new("mkdir d .git; touch a")
    first.save("touch d/x")
    with pytest.raises(Refused, match="is not a folder"):
        new(f"ln -s {outside.path} d").apply(first)
    first.save("echo x | tee a .git/index")
    new(f"ln {outside.path}/a a; mkdir .git; ln -s {outside.path}/a .git/index").apply(first)
    for path in ("../x", f"{outside.path}/x"):
        pack(str(first.archive), "", {path: (None, {"type": "dir", "mode": 0o755})}, {}, 1 << 20)
        with pytest.raises(Refused, match="outside the workspace"):
            new(":").apply(first)
    assert outside.tree.scan()["digest"] == outside.digest


def test_the_size_limit_names_the_largest_folders(new: New) -> None:
    with pytest.raises(Refused, match=r"largest are in dist \(1.0 MiB\), a .*exclude="):
        new(":").save("mkdir dist; head -c 1M /dev/urandom > dist/x; echo a > a", room=100_000)


def test_memory_does_not_grow_with_a_files_size(new: New) -> None:
    first, second = new(":"), new(":")
    tracemalloc.start()
    try:
        assert first.save("truncate -s 32M big")["digest"] == second.apply(first)["digest"]
        assert tracemalloc.get_traced_memory()[1] < 4 << 20
    finally:
        tracemalloc.stop()


def test_only_a_workspaces_own_folder_is_emptied(tmp_path: Path) -> None:
    sh(tmp_path, "mkdir -p mine/work; touch mine/work/a")
    with pytest.raises(StepRefused, match="recorded path"):
        LocalFolder(f"{tmp_path}/mine/work", ())
    parent = tmp_path / Path(new_path()).parent.name
    parent.symlink_to("mine")
    with pytest.raises(TaskFailed, match="is a link"):
        LocalFolder(f"{parent}/work", ())
    sh(tmp_path, f"test -f mine/work/a; rm {parent}; mv mine {parent}")
    folder = LocalFolder(f"{parent}/work", ())
    assert os.listdir(parent / "work") == []
    folder.close()


def test_the_harness_restores_a_workspace_after_crashes_and_approvals() -> None:
    harness = Rehearsal(crash_after=("first", "edit"))
    sdk = harness.sdk

    def handle(_: Task) -> object:
        folder = sdk.workspace()
        sdk.step("first", effect="idempotent")(lambda: sh(folder, "echo 1 >> a"))
        sdk.tool(lambda: sh(folder, "echo 2 >> a"), name="edit", effect="idempotent")()
        return sdk.tool(lambda: sh(folder, "cat a"), name="push", approval=True)()

    assert (harness.run(handle), harness.attempts, len(harness.tool_calls)) == ("1\n2\n", 4, 2)


def test_the_harness_reports_files_that_always_differ(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("devart._workspaces.turns._GRACE_SECONDS", 0)
    harness = Rehearsal()

    def handle(task: Task) -> None:
        sh(harness.sdk.workspace(), f"echo {task.attempt} > a")
        harness.sdk.tool(len, approval=True)("")

    with pytest.raises(RuntimeError, match="other files in every attempt"):
        harness.run(handle)


def test_the_harness_refuses_a_sandboxs_workspace() -> None:
    harness = Rehearsal()
    with pytest.raises(StepRefused, match="Rehearsal runs no commands"):
        harness.run(lambda _: harness.sdk.sandbox(workspace=True).__enter__())


def test_an_index_is_not_restored_onto_another_commit(new: New) -> None:
    origin = new(f"git init -qb main; touch a; {_COMMIT}").path
    first = new(f"git clone -q {origin} .")
    sh(origin, f"touch b; {_COMMIT}")
    second = new(f"git clone -q {origin} .")
    first.save("git fetch -q")
    second.apply(first)
    first.save("echo x > a; git add a")
    with pytest.raises(Refused, match="HEAD is at another commit"):
        second.apply(first)


def test_a_checkout_is_restored_although_its_branch_has_moved(new: New) -> None:
    origin = new(f"git init -qb main; touch a; {_COMMIT}; git tag base").path
    clone = f"git clone -q {origin} .; git checkout -qb fix base"
    first = new(clone)
    sh(origin, f"touch b; {_COMMIT}")
    second = new(clone)
    assert first.save("git checkout -q main")["digest"] == second.apply(first)["digest"]
    assert sh(second.path, "git status --short") == ""


def test_a_path_from_another_workers_tmpdir_is_created_or_named(tmp_path: Path) -> None:
    name = "/".join(Path(new_path()).parts[-2:])
    LocalFolder(f"{tmp_path}/missing/{name}", ()).close()
    (tmp_path / "file").touch()
    with pytest.raises(TaskFailed, match="same writable TMPDIR"):
        LocalFolder(f"{tmp_path}/file/{name}", ())


def test_only_the_target_of_a_build_is_excluded(new: New) -> None:
    folder = new("mkdir -p target src/target b/target; touch pom.xml b/target/CACHEDIR.TAG")
    assert list(folder.save("touch target/a src/target/a b/target/a")["changed"]) == [
        "src/target/a"
    ]


def test_restored_files_keep_the_order_of_their_times(new: New) -> None:
    first, second = new(":"), new(":")
    first.save("touch -d 2020-01-01 b; touch -d 2021-01-01 c; touch a")
    second.apply(first)
    assert sh(second.path, "ls -tr").split() == ["b", "c", "a"]


def test_a_list_of_reftables_is_restored_with_all_its_tables(new: New) -> None:
    add = "mkdir -p .git/reftable; cd .git/*; echo {0} | tee -a {0} tables.list".format
    first, second = new(add("a")), new(add("b"))
    first.save(add("c"))
    second.apply(first)
    assert sh(second.path, "cd .git/*; xargs cat < tables.list") == "a\nc\n"


def test_reftables_are_not_restored_onto_another_commit(new: New) -> None:
    first, second = (new(f"mkdir -p .git/reftable; echo {it} > .git/HEAD") for it in "ab")
    first.save("touch .git/reftable/tables.list")
    with pytest.raises(Refused, match="HEAD is at another commit"):
        second.apply(first)


@pytest.mark.parametrize(
    "setting",
    [
        "remote.origin.url https://ada:{}@example.org/a",
        "remote.origin.url https://ghp_0123456789abcdef{}@example.org/a",
        "http.https://example.org/.extraHeader 'Authorization: {}'",
    ],
)
def test_a_credential_is_not_stored_and_the_attempts_own_is_kept(new: New, setting: str) -> None:
    clone = f"git init -qb main; git config {setting}".format
    first, second = new(clone("secret1")), new(clone("secret2"))
    first.save("git remote add fork https://ada@example.org/b")
    assert b"secret" not in gzip.decompress(first.archive.read_bytes())
    assert second.apply(first)["redacted"] == []
    assert sh(second.path, "cat .git/config") == sh(
        first.path, "sed s/secret1/secret2/ .git/config"
    )
    other_host = new(clone("secret3").replace(".org", ".com"))
    assert other_host.apply(first)["redacted"] == [".git/config"]
    assert "secret" not in sh(other_host.path, "cat .git/config")
