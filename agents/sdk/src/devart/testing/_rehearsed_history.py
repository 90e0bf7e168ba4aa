"""The test harness's history for a prompt, by the rules of `devart.model_history`.

Its turns have only a message and a result, and their files do not count toward the limits.
"""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from typing import Any

from devart._core import exact_json
from devart._core.json_form import json_form

_DEFAULT_BYTES = 256 * 1024
_BYTES_PER_PART = 150
_MOST_TURNS, _KEPT_TURNS = 50, 40


def model_history(history: Sequence[object], limits: Mapping[str, Any]) -> dict[str, Any]:
    """Return the response for these turns, which are oldest first."""
    max_turns, max_bytes = limits["max_turns"], limits["max_bytes"] or _DEFAULT_BYTES
    room = max_bytes // 8 * 7
    window: list[dict[str, Any]] = []
    # Each turn starts from the window of the turn before it.
    for turn in history:
        window.append(_short_turn(json_form(turn, escape=True), max_bytes))
        if max_turns is not None:
            del window[: max(len(window) - max_turns, 0)]
        is_too_long = max_turns is None and len(window) > _MOST_TURNS
        if _size(window) > room:
            while len(window) > 1 and _size(window) > room // 2:
                del window[0]
        if is_too_long:
            del window[:-_KEPT_TURNS]
    return {"note": None, "turns": window}


def _size(window: Sequence[Mapping[str, Any]]) -> int:
    return sum(turn["bytes"] for turn in window)


def _short_turn(row: Mapping[str, Any], max_bytes: int) -> dict[str, Any]:
    texts = [row["description"] or row["title"]]
    if (result := row["result"]) is not None:
        texts.append(result if isinstance(result, str) else _as_jsonb(result))
    share = max_bytes // 2
    shorter = min(len(it.encode()) for it in texts) if len(texts) > 1 else 0
    message, *answers = texts = [_cut(it, max(share // 2, share - shorter)) for it in texts]
    return {
        "task_id": row["task_id"],
        "message": message,
        "files": [{**it, "is_shown": True} for it in row["files"] if it["kind"] == "input"],
        "parts": [{"type": "text", "text": it} for it in answers],
        "note": None,
        "has_plain_reasoning": False,
        "bytes": sum(_BYTES_PER_PART + len(it.encode()) for it in texts),
    }


def _cut(text: str, max_bytes: int) -> str:
    content = text.encode()
    if len(content) <= max_bytes:
        return text
    note = f" [shortened from {len(content)} bytes]"
    return content[: max_bytes - len(note)].decode(errors="ignore") + note


def _as_jsonb(value: object) -> str:
    """Return the text that Postgres prints for jsonb, which has the shorter keys first."""
    if isinstance(value, dict):
        keys = sorted(value, key=lambda it: (len(it.encode()), it.encode()))
        return "{" + ", ".join(f"{_as_jsonb(it)}: {_as_jsonb(value[it])}" for it in keys) + "}"
    if isinstance(value, list):
        return "[" + ", ".join(map(_as_jsonb, value)) + "]"
    if isinstance(value, str):
        return json.dumps(value, ensure_ascii=False)
    return exact_json.encode(value).decode()
