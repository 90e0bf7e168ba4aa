"""Checking out a task's repository, and proposing a change to it."""

from __future__ import annotations

import contextlib
import os
import tempfile
import time
from collections.abc import Iterator
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

from devart._core import arguments
from devart._core.errors import LeaseLost, StepRefused, TaskFailed, TaskStopped
from devart._core.logs import get_logger
from devart._core.models import Task
from devart._github.baseline import Baseline, exclude, staged_changes
from devart._github.change import Change, borrow_objects, forced_paths, note_setup, stage
from devart._github.git import Git
from devart._steps.durable import _between_steps, _leave
from devart._transport.transport import Transport
from devart._turns.turns import Turns
from devart._workspaces.recorder import recorder_of
from devart._workspaces.workspace import in_setup

_log = get_logger("devart.proposals")

_COMMIT_SECONDS = 20.0
_EARLIER_PATCH = ".git/earlier.patch"


@dataclass(frozen=True)
class Checkout:
    """The result of `checkout`, which is the same in every attempt.

    Attributes:
        prompt: the issue, its earlier turns, this turn's message, and the state of an earlier
            turn's unpublished change. For a review, the task's message.
        commit: the id of the commit that is checked out.
        conflicts: the files to which that unpublished change did not apply cleanly.
    """

    prompt: str
    commit: str
    conflicts: tuple[str, ...] = ()


class Proposals(Turns):
    """Work on GitHub issues. A part of `Client`."""

    _transport: Transport

    def checkout(self, task: Task[Any], folder: str | os.PathLike[str]) -> Checkout:
        """Clone the task's repository, and apply an earlier turn's unpublished change.

        Call it outside of tools and steps. Further calls in the same attempt change nothing, so it
        can be part of a workspace's `setup`, whose own changes are then not proposed. The clone has
        the tags and the base branch. It needs git 2.31.

        Args:
            task: a turn of an issue, or a review whose rule has `checkout`.
            folder: a new or empty folder, usually `sdk.workspace()`.

        Raises:
            NotFound: the task has no repository to check out.
            TaskFailed: git failed, or the folder is not empty.
            TaskStopped: devart does not have the commit from GitHub yet. Let it propagate.
        """
        root = Path(folder).resolve()
        if known := _checkouts(task).get(root):
            return known
        if task.attempt_state.enclosing():
            raise _refusal(task, "call checkout() in the handler, outside of tools and steps")
        root.mkdir(parents=True, exist_ok=True)
        if any(root.iterdir()):
            raise _refusal(task, f"checkout() needs an empty folder, and {root} has files")
        source, git = self._checkout_source(task), Git(root, root / ".git")
        commit, branch = source["commit"], source["branch"]
        # git refuses to fetch into the current branch, so that must not be the base branch.
        git("init", "--quiet", "--template=", "--initial-branch=devart-unborn")
        git("config", "user.name", "devart")
        git("config", "user.email", "devart@localhost")
        refs = [commit, "refs/tags/*:refs/tags/*"]
        if (base := source.get("base_ref")) and (at := source.get("base_commit")):
            refs += [f"{at}:refs/heads/{base}", f"{at}:refs/remotes/origin/{base}"]
        self._fetch(task, git, *refs)
        git("checkout", "--quiet", *(["-B", branch] if branch else ["--detach"]), commit)
        result = Checkout(source["prompt"] or task.message, commit)
        baseline = _baselines(task)[root] = Baseline(source["generated_files"])
        baseline.ignore_generated(git)
        carried: set[bytes] = set()
        if patch := source["patch"]:
            file = self._file_routes().named(patch["task_id"], "output", "proposal.patch")
            note, conflicts = _apply(git, self.read_file(file))
            result = Checkout(f"{result.prompt}\n\n{note}", commit, conflicts)
            carried, forced = set(staged_changes(git, commit)), forced_paths(git)
            git("reset", "--quiet")
            stage(git, forced)
        if source["is_turn"] and in_setup.get() and (recorder := recorder_of(task)):
            recorder.after_setup.append(partial(self._note_setup, task, root, commit, carried))
        _checkouts(task)[root] = result
        return result

    def propose(
        self,
        task: Task[Any],
        folder: str | os.PathLike[str],
        *,
        title: str | None = None,
        body: str | None = None,
        replaces_body: bool = False,
        pull_request_title: str | None = None,
    ) -> None:
        """Propose the folder's changes as one commit, and end the attempt.

        devart asks for approval, publishes the commit and finishes the task, without running the
        handler again. The call returns if nothing has changed, and in a fork or replay, which only
        stores `proposal.patch`. Files that a `.gitignore` names need `git add --force`.

        Args:
            task: a turn of an issue.
            folder: the folder that this attempt passed to `checkout`.
            title: of the commit and a new pull request, up to 200 characters.
            body: the summary for the approver and the pull request.
            replaces_body: whether `body` replaces the summary of an earlier turn's unpublished
                change. By default, it is appended if the files have changed.
            pull_request_title: of the pull request, new or existing. A new title for an existing
                one is proposed even if no file has changed.

        Raises:
            TaskWaits: devart has the proposal. Let it propagate.
            TaskFailed: the change is over the limits or has conflict markers, or a tool runs.
        """
        root, attempt = Path(folder).resolve(), task.attempt_state
        texts = {"title": title, "body": body, "pull_request_title": pull_request_title}
        texts = {name: arguments.text(name, it) for name, it in texts.items() if it}
        flags = {"replaces_body": True} if arguments.flag("replaces_body", replaces_body) else {}
        if attempt.interruption:
            raise attempt.interruption
        if attempt.enclosing() or attempt.running:
            raise _refusal(task, "call propose() in the handler, after all tools and steps")
        if root not in _checkouts(task):
            raise _refusal(task, f"call checkout() for {root} before propose()")
        if (change := self._upload_change(task, root, pull_request_title)) is None:
            return
        if recorder := recorder_of(task):
            recorder.complete(self)
        request = {"lease_token": task.lease_token, **change, **texts, **flags}
        with _between_steps():
            path = f"/api/tasks/{task.id}/proposal"
            error = self._call("POST", path, request, read=lambda it: it["error"])
        if error:
            _log.warning("the proposal of task %s was refused: %s", task.id, error)
        _leave(task, "for its proposal")

    def _upload_change(
        self, task: Task[Any], root: Path, title: str | None
    ) -> dict[str, Any] | None:
        source = self._checkout_source(task)
        if not source["is_turn"]:
            raise _refusal(task, "a review cannot propose changes: only a turn of an issue can")
        with self._private_git(task, root, source["commit"]) as git:
            change = Change(git, source["commit"], _baselines(task)[root])
            request: dict[str, Any] = {"parent": change.parent, "tree": change.tree}
            request["files"] = change.files
            if change.nested:
                request["left_out"] = change.nested[:100]
            if change.nested and not change.files:
                cause = f"the change has only the clone {change.nested[0]}"
                raise TaskFailed(f"{cause}: delete its .git to propose it", retryable=False)
            if not change.files:
                is_new_title = title and source.get("pull_request_title") not in (None, title)
                return request if is_new_title and source["can_propose"] else None
            if patch := change.patch():
                self.write_file("proposal.patch", patch, task=task)
                if (paths := _checkouts(task)[root].conflicts) and b"\n+<<<<<<< ours" in patch:
                    raise _refusal(task, f"resolve the conflict markers in {', '.join(paths)}")
            if not source["can_propose"]:
                if not patch:
                    raise TaskFailed("the patch is over the limit of 25 MiB", retryable=False)
                return None
            blobs = change.blobs(source["max_files"], source["max_bytes"])
        self.write_file("proposal.blobs", blobs, task=task)
        return request

    def _note_setup(self, task: Task[Any], root: Path, commit: str, carried: set[bytes]) -> None:
        with self._private_git(task, root, commit) as git:
            note_setup(git, commit, _baselines(task)[root], carried)

    @contextlib.contextmanager
    def _private_git(self, task: Task[Any], root: Path, commit: str) -> Iterator[Git]:
        with tempfile.TemporaryDirectory(prefix="devart-proposal-") as directory:
            git = Git(root, Path(directory))
            git("init", "--quiet", "--template=")
            exclude(git.directory, _baselines(task)[root].ignored)
            if not borrow_objects(git, commit):
                self._fetch(task, git, commit)
            yield git

    def _checkout_source(self, task: Task[Any]) -> dict[str, Any]:
        path, body = f"/api/tasks/{task.id}/checkout", {"lease_token": task.lease_token}
        deadline = time.monotonic() + _COMMIT_SECONDS
        while (source := dict(self._call("POST", path, body)))["commit"] is None:
            if time.monotonic() > deadline:
                raise TaskStopped("the GitHub bridge has not reported the task's commit yet")
            if task.lease_lost.wait(0.25):
                raise LeaseLost("the task's lease was lost", code="lease_lost")
        return source

    def _fetch(self, task: Task[Any], git: Git, *refs: str) -> None:
        url = f"{self._transport.api_url.rstrip('/')}/api/tasks/{task.id}/git"
        git.fetch(url, self._transport.api_key, *refs)


