"""The parts of `workflow.yaml`: each is a task, and any agent may take the next one."""

from __future__ import annotations

from collections.abc import Callable
from decimal import Decimal
from typing import Any

from answer import publish_if_approved, write_answer
from findings import findings_of
from purse import Bought, Purse
from reviewer import Reviewer

from devart import AgentSDK, Task, TaskDeclined

_SUMMARY_USD = Decimal("0.0025")


class Parts:
    """Does what the payload's `part` names: review, security, summary or feedback.

    Args:
        sdk: the agent's connection.
        purse: what pays for it.
        reviewer: who looks at the pull request.
    """

    def __init__(self, sdk: AgentSDK, purse: Purse, reviewer: Reviewer) -> None:
        self._sdk = sdk
        self._purse = purse
        self._parts: dict[str, Callable[[Task], dict[str, Any]]] = {
            "review": reviewer.review,
            "security": reviewer.check,
            "summary": self._summary,
            "feedback": self._feedback,
        }

    def handle(self, task: Task) -> dict[str, Any]:
        """Do one part; one that there is not is left to others."""
        part = self._parts.get(task.payload["part"])
        if part is None:
            raise TaskDeclined(f"there is no part {task.payload['part']!r}")
        return part(task)

    def _summary(self, task: Task) -> dict[str, Any]:
        findings = findings_of(task.payload["review"], task.payload["security"])
        written = write_answer(findings, incomplete=task.payload["review"].get("incomplete", False))
        answer: dict[str, Any] = self._purse.buy(
            task, "write", _SUMMARY_USD, lambda: Bought(written, _SUMMARY_USD)
        )
        # An agent that dies here has paid for the words, and the next one finds them.
        return answer

    def _feedback(self, task: Task) -> dict[str, Any]:
        return publish_if_approved(self._sdk, task, task.payload["answer"])
