"""JSON as people read it who decide about it; devart writes it so, too."""

from __future__ import annotations

from collections.abc import Mapping
from textwrap import indent
from typing import Any


def in_lines(value: Any) -> str:
    """Return all that it says, but for what is None or an empty list."""
    if isinstance(value, Mapping):
        parts = [(f"{name}:", part) for name, part in value.items()]
    elif isinstance(value, list):
        parts = [("-", part) for part in value]
    else:
        return str(value)
    return "\n".join(_part(name, part) for name, part in parts if part not in (None, []))


def _part(name: str, value: Any) -> str:
    text = in_lines(value)
    is_long = "\n" in text or isinstance(value, (Mapping, list))
    return f"{name}\n{indent(text, '    ')}" if is_long else f"{name} {text}"
