"""What is said on the pull request: words first, since people may want to see them before."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from findings import Finding, verdict_on

from devart import AgentSDK, Conflict, Forbidden, NotFound, ReviewComment, Task

_CONCLUSIONS = {
    "changes requested": "failure",
    "comments": "neutral",
    "review incomplete": "action_required",
    "looks fine": "success",
}
_MAX_REMARKS = 30
# Of a task that somebody made by hand: there is no pull request behind it.
_NOT_GITHUBS = (Forbidden, NotFound)


def write_answer(findings: Sequence[Finding], *, incomplete: bool = False) -> dict[str, Any]:
    """Return the review: a verdict, a text for the whole, and remarks on lines."""
    verdict = verdict_on(findings, incomplete=incomplete)
    on_lines = [finding for finding in findings if finding.line]
    shown, left_out = on_lines[:_MAX_REMARKS], len(on_lines[_MAX_REMARKS:])
    points = [f"{finding.severity}: {finding.message}" for finding in findings if not finding.line]
    if incomplete:
        points.append("The model's reply was cut off at its output limit; only rules were applied.")
    if shown:
        points.append(f"{len(shown)} inline comment(s)")
    if left_out:
        points.append(f"{left_out} more not shown")
    lines = [f"**{_capital(verdict)}**", "", *(f"- {it}" for it in points or ["no comments"])]
    return {
        "verdict": verdict,
        "body": "\n".join(lines),
        "comments": [{"path": it.path, "line": it.line, "body": it.message} for it in shown],
    }


def publish(sdk: AgentSDK, task: Task, answer: dict[str, Any]) -> dict[str, Any]:
    """Give the review, and conclude the check beside the commit; return whether that worked."""
    verdict, body = answer["verdict"], answer["body"]
    try:
        sdk.review(task, body, _remarks(answer))
        sdk.conclude(task, _CONCLUSIONS[verdict], _capital(verdict), body)
    except _NOT_GITHUBS as refusal:
        return {"published": False, "why": refusal.detail}
    return {"published": True}


def publish_if_approved(sdk: AgentSDK, task: Task, answer: dict[str, Any]) -> dict[str, Any]:
    """Do the same when people have approved exactly these words, and else say nothing."""
    verdict = answer["verdict"]
    try:
        # Here the task leaves the agent, until they have decided.
        sdk.review_if_approved(
            task,
            answer["body"],
            _remarks(answer),
            conclusion=_CONCLUSIONS[verdict],
            title=_capital(verdict),
            question={"summary": f"Review of {task.pull_request}"},
        )
    except _NOT_GITHUBS as refusal:
        return {"published": False, "why": refusal.detail}
    except Conflict as refusal:
        if refusal.code != "not_approved":
            raise
        sdk.conclude(task, "action_required")
        return {"published": False, "why": refusal.detail}
    return {"published": True}


def _remarks(answer: dict[str, Any]) -> list[ReviewComment]:
    return [ReviewComment(**comment) for comment in answer["comments"]]


def _capital(verdict: str) -> str:
    return verdict[0].upper() + verdict[1:]
