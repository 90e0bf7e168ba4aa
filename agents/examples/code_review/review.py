"""The rules by which a pull request is reviewed.

Deterministic: the same pull request gets the same review.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from decimal import Decimal

from findings import Finding
from new_lines import RULES, look_at

from devart import ChangedFile, PullRequest

_MAX_EASY_LINES = 400
_MAX_LINES = 1000
_MAX_FILES = 30
_MAX_TITLE_CHARACTERS = 72
_MIN_TITLE_WORDS = 2
_UNFINISHED = re.compile(r"\b(wip|draft|todo|fixup!|squash!|do not merge|dnm)(?!\w)", re.IGNORECASE)
_SENSITIVE = re.compile(
    r"\b(auth\w*|secur\w*|password|secret|token|crypto\w*|migrat\w*|permission\w*)\b", re.IGNORECASE
)

_BASE_PRICE_USD = Decimal("0.001")
_PRICE_PER_LINE_USD = Decimal("0.00001")


def review(pull: PullRequest, files: Iterable[ChangedFile]) -> list[Finding]:
    """Apply every rule, to the whole and to each new line."""
    return [*(finding for rule in _RULES for finding in rule(pull)), *look_at(files, RULES)]


def price_usd(pull: PullRequest) -> Decimal:
    """US dollars for a review: a base price and a little for each changed line."""
    return _BASE_PRICE_USD + _PRICE_PER_LINE_USD * (changed_lines(pull) or 0)


def changed_lines(pull: PullRequest) -> int | None:
    """Return how many lines are added and deleted, None when neither is known."""
    if pull.additions is None and pull.deletions is None:
        return None
    return (pull.additions or 0) + (pull.deletions or 0)


def _review_size(pull: PullRequest) -> list[Finding]:
    lines = changed_lines(pull)
    if lines is None:
        return [Finding("size", "info", "The event did not say how large the change is.")]
    if lines > _MAX_LINES:
        return [
            Finding(
                "size", "error", f"{lines} changed lines cannot be reviewed well; split the change."
            )
        ]
    if lines > _MAX_EASY_LINES:
        return [
            Finding(
                "size", "warning", f"{lines} changed lines are many; consider splitting the change."
            )
        ]
    if lines == 0:
        return [Finding("size", "warning", "The pull request changes no lines.")]
    return []


def _review_spread(pull: PullRequest) -> list[Finding]:
    if pull.changed_files is None or pull.changed_files <= _MAX_FILES:
        return []
    return [
        Finding("spread", "warning", f"{pull.changed_files} files are touched; is this one change?")
    ]


def _review_title(pull: PullRequest) -> list[Finding]:
    if not pull.title.strip():
        return [Finding("title-content", "warning", "The event carried no title.")]
    findings = []
    if len(pull.title) > _MAX_TITLE_CHARACTERS:
        message = f"The title has {len(pull.title)} characters; logs show {_MAX_TITLE_CHARACTERS}."
        findings.append(Finding("title-length", "info", message))
    if len(pull.title.split()) < _MIN_TITLE_WORDS:
        findings.append(
            Finding("title-content", "warning", "One word does not say what the change does.")
        )
    if pull.title.endswith("."):
        findings.append(Finding("title-form", "info", "A title needs no full stop."))
    if _UNFINISHED.search(pull.title):
        findings.append(
            Finding("unfinished", "error", "The title says that the work is not finished.")
        )
    return findings


def _review_description(pull: PullRequest) -> list[Finding]:
    if (pull.body or "").strip():
        return []
    return [
        Finding("description", "warning", "The description is empty; say why the change is needed.")
    ]


def _review_deletions(pull: PullRequest) -> list[Finding]:
    if pull.additions or not pull.deletions:
        return []
    return [
        Finding(
            "deletion",
            "info",
            f"Only deletions ({pull.deletions} lines): make sure that nothing uses them.",
        )
    ]


def _review_subject(pull: PullRequest) -> list[Finding]:
    match = _SENSITIVE.search(f"{pull.title}\n{pull.body or ''}")
    if match is None:
        return []
    return [
        Finding(
            "sensitive",
            "warning",
            f"It mentions {match[0]!r}: ask an owner of that code to review it.",
        )
    ]


_RULES = (
    _review_size,
    _review_spread,
    _review_title,
    _review_description,
    _review_deletions,
    _review_subject,
)
