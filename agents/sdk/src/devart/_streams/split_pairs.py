"""Joining a surrogate pair that a provider has split between two chunks."""

from __future__ import annotations

from typing import Any

from devart._core.text import storable


class SplitPairs:
    """Holds back a first half at the end of a text or a delta until the next chunk."""

    def __init__(self) -> None:
        self._held: list[tuple[dict[str, Any] | None, str]] = []

    def joined(self, chunk: object) -> list[object]:
        """Return the chunks to send for this one."""
        part = None
        if isinstance(chunk, dict) and isinstance(chunk.get("delta"), str):
            part, text = {**chunk, "delta": ""}, chunk["delta"]
        elif isinstance(chunk, str):
            text = chunk
        else:
            return [*self.rest(), chunk]
        held, self._held = self._held, []
        ready: list[object] = []
        for earlier, half in held:
            if _identity(earlier) == _identity(part):
                text = half + text
            else:
                ready.append(_chunk(earlier, half))
        if "\ud800" <= text[-1:] <= "\udbff":
            self._held.append((part, text[-1]))
            if not (text := text[:-1]):
                return ready
        elif not held:
            return [chunk]
        return [*ready, _chunk(part, text)]

    def rest(self) -> list[object]:
        """Return the half that no second one followed, as an escape."""
        held, self._held = self._held, []
        return [_chunk(part, half) for part, half in held]


def _identity(part: dict[str, Any] | None) -> object:
    return part and (part.get("type"), part.get("id"))


def _chunk(part: dict[str, Any] | None, text: str) -> object:
    return storable(text) if part is None else {**part, "delta": storable(text)}
