"""What a review finds, and what it comes to."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

_RISK_BY_SEVERITY = {"info": 2, "warning": 15, "error": 30}


@dataclass(frozen=True)
class Finding:
    """One remark for the author, about the whole or about a line.

    Attributes:
        rule: what found it.
        severity: info, warning or error.
        message: a sentence for the author.
        path: the file that it is about; None for the whole.
        line: the line there, in the file as it will be.
    """

    rule: str
    severity: str
    message: str
    path: str | None = None
    line: int | None = None

    @property
    def risk(self) -> int:
        """How much there is to be afraid of."""
        return _RISK_BY_SEVERITY[self.severity]


def findings_of(*results: dict[str, Any]) -> list[Finding]:
    """Return what the results of reviews have found, the worst first."""
    found = [Finding(**finding) for result in results for finding in result["findings"]]
    return sorted(found, key=lambda finding: -finding.risk)


def verdict_on(findings: Iterable[Finding], *, incomplete: bool = False) -> str:
    """Say in two words what the findings come to."""
    findings = list(findings)
    severities = {finding.severity for finding in findings}
    if "error" in severities:
        return "changes requested"
    if incomplete or any(finding.rule == "unread" for finding in findings):
        return "review incomplete"
    return "comments" if "warning" in severities else "looks fine"


def risk_of(findings: Iterable[Finding]) -> int:
    """Say how much there is to be afraid of in all, from 0 to 100."""
    return min(100, sum(finding.risk for finding in findings))
