"""Stops that people have put up, as a task in hand hears of them."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any


@dataclass(frozen=True)
class Stop:
    """An active stop or pause, as reported by a heartbeat.

    Attributes:
        scope: all, agent, service, run or task.
        reason: the reason given, if any.
        task_id: the running task that it applies to; None for all of them.
    """

    scope: str
    reason: str | None = None
    task_id: str | None = None

    @classmethod
    def from_json(cls, row: Mapping[str, Any]) -> Stop:
        """Read one of a heartbeat's `stops`."""
        return cls(str(row["scope"]), row.get("reason"), row.get("task_id"))

    def is_for(self, task_id: str) -> bool:
        """Whether it stops this task."""
        return self.task_id is None or self.task_id == task_id

    def __str__(self) -> str:
        return self.reason or f"stopped ({self.scope})"


class StopNotice:
    """What a task knows of the stops in force.

    A copy of the task in the same process shares it; one in another process knows what was known
    when it was sent.
    """

    def __init__(self, reason: str | None = None) -> None:
        self.reason = reason
        """Why to stop; None when nothing asks for it."""

    def __copy__(self) -> StopNotice:
        return self

    def __deepcopy__(self, _: object) -> StopNotice:
        return self

    def __reduce__(self) -> tuple[type[StopNotice], tuple[str | None]]:
        return StopNotice, (self.reason,)
