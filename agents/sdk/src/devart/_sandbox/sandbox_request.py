"""Asking for a sandbox, and people where they have to agree."""

from __future__ import annotations

import uuid
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any, cast

from devart._core.errors import Conflict
from devart._steps.approvals import Approval
from devart._transport.calls import Call


@dataclass(frozen=True)
class SandboxRequest:
    """A sandbox that is wanted.

    Attributes:
        call: calls the API.
        owner: returns the id of the agent that wants it.
        wish: what is sent.
        ask: returns what people say to exactly this text.
    """

    call: Call
    owner: Callable[[], str]
    wish: Mapping[str, Any]
    ask: Callable[[str], Approval]

    def __call__(self) -> str:
        """Ask for it, and return its id."""
        try:
            return self._send()
        except Conflict as refusal:
            if not isinstance(action := refusal.extra.get("action"), str):
                raise
            approval = self.ask(action)
            if not approval.approved:
                said = approval.note or "the sandbox was not approved"
                raise Conflict(f"{action}: {said}", code="not_approved") from refusal
        return self._send()

    def _send(self) -> str:
        path = f"/api/agents/{self.owner()}/request-sandbox"
        headers = {"Idempotency-Key": str(uuid.uuid4())}
        return cast(str, self.call("POST", path, self.wish, headers=headers, read=_id))


def _id(answer: Mapping[str, Any]) -> str:
    return str(uuid.UUID(answer["id"]))