def _checkouts(task: Task[Any]) -> dict[Path, Checkout]:
    checkouts: dict[Path, Checkout] = task.attempt_state.files.setdefault(Checkout, {})
    return checkouts


def _baselines(task: Task[Any]) -> dict[Path, Baseline]:
    baselines: dict[Path, Baseline] = task.attempt_state.files.setdefault(Baseline, {})
    return baselines


def _refusal(task: Task[Any], message: str) -> Exception:
    return task.attempt_state.interrupt(StepRefused(message))


def _apply(git: Git, patch: bytes) -> tuple[str, tuple[str, ...]]:
    """Apply an earlier turn's patch. Return a note for the model, and the conflicts."""
    (git.folder / _EARLIER_PATCH).write_bytes(patch)
    state, paths = "is already applied to the files", []
    try:
        git("apply", "--3way", "--whitespace=nowarn", _EARLIER_PATCH)
    except TaskFailed:
        if paths := _names(git("diff", "--name-only", "--diff-filter=U", "-z")):
            state = f"is applied, with conflicts that you must resolve in: {', '.join(paths)}"
        else:
            counts = _names(git("apply", "--numstat", "-z", _EARLIER_PATCH))
            paths = [it.split("\t", 2)[2] for it in counts]
            state = f"no longer applies, so you must make it again in: {', '.join(paths)}"
    return f"Your unpublished change from an earlier turn ({_EARLIER_PATCH}) {state}.", tuple(paths)


def _names(output: bytes) -> list[str]:
    return output.decode(errors="replace").split("\0")[:-1]
