"""The reviewer: reads what a pull request changes, and finds what there is to say about it."""

from __future__ import annotations

import logging
from collections.abc import Callable, Iterable
from dataclasses import asdict
from typing import Any

from answer import publish, write_answer
from findings import Finding, findings_of, risk_of, verdict_on
from model import Model, ask_about, is_cut
from purse import Bought, Purse
from review import price_usd, review
from security import check

from devart import (
    AgentSDK,
    ChangedFile,
    NotFound,
    PullRequest,
    Task,
    TaskDeclined,
    TaskFailed,
)

_log = logging.getLogger("code_review")

# What nobody has read must not pass for fine.
_NOTHING = Finding("unread", "error", "The changes could not be read: nobody has looked at them.")
_PART = Finding("unread", "warning", "It is too large: only a part of the changes was read.")

Rules = Callable[[PullRequest, Iterable[ChangedFile]], list[Finding]]


class Reviewer:
    """Reviews by rules, and by a model where there is one.

    Args:
        sdk: the agent's connection.
        purse: what pays for it.
        model: who is asked as well; None leaves it to the rules.
    """

    def __init__(self, sdk: AgentSDK, purse: Purse, model: Model | None) -> None:
        self._sdk = sdk
        self._purse = purse
        self._model = model

    def handle(self, task: Task) -> dict[str, Any]:
        """Review the pull request of a task with all rules, and say so there."""
        result = self._review(task, lambda pull, files: [*review(pull, files), *check(pull, files)])
        answer = write_answer(findings_of(result), incomplete=result["incomplete"])
        return {**result, **publish(self._sdk, task, answer)}

    def review(self, task: Task) -> dict[str, Any]:
        """Return what a review finds, but for what `check` does."""
        return self._review(task, review)

    def _review(self, task: Task, rules: Rules) -> dict[str, Any]:
        pull, files, unread = self._read(task)
        incomplete = False
        if self._model is None:
            price = price_usd(pull)
            found = self._purse.buy(
                task, "review", price, lambda: Bought([*map(asdict, rules(pull, files))], price)
            )
        else:
            model, question = self._model, ask_about(pull, files)
            if is_cut(question) and _PART not in unread:
                unread = [*unread, _PART]
            by_model = model.review(task, question)
            incomplete = by_model is None
            found = [*map(asdict, [*(by_model or []), *rules(pull, files)])]
        findings = [*unread, *(Finding(**finding) for finding in found)]
        verdict, risk = verdict_on(findings, incomplete=incomplete), risk_of(findings)
        summary = (
            f"{pull} by {pull.author or 'somebody'}: {verdict}, {len(findings)} finding(s), "
            f"risk {risk} of 100"
        )
        _log.info("%s", summary)
        return {
            "reviewer": "rules" if self._model is None else f"{self._model.name} and rules",
            "summary": summary,
            "verdict": verdict,
            "incomplete": incomplete,
            "risk_score": risk,
            "findings": [asdict(finding) for finding in findings],
        }

    def check(self, task: Task) -> dict[str, Any]:
        """Return what is dangerous."""
        pull, files, unread = self._read(task)
        price = price_usd(pull)
        found = self._purse.buy(
            task, "check", price, lambda: Bought([*map(asdict, check(pull, files))], price)
        )
        return {"safe": not found and not unread, "findings": found}

    def _read(self, task: Task) -> tuple[PullRequest, tuple[ChangedFile, ...], list[Finding]]:
        """Return the pull request, its files, and what is to be said when not all were read."""
        pull = task.pull_request
        if pull is None:
            raise TaskDeclined("its payload names no pull request")
        try:
            changes = self._sdk.pull_request_files(task)
        except (NotFound, TaskFailed) as why:
            _log.warning("%s is reviewed without its changes: %s", pull, why)
            return pull, (), [_NOTHING]
        return pull, changes.files, [_PART] if changes.is_truncated else []
