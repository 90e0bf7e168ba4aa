"""Replacing the random ids in AI SDK chunks, so that every attempt writes the same chunks."""

from __future__ import annotations

import hashlib
import re
from collections import Counter
from collections.abc import Sequence
from typing import Any

_PART = re.compile(r"(text|reasoning)-(start|delta|end)")


class PartIds:
    """Numbers the parts of one attempt. Steps and tools count apart, since replay skips them."""

    def __init__(self, task_id: str) -> None:
        self._task_id = task_id
        self._counts: Counter[str] = Counter()
        self._ids: dict[tuple[str, str, str], str] = {}

    def stable(self, chunk: Any, keys: Sequence[str]) -> Any:
        """Return the chunk with stable ids. `keys` name the enclosing work, outermost first."""
        if not isinstance(chunk, dict):
            return chunk
        if chunk.get("type") == "start" and chunk.get("messageId"):
            return {**chunk, "messageId": self._task_id}
        part, given = _PART.fullmatch(str(chunk.get("type"))), chunk.get("id")
        if part is None or not isinstance(given, str):
            return chunk
        scopes = [*reversed(keys), ""]
        if part[2] == "start":
            self._ids[scopes[0], part[1], given] = self._next(scopes[0])
        known = (self._ids.get((scope, part[1], given)) for scope in scopes)
        return {**chunk, "id": next(filter(None, known), given)}

    def _next(self, scope: str) -> str:
        self._counts[scope] += 1
        # A step's name is not for the customer's eyes.
        return f"{hashlib.sha256(scope.encode()).hexdigest()[:12]}-{self._counts[scope]}"
