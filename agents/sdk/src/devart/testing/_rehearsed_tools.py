"""The test harness's record of tool calls."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from typing import Any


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
        self._ids: dict[tuple[str, str, int], str] = {}
        self._decisions: dict[str, str] = {}
        self._outcomes: dict[str, Mapping[str, Any]] = {}

    def begin(self, body: Mapping[str, Any]) -> Any:
        """Return the verdict on a call."""
        tool, arguments = body["tool"], body["arguments"]
        call_id = self._ids.setdefault(
            (tool, arguments, body["occurrence"]), f"tool-{len(self._ids)}"
        )
        if call_id in self._outcomes:
            return {**self._outcomes[call_id], "verdict": "replay"}
        if body["approval"] and call_id not in self._decisions:
            if self._running:
                return {"verdict": "busy"}
            request = {"subject": "command", "key": call_id, "action": f"{tool} {arguments}"}
            self._decisions[call_id] = self._decide(request)
            return {"verdict": "waiting"}
        if self._decisions.get(call_id, "approve") != "approve":
            return {"verdict": "rejected", "error": f"The tool {tool} was not approved."}
        self._running.add(call_id)
        self.calls.append((tool, json.loads(arguments)))
        return {"verdict": "run", "call_id": call_id}

    def finish(self, body: Mapping[str, Any], call_id: str) -> str:
        """Record a call's outcome, and return the name of its tool."""
        self._outcomes[call_id] = body
        self._running.discard(call_id)
        return next(tool for (tool, _, _), found in self._ids.items() if found == call_id)
