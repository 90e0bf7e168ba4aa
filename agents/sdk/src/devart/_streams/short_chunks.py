"""Shortening the AI SDK's tool chunks that are too large for a stream."""

from __future__ import annotations

import itertools
import re
from typing import Any

from devart._core import exact_json
from devart._core.json_form import marked

_TOOL_CHUNK = re.compile(r"tool-(input|output)-(available|error)")
_MEMBERS = ("input", "output", "errorText")
_MAX_MEMBER_BYTES = 64 * 1024
_BASE64 = re.compile(r"(data:[^,]*,)?[A-Za-z0-9+/]{1000}")


def size_of(form: object) -> int:
    """Return the bytes of a JSON form."""
    return len(exact_json.encode(marked(form)))


def short_chunk(chunk: Any) -> Any:
    """Cut the long strings, lists and dicts of a tool's input, result or error; keep their shape.

    Any other chunk is returned as it is.
    """
    if not (isinstance(chunk, dict) and _TOOL_CHUNK.fullmatch(str(chunk.get("type")))):
        return chunk
    # The history takes the result of a marked chunk from the record.
    metadata = {**(chunk.get("providerMetadata") or {}), "devart": {"shortened": True}}
    short = {**chunk, "providerMetadata": metadata}
    for name in _MEMBERS:
        most = _MAX_MEMBER_BYTES // 2
        while size_of(short.get(name)) > _MAX_MEMBER_BYTES:
            short[name] = _cut(chunk[name], most)
            most //= 2
    return short


def _cut(value: object, most: int) -> object:
    if isinstance(value, list):
        return [_cut(it, most) for it in value[:most]]
    if isinstance(value, dict):
        return {key: _cut(it, most) for key, it in itertools.islice(value.items(), most)}
    max_bytes = max(most, 256)
    if not isinstance(value, str) or len(content := value.encode()) <= max_bytes:
        return value
    note = f" [shortened from {len(content)} bytes]"
    # The start of an image is of no use.
    start = b"" if _BASE64.match(value) else content[: max_bytes - len(note)]
    return start.decode(errors="ignore") + note
