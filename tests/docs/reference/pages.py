"""The Markdown blocks that reference pages are made of."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterable, Sequence
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
WIDTH = 100


def _escaped(text: str) -> str:
    """Put text on one line, and escape HTML and emphasis outside its code spans."""
    parts = re.split(r"(`[^`]*`)", " ".join(text.split()))
    parts[::2] = [part.replace("<", "&lt;").replace("*", r"\*") for part in parts[::2]]
    return "".join(parts)


def paragraph(text: str) -> str:
    """Return a wrapped paragraph."""
    return textwrap.fill(_escaped(text), WIDTH, break_long_words=False, break_on_hyphens=False)


def table(header: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Return a table."""
    lines = [header, ["---"] * len(header), *rows]
    return "\n".join(
        "| " + " | ".join(_escaped(cell).replace("|", r"\|") for cell in line) + " |"
        for line in lines
    )


def code(language: str, text: str) -> str:
    """Return a code block."""
    lines = "\n".join(line.rstrip() for line in text.strip().splitlines())
    return f"```{language}\n{lines}\n```"


def call(name: str, arguments: Sequence[str], suffix: str = "") -> str:
    """Return a signature, with one argument per line if it is too long for one."""
    line = f"{name}({', '.join(arguments)}){suffix}"
    if len(line) <= WIDTH or not arguments:
        return line
    return f"{name}(\n    " + ",\n    ".join(arguments) + f"\n){suffix}"
