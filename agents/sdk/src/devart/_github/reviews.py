"""Reading what a pull request changes, and answering on it."""

from __future__ import annotations

import time
import uuid
from collections.abc import Iterable, Mapping
from typing import Any, cast

from devart._core import arguments
from devart._core.backoff import delay_seconds
from devart._core.errors import Conflict, LeaseLost, TaskFailed, Unavailable
from devart._core.models import Task
from devart._core.pull_request import ChangedFile, PullRequestFiles, ReviewComment
from devart._steps.approvals import Approvals

_EVENTS = frozenset({"COMMENT", "APPROVE", "REQUEST_CHANGES"})
_CONCLUSIONS = frozenset({"success", "neutral", "failure", "action_required"})
_SIDES = frozenset({"RIGHT", "LEFT"})
_MAX_PAUSE_SECONDS = 2.0


class Reviews(Approvals):
    """Pull request reviews. A part of `Client`.

    devart makes the calls to GitHub, so the agent needs no GitHub token::

        def handle(task: Task) -> None:
            changes = sdk.pull_request_files(task)
            comments = [
                ReviewComment(file.path, line.number, "Is this still needed?")
                for file in changes.files
                for line in file.lines()
                if line.number and "TODO" in line.text
            ]
            sdk.review(task, f"{len(comments)} comment(s)", comments)
            sdk.conclude(task, "neutral" if comments else "success")
    """

    def pull_request_files(self, task: Task[Any], *, timeout: float = 60.0) -> PullRequestFiles:
        """Return the changed files of the task's pull request, once devart has fetched them.

        Args:
            task: a running task that has a `pull_request`, or whose workflow a pull request
                started.
            timeout: seconds to wait for the files.

        Raises:
            LeaseLost: the task's lease was lost.
            NotFound: the task has no pull request.
            TaskFailed: GitHub refused the request; a retry would not help.
            Unavailable: the files did not arrive in time.
        """
        give_up_at = time.monotonic() + arguments.seconds("timeout", timeout)
        attempt = 0
        while (found := self._files_of(task)) is None:
            left = give_up_at - time.monotonic()
            if left <= 0:
                raise Unavailable(
                    "the pull request's files have not been fetched from GitHub yet",
                    code="no_files",
                )
            pause = min(delay_seconds(attempt, cap=_MAX_PAUSE_SECONDS), left)
            if task.lease_lost.wait(pause):
                raise LeaseLost("the task's lease was lost", code="lease_lost")
            attempt += 1
        return found

    def review(
        self,
        task: Task[Any],
        body: str,
        comments: Iterable[ReviewComment] = (),
        event: str = "COMMENT",
    ) -> bool:
        """Post a review on the task's pull request. Return False if the task already posted it.

        Args:
            task: the running task.
            body: the review's text, in Markdown.
            comments: comments on lines.
            event: COMMENT, APPROVE or REQUEST_CHANGES. APPROVE can unblock a merge, so a task with
                untrusted input needs approval for it.

        Raises:
            Forbidden: APPROVE needs an approval that the task does not have.
            InvalidArgument: a text is empty or too long.
            LeaseLost: the task's lease was lost.
            NotFound: the task has no pull request.
        """
        return self._answer_on_github(task, {"review": _review(body, comments, event)})

    def review_if_approved(
        self,
        task: Task[Any],
        body: str,
        comments: Iterable[ReviewComment] = (),
        event: str = "COMMENT",
        *,
        conclusion: str | None = None,
        title: str | None = None,
        question: Mapping[str, Any] | None = None,
    ) -> bool:
        """Wait for approval of a review's exact text, then post it and conclude the check.

        Afterwards the task can post nothing else, except a `conclude` without text. Also raises
        what `review` and `request_approval` raise.

        Args:
            task: the running task.
            body: as for `review`.
            comments: as for `review`.
            event: as for `review`.
            conclusion: as for `conclude`; None leaves the check unchanged.
            title: as for `conclude`.
            question: arguments for `request_approval`, such as `{"summary": "Review", "quorum":
                2}`.

        Returns:
            False if the task already posted it.

        Raises:
            Conflict: the review was not approved (`not_approved`).
            TaskWaits: the task now waits for approval. Let it propagate.
        """
        answer: dict[str, Any] = {"review": _review(body, comments, event), "approved": True}
        if conclusion is not None:
            answer["check"] = _check(conclusion, title)
        try:
            return self._answer_on_github(task, answer)
        except Conflict as refusal:
            if not isinstance(action := refusal.extra.get("action"), str):
                raise
            fixed: dict[str, Any] = {"kind": "publish", "task": task, "workspace": False}
            approval = self.request_approval(
                action, **{"key": "review", **(question or {}), **fixed}
            )
            if not approval.approved:
                why = approval.note or "the review was not approved"
                raise Conflict(why, code="not_approved") from refusal
        # By a standing grant.
        return self._answer_on_github(task, answer)

    def conclude(
        self,
        task: Task[Any],
        conclusion: str,
        title: str | None = None,
        summary: str | None = None,
    ) -> bool:
        """Conclude the GitHub check of the commit. Return False if the task already did so.

        Without this call the check ends with the task or its workflow run: as the result's `check`
        says, or else by what was posted. Any other result alone gives `action_required`.

        Args:
            task: the running task.
            conclusion: success, neutral, failure or action_required.
            title: a short reason.
            summary: details, in Markdown.

        Raises:
            InvalidArgument: a text is empty or too long.
            LeaseLost: the task's lease was lost.
            NotFound: the task has no pull request.
        """
        return self._answer_on_github(task, {"check": _check(conclusion, title, summary)})

    def _answer_on_github(self, task: Task[Any], answer: Mapping[str, Any]) -> bool:
        # Which pull request it is, devart knows, also when its repository has another name by now.
        body = {"task_id": task.id, "lease_token": task.lease_token, **answer}
        # Who asks for a lost answer must learn whether it was new.
        headers = {"Idempotency-Key": str(uuid.uuid4())}
        path = "/api/integrations/github/pr-feedback"
        return cast(bool, self._call("POST", path, body, headers=headers, read=_is_new))

    def _files_of(self, task: Task[Any]) -> PullRequestFiles | None:
        path = f"/api/tasks/{task.id}/pull-request"
        found, failure = self._call("GET", path, None, read=_files)
        if failure is not None:
            raise TaskFailed(f"could not fetch the files from GitHub: {failure}", retryable=False)
        return cast("PullRequestFiles | None", found)


