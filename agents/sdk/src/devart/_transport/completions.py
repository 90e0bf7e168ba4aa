"""Sends the completions that are ready at the same time in one request."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from devart._core.errors import DevartError
from devart._core.json_form import marked
from devart._core.logs import get_logger
from devart._core.models import TaskState
from devart._transport.batches import Batches, Item
from devart._transport.calls import Call
from devart._transport.transport import ONE_ATTEMPT

_log = get_logger("devart.completions")

_DONE = TaskState("DONE", None, None)


class Completions(Batches):
    """Whatever a batch does not complete is sent alone, with the usual retries and errors.

    That is safe because completing a task twice is accepted.
    """

    def complete(self, item: Item, call: Call, alone: Callable[[], TaskState]) -> TaskState:
        """Complete a task in a batch, or else by `alone`. The item must be in JSON form."""
        state = _DONE

        def send(items: list[Item]) -> set[int]:
            nonlocal state
            if len(items) > 1:
                return self._send(items, call)
            state = alone()
            return {0}

        return state if self.submit(item, send) else alone()

    def _send(self, items: list[Item], call: Call) -> set[int]:
        """Return the positions of the items that were completed."""

        def read(response: Mapping[str, Any]) -> set[int]:
            pairs = enumerate(zip(items, response["items"], strict=True))
            return {
                position
                for position, (item, outcome) in pairs
                if (outcome["task_id"], outcome["status"]) == (item["task_id"], "DONE")
            }

        body = {"items": marked(items)}
        try:
            completed: set[int] = call("POST", "/api/tasks/complete", body, ONE_ATTEMPT, read=read)
        except DevartError as error:
            _log.info("completing %d tasks one by one: %s", len(items), error)
            return set()
        return completed
