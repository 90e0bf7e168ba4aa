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
    """Reviews pull requests. A part of `Client`.

    devart speaks to GitHub, so an agent needs no token of its own::

        def handle(task: Task) -> None:
            changes = sdk.pull_request_files(task)
            comments = [
                ReviewComment(file.path, line.number, "Is this still needed?")
                for file in changes.files
                for line in file.lines()
                if line.number and "TODO" in line.text
            ]
            sdk.review(task, f"{len(comments)} remark(s)", comments)
            sdk.conclude(task, "neutral" if comments else "success")
    """

    def pull_request_files(self, task: Task[Any], *, timeout: float = 60.0) -> PullRequestFiles:
        """Return what the pull request of a task changes; wait until devart has fetched it.

        Args:
            task: the task in hand, with a `pull_request`, or of a workflow that one has started.
            timeout: for how many seconds to wait at most.

        Raises:
            LeaseLost: the task is no longer this agent's.
            NotFound: the task is about no pull request.
            TaskFailed: GitHub does not give the files; the text says why. Another attempt would
                meet the same.
            Unavailable: they did not come in time.
        """
        give_up_at = time.monotonic() + arguments.seconds("timeout", timeout)
        attempt = 0
        while (found := self._files_of(task)) is None:
            left = give_up_at - time.monotonic()
            if left <= 0:
                raise Unavailable(
                    "the files of the pull request have not come from GitHub yet", code="no_files"
                )
            pause = min(delay_seconds(attempt, cap=_MAX_PAUSE_SECONDS), left)
            if task.lease_lost.wait(pause):
                raise LeaseLost("the task is no longer this agent's", code="lease_lost")
            attempt += 1
        return found

    def review(
        self,
        task: Task[Any],
        body: str,
        comments: Iterable[ReviewComment] = (),
        event: str = "COMMENT",
    ) -> bool:
        """Give a review of the task's pull request.

        devart sends it to GitHub as soon as that answers, once: what another attempt at the task
        has said in the same words is not said again.

        Args:
            task: the task in hand.
            body: what is said of the whole, in Markdown.
            comments: what is said of single lines.
            event: COMMENT, APPROVE or REQUEST_CHANGES. APPROVE may be what GitHub asks for before a
                merge: for work from outside it needs an approval of people.

        Returns:
            Whether it is new.

        Raises:
            Forbidden: nobody has approved that this task may APPROVE.
            InvalidArgument: a text is empty or too long.
            LeaseLost: the task is no longer this agent's.
            NotFound: the task is about no pull request.
            TypeError, ValueError: an argument is not what it must be.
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
        """Give a review when people have approved exactly its words, and end the check with it.

        Until they have decided the task leaves this agent. devart compares what it sends with what
        they approved, in the transaction that does both: one other byte, and nothing is sent. From
        then on this task says nothing else on the pull request, but a `conclude` without words.

        Args:
            task: the task in hand.
            body: as for `review`.
            comments: as for `review`.
            event: as for `review`.
            conclusion: as for `conclude`; None leaves the check as it is.
            title: as for `conclude`.
            question: how people are asked, as arguments of `request_approval`:
                `{"summary": "Review of octo/hello#2", "quorum": 2}`.

        Returns:
            Whether it is new.

        Raises:
            Conflict: people did not approve it: `code` is `not_approved`, and the text says why.
            TaskWaits: they are asked. Let it pass.

            And what `review` and `request_approval` raise.
        """
        answer: dict[str, Any] = {"review": _review(body, comments, event), "approved": True}
        if conclusion is not None:
            answer["check"] = _check(conclusion, title)
        try:
            return self._answer_on_github(task, answer)
        except Conflict as refusal:
            if not isinstance(action := refusal.extra.get("action"), str):
                raise
            how = {"key": "review", **(question or {}), "kind": "publish", "task": task}
            approval = self.request_approval(action, **how)
            if not approval.approved:
                why = approval.note or "people did not approve it"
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
        """Say how the check ends that GitHub shows beside the commit under review.

        Without a word of the agent's it ends with the task, or with the run that this belongs to:
        as the `check` in its result says, else as a success, with the `summary` of that if it has
        one, or as a failure when the work fails.

        Args:
            task: the task in hand.
            conclusion: success, neutral, failure or action_required.
            title: why, in a few words.
            summary: what else there is to say, in Markdown.

        Returns:
            Whether it is new.

        Raises:
            InvalidArgument: a text is empty or too long.
            LeaseLost: the task is no longer this agent's.
            NotFound: the task is about no pull request.
            TypeError, ValueError: an argument is not what it must be.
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
            raise TaskFailed(f"GitHub does not give the files: {failure}", retryable=False)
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