def _files(answer: Mapping[str, Any]) -> tuple[PullRequestFiles | None, str | None]:
    rows, failure = answer["files"], answer.get("failure")
    if rows is None or failure is not None:
        return None, failure
    files = tuple(ChangedFile.from_json(row) for row in rows)
    return PullRequestFiles(files, bool(answer.get("is_truncated"))), None


def _is_new(answer: Mapping[str, Any]) -> bool:
    return int(answer["messages"]) > 0


def _review(body: str, comments: Iterable[ReviewComment], event: str) -> dict[str, Any]:
    return {
        "event": _one_of("event", event, _EVENTS),
        "body": arguments.text("body", body),
        "comments": [_comment(f"comments[{n}]", it) for n, it in enumerate(comments)],
    }


def _check(conclusion: str, title: str | None, summary: str | None = None) -> dict[str, Any]:
    return {
        "conclusion": _one_of("conclusion", conclusion, _CONCLUSIONS),
        "title": title and arguments.text("title", title),
        "summary": summary and arguments.text("summary", summary),
    }


def _comment(name: str, comment: object) -> dict[str, Any]:
    """Return a remark as it is sent; parts that it does not have are left out."""
    if not isinstance(comment, ReviewComment):
        raise TypeError(f"{name} must be a ReviewComment, not a {type(comment).__name__}")
    sent: dict[str, Any] = {
        "path": arguments.identifier(f"{name}.path", comment.path),
        "line": arguments.whole(f"{name}.line", comment.line, 1),
        "side": _one_of(f"{name}.side", comment.side, _SIDES),
        "body": arguments.identifier(f"{name}.body", comment.body),
    }
    if comment.start_line is not None:
        sent["start_line"] = arguments.whole(
            f"{name}.start_line", comment.start_line, 1, comment.line
        )
    return sent


def _one_of(name: str, value: str, words: frozenset[str]) -> str:
    if arguments.text(name, value) not in words:
        raise ValueError(f"{name} must be one of {', '.join(sorted(words))}")
    return value
