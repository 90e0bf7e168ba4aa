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

    Agents only hear of it: this is for scripts, whose `api_key` is that of a service account with
    the scope `stops` (`dvs_...`), and for a supervisor's token. Others get `Forbidden`.
    """

    def emergency_stop(self, reason: str) -> None:
        """Stop everything: nothing is handed out any more, and no money set aside or spent.

        What is in hand may be completed, and what was used is settled.

        Args:
            reason: told to people and agents; 1 to 1,000 characters.
        """
        self._call("POST", "/api/stop", {"reason": arguments.text("reason", reason)})

    def resume_work(self) -> bool:
        """End the stop of everything; return whether there was one. What is paused stays so."""
        return self._end("/api/stop/release")

    def pause(self, kind: str, thing_id: str, reason: str | None = None) -> None:
        """Stop one thing, with all that descends from it.

        Args:
            kind: agent, service, run or task.
            thing_id: its UUID.
            reason: told to people and agents; 1 to 1,000 characters.

        Raises:
            NotFound: there is none.
        """
        body = {"reason": reason and arguments.text("reason", reason)}
        self._call("POST", f"{_path(kind, thing_id)}/pause", body)

    def resume(self, kind: str, thing_id: str) -> bool:
        """End the pause of one thing; return whether there was one."""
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
