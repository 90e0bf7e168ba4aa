"""The test harness's record of tool calls."""

from __future__ import annotations

import itertools
import json
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any


@dataclass
class _Call:
    id: str
    tool: str
    number: int
    within: frozenset[str]
    decision: str | None = None
    outcome: Mapping[str, Any] | None = None
    may_have_run: bool = False
    digest: str | None = None
    void_approvals: int = 0

    def forget(self) -> None:
        """Drop the outcome and the approval, which were for other files."""
        self.void_approvals += self.decision is not None
        if self.void_approvals > 2:
            raise RuntimeError(
                f"tool {self.tool} finds other files in every attempt, so its approval is always "
                "void. Write the files that vary in a step, or exclude them"
            )
        self.may_have_run |= self.outcome is not None
        self.outcome = self.decision = None


class RehearsedTools:
    """Responds to the tool call routes as the API does.

    Args:
        decide: decides an approval request.
        running: the attempt's running steps, to which tool calls are added.
    """

    def __init__(self, decide: Callable[[Mapping[str, Any]], str], running: set[str]) -> None:
        self.calls: list[tuple[str, Any]] = []
        self._decide = decide
        self._running = running
        self._by_id: dict[str, _Call] = {}
        self._identical: dict[tuple[str, str], dict[int, _Call]] = {}
        self._replayed: set[str] = set()

    def start_attempt(self) -> None:
        """Forget what the previous attempt replayed."""
        self._replayed.clear()

    def begin(self, body: Mapping[str, Any]) -> Any:
        """Return the verdict on a call. A call that waits in place is decided at once."""
        call, files = self._find(body), body.get("files", {})
        if call.digest and files.get("digest", call.digest) != call.digest:
            if files["patient"]:
                return {"verdict": "other_files"}
            call.forget()
        call.digest = files.get("digest")
        if call.outcome is not None and body.get("replay", True):
            self._replayed.add(call.id)
            return {**call.outcome, "verdict": "replay", "call_id": call.id}
        may_have_run = call.may_have_run and body["effect"] == "once"
        if may_have_run or (body["approval"] and call.decision is None):
            if self._running and not body.get("wait"):
                return {"verdict": "busy"}
            subject = "step" if may_have_run else "command"
            action = f"{call.tool} {body['arguments']}"
            request = {"subject": subject, "key": call.id, "action": action}
            if "approver" in body and not may_have_run:
                request["approver"] = body["approver"]
            call.decision = self._decide(request)
            call.may_have_run = False
            if not body.get("wait"):
                return {"verdict": "waiting", "approval_id": call.id}
        if call.decision not in (None, "approve"):
            # The harness sees no model's response, so every call counts as the handler's own.
            error = f"The tool {call.tool} was not approved."
            return {"verdict": "rejected", "error": error, "by_code": True}
        self._running.add(call.id)
        self.calls.append((call.tool, json.loads(body["arguments"])))
        return {"verdict": "run", "call_id": call.id, "occurrence": call.number}

    def finish(self, body: Mapping[str, Any], call_id: str) -> str:
        """Record a call's outcome, and return the name of its tool."""
        self._by_id[call_id].outcome = body
        self._running.discard(call_id)
        return self._by_id[call_id].tool

    def yield_call(self, call_id: str) -> None:
        """Let the task wait although this call is running."""
        self._by_id[call_id].may_have_run = True
        self._running.discard(call_id)

    def _find(self, body: Mapping[str, Any]) -> _Call:
        """Find a call, skipping identical calls inside the steps and tools that were replayed."""
        self._replayed.update(body.get("replayed_steps", ()))
        calls = self._identical.setdefault((body["tool"], body["arguments"]), {})
        skipped = {number for number, call in calls.items() if call.within & self._replayed}
        numbers = (number for number in itertools.count(1) if number not in skipped)
        number = next(itertools.islice(numbers, body["occurrence"] - 1, None))
        if number not in calls:
            within = frozenset(body.get("within", ()))
            call = _Call(f"tool-{len(self._by_id)}", body["tool"], number, within)
            calls[number] = self._by_id[call.id] = call
        return calls[number]
