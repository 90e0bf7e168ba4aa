"""Stopping the work of others, and letting it go on."""

from __future__ import annotations

import uuid
from typing import Any, cast
from urllib.parse import quote

from devart._core import arguments
from devart._transport.calls import Calls

_PLACES = {"agent": "agents", "service": "services", "run": "workflow-runs", "task": "tasks"}


class Brake(Calls):
    """Stops and pauses. A part of `Client`.

    These calls need a supervisor's token or a service account's key (`dvs_...`) with the scope
    `stops`.
    """

    def emergency_stop(self, reason: str) -> None:
        """Stop all claims and spending. Running tasks can still complete and settle.

        Args:
            reason: shown to users and agents, 1 to 1,000 characters.
        """
        self._call("POST", "/api/stop", {"reason": arguments.text("reason", reason)})

    def resume_work(self) -> bool:
        """End the emergency stop, but no pauses. Return whether there was one."""
        return self._end("/api/stop/release")

    def pause(self, kind: str, thing_id: str, reason: str | None = None) -> None:
        """Pause an agent, service, run or task, including its descendants.

        Args:
            kind: agent, service, run or task.
            thing_id: its id, or a service's name.
            reason: shown to users and agents, 1 to 1,000 characters.

        Raises:
            NotFound: it does not exist.
        """
        body = {"reason": reason and arguments.text("reason", reason)}
        self._call("POST", f"{_path(kind, thing_id)}/pause", body)

    def resume(self, kind: str, thing_id: str) -> bool:
        """End a pause. Return whether there was one."""
        return self._end(f"{_path(kind, thing_id)}/resume")

    def _end(self, path: str) -> bool:
        # Asked again for a lost answer, it is the same one.
        headers = {"Idempotency-Key": str(uuid.uuid4())}
        return cast(bool, self._call("POST", path, {}, headers=headers, read=_resumed))


def _path(kind: str, thing_id: str) -> str:
    if kind not in _PLACES:
        raise ValueError(f"kind must be one of {', '.join(_PLACES)}")
    return f"/api/{_PLACES[kind]}/{quote(arguments.identifier('thing_id', thing_id), safe='')}"


def _resumed(answer: Any) -> bool:
    return bool(answer["resumed"])
