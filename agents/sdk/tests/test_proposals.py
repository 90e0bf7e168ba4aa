"""Checkouts and proposals, with real git and a mock API."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import uuid
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from flaky_server import Answer
from stand_in import Request, StandIn, json_answer, stand_in

from devart import AgentSDK, StepRefused, Task, TaskFailed, TaskWaits

CASES = json.loads((Path(__file__).parents[3] / "tests/runner/issues/cases.json").read_text())
RULES = Path(__file__).parents[3] / "services/repository_file/src/generated.json"


def sh(folder: Path, script: str) -> str:
    environment = {"PATH": os.environ["PATH"], "EMAIL": "ada@example.com"}
    environment |= {"GIT_AUTHOR_NAME": "Ada", "GIT_COMMITTER_NAME": "Ada"}
    command = ["sh", "-ec", script]
    return subprocess.check_output(command, cwd=folder, env=environment, text=True).strip()


class Repository(StandIn):
    """Serves a repository as static files, and offers the last patch to the next turn."""

    client: AgentSDK

    def __init__(self, origin: Path) -> None:
        super().__init__()
        self.origin = origin
        self.files: dict[str, bytes] = {}
        self.source: dict[str, Any] = {"branch": "devart/issue-1", "prompt": "Fix it."}
        self.source |= {"is_turn": True, "can_propose": True, "max_files": 9, "max_bytes": 999}
        self.source["generated_files"] = json.loads(RULES.read_text())

    def push(self, script: str) -> None:
        commit = "git add -A; git commit -qm change; git update-server-info; git rev-parse HEAD"
        self.source["commit"] = sh(self.origin, f"{script}; {commit}")

    def turn(self) -> tuple[Task, Path]:
        self.offer()
        return self.client.claim()[0], self.origin.parent / str(uuid.uuid4())

    def edited(self, script: str) -> tuple[Task, Path]:
        task, folder = self.turn()
        self.client.checkout(task, folder)
        sh(folder, script)
        return task, folder

    def after_setup(self, setup: str, script: str) -> list[str]:
        task, _ = self.turn()
        folder = self.client.workspace(
            setup=lambda it: (self.client.checkout(task, it), sh(it, setup)), task=task
        )
        sh(folder, script)
        return list(self.proposed(task, folder))

    def proposed(self, task: Task, folder: Path) -> dict[str, str | None]:
        self.script("proposal", json_answer(id="1", state="inspecting", error=None))
        with pytest.raises(TaskWaits):
            self.client.propose(task, folder, body="Fixed.")
        return {it["path"]: it["mode"] for it in self.asked("proposal")[-1]["files"]}

    def answer(self, request: Request) -> Answer:
        path, _, name = request.path.partition("?name=")
        patch = self.files.get("proposal.patch", b"")
        if "/git/" in path:
            file = self.origin / ".git" / path.split("/git/")[1].split("?")[0]
            return Answer(200, file.read_bytes()) if file.exists() else Answer(404)
        if request.action == "checkout":
            return json_answer(**self.source, patch={"task_id": "1"} if patch else None)
        if request.action == "files":
            if name:
                self.files[name] = request.body
            row = {"id": "patch", "task_id": "1", "kind": "output", "name": "proposal.patch"}
            row["content_type"] = "text/plain"
            return json_answer(**row, size=0, items=[{**row, "size": len(patch)}], next_cursor=None)
        if request.action in ("open", "changes"):
            return json_answer(
                path=request.body.get("path"), steps={}, unrecorded_steps=[], room_bytes=9999
            )
        if request.action == "patch":
            return Answer(200, patch, {"Content-Type": "application/octet-stream"})
        return super().answer(request)


@pytest.fixture
def repo(tmp_path: Path) -> Iterator[Repository]:
    sh(tmp_path, "git init -q origin")
    with stand_in(Repository(tmp_path / "origin")) as repo, AgentSDK(repo.url, "dva_key") as client:
        repo.client = client
        repo.push("echo a >a; echo b >b; echo '*.log' >.gitignore")
        yield repo


def test_a_proposal_has_the_tree_that_git_computes(repo: Repository) -> None:
    task, folder = repo.edited(
        r"git rm -q b; git commit -qm own; chmod +x a; ln -s a ü; printf '\0\r\n' >c; touch x.log"
    )
    assert repo.client.checkout(task, folder).prompt == "Fix it."
    assert repo.proposed(task, folder) == {"a": "100755", "b": None, "c": "100644", "ü": "120000"}
    assert repo.asked("proposal")[0]["tree"] == sh(folder, "git add -A; git write-tree")
    assert b" blob 3\n\0\r\n\n" in repo.files["proposal.blobs"]
    assert "dva_key" not in (folder / ".git/config").read_text()


def test_a_new_title_is_proposed_without_a_change(repo: Repository) -> None:
    task, folder = repo.edited("true")
    repo.client.propose(task, folder, pull_request_title="No pull request")
    repo.source["pull_request_title"] = "Old"
    repo.client.propose(task, folder, pull_request_title="Old")
    repo.script("proposal", json_answer(id="1", state="inspecting", error=None))
    with pytest.raises(TaskWaits):
        repo.client.propose(task, folder, replaces_body=True, pull_request_title="New")
    [sent] = repo.asked("proposal")
    assert (sent["files"], sent["replaces_body"], sent["pull_request_title"]) == ([], True, "New")
    assert sent["tree"] == sh(folder, "git write-tree")


def test_the_folders_git_configuration_is_not_used(repo: Repository, tmp_path: Path) -> None:
    repo.push("git init -q lib; git -C lib commit -q --allow-empty -m lib")
    task, folder = repo.edited(
        f"""cp -r {repo.origin}/lib .; echo '* filter=f' >.gitattributes
        mkdir -p .git/info; echo new >.git/info/exclude; touch new
        for it in . lib; do for key in core.fsmonitor filter.f.clean; do
            git -C $it config $key 'touch {tmp_path}/ran; false'
        done; done"""
    )
    assert list(repo.proposed(task, folder)) == [".gitattributes", "new"]
    assert not (tmp_path / "ran").exists()


def test_a_forced_file_is_proposed_in_this_turn_and_the_next(repo: Repository) -> None:
    script = """mkdir __pycache__; touch __pycache__/a gone.log other.log wanted.log
        git add -A; git add -f gone.log wanted.log; rm gone.log; echo later >wanted.log"""
    for it in (script, "true"):
        assert list(repo.proposed(*repo.edited(it))) == ["wanted.log"]
        assert b"later" in repo.files["proposal.blobs"]


def test_no_change_and_a_fork_propose_nothing(repo: Repository) -> None:
    repo.push(r"printf 'x\r\n' >x.bat; touch -t 202001010000 x.bat")
    repo.push("echo '*.bat text eol=crlf' >.gitattributes")
    task, folder = repo.edited("mkdir __pycache__; touch x.log __pycache__/a.pyc")
    shutil.rmtree(folder / ".git")
    repo.client.propose(task, folder)
    assert not repo.files
    repo.source["can_propose"] = False
    repo.client.propose(*repo.edited("touch new"))
    assert list(repo.files) == ["proposal.patch"]


@pytest.mark.parametrize(
    ("push", "conflicts", "note", "has_change"),
    [
        ("touch c", (), "already applied", True),
        ("echo theirs >a", ("a",), "must resolve in: a", True),
        ("rm b", ("a", "b"), "no longer applies", False),
    ],
)
def test_the_next_turn_gets_an_unpublished_change(
    repo: Repository, push: str, conflicts: tuple[str, ...], note: str, has_change: bool
) -> None:
    repo.proposed(*repo.edited("echo mine >a; echo mine >b"))
    repo.push(push)
    task, folder = repo.turn()
    checkout = repo.client.checkout(task, folder)
    assert checkout.conflicts == conflicts
    assert note in checkout.prompt
    assert ("mine" in (folder / "a").read_text()) == has_change
    if conflicts and has_change:
        with pytest.raises(StepRefused, match="conflict markers in a"):
            repo.client.propose(task, folder)


@pytest.mark.parametrize(
    ("script", "cause"),
    [
        ("mkdir out; cd out; touch $(seq 10)", r"10 files.*out \(10\)"),
        ("seq 999 >a", "3888 bytes"),
        (r"touch $(printf 'a\377')", "not UTF-8"),
    ],
)
def test_a_refused_change_keeps_its_patch(repo: Repository, script: str, cause: str) -> None:
    with pytest.raises(TaskFailed, match=cause) as failure:
        repo.client.propose(*repo.edited(script))
    assert not failure.value.retryable
    assert list(repo.files) == ["proposal.patch"]


def test_another_folder_is_refused(repo: Repository) -> None:
    with pytest.raises(StepRefused, match="empty folder"):
        repo.client.checkout(repo.turn()[0], repo.origin)
    with pytest.raises(StepRefused, match="call checkout"):
        repo.client.propose(repo.turn()[0], repo.origin)


@pytest.mark.parametrize("case", CASES, ids=lambda it: it["name"])
def test_a_proposal_has_the_same_files_as_the_runners(repo: Repository, case: Any) -> None:
    sh(repo.origin, "git rm -qr .")
    for path, text in case["files"].items():
        (repo.origin / path).parent.mkdir(parents=True, exist_ok=True)
        (repo.origin / path).write_text(text)
    repo.push("true")
    assert repo.after_setup(case["setup"], case["agent"]) == case["proposed"]


def test_only_the_agents_edit_of_a_file_of_the_setup_is_proposed(repo: Repository) -> None:
    repo.push("seq 5 >a")
    setup = "echo password >>a; echo password >b"
    assert repo.after_setup(setup, "sed -i 1s/1/mine/ a; git commit -qam all") == ["a"]
    sent = repo.files.pop("proposal.patch") + repo.files["proposal.blobs"]
    assert (b"mine" in sent, b"password" in sent) == (True, False)
    with pytest.raises(TaskFailed, match="setup and the agent both changed b,"):
        repo.after_setup(setup, "echo mine >>b")


def test_a_clone_is_listed_and_is_no_change_by_itself(repo: Repository) -> None:
    assert repo.after_setup("true", "git clone -q . tool; echo mine >a") == ["a"]
    assert repo.asked("proposal")[-1]["left_out"] == ["tool/"]
    repo.files.clear()
    task, folder = repo.edited("git clone -q . tool")
    with pytest.raises(TaskFailed, match="only the clone tool/"):
        repo.client.propose(task, folder)


def test_an_unpublished_change_is_not_taken_for_the_setups(repo: Repository) -> None:
    for script in ("echo mine >a; mv b new; git add uv.lock", "true"):
        assert repo.after_setup("touch .env.local uv.lock", script) == ["a", "b", "new", "uv.lock"]


def test_a_checkout_has_the_tags_and_the_base_branch(repo: Repository) -> None:
    repo.source |= {"base_ref": "master", "base_commit": repo.source["commit"]}
    repo.push("git tag -am release v1; echo later >a")
    _, folder = repo.edited("git diff --quiet master origin/master")
    assert sh(folder, "git describe --abbrev=0; git diff --name-only master") == "v1\na"
