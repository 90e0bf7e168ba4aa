"""The configuration reference: settings from the database, and variables from .env.example."""

from __future__ import annotations

import re
from collections.abc import Iterator

from pages import ROOT, paragraph, table
from sql import query

_SETTINGS = "select key, value::text, description from devart_private.setting_defaults"
# A comment, then the variables that it describes.
_GROUP = re.compile(r"((?:^# .*\n)*)((?:^#[A-Z][A-Z0-9_<>]*=.*\n)*)", re.MULTILINE)


def _section(text: str) -> Iterator[str]:
    title, _, body = text.partition("\n")
    yield f"### {title}"
    rows = []
    for comment, variables in _GROUP.findall(body):
        description = re.sub(r"(?m)^# ", "", comment)
        if description and not variables:
            yield paragraph(description)
        by_default: dict[str, list[str]] = {}
        for line in variables.splitlines():
            name, _, default = line[1:].partition("=")
            by_default.setdefault(default, []).append(f"`{name}`")
        for default, names in by_default.items():
            rows.append([", ".join(names), default and f"`{default}`", description])
    if rows:
        yield table(["variable", "default or example", "description"], rows)


def blocks() -> Iterator[str]:
    """Describe every setting and every environment variable."""
    yield "## Settings"
    settings = sorted(query(_SETTINGS), key=lambda row: row["key"])
    yield table(
        ["setting", "default", "description"],
        ([f"`{row['key']}`", f"`{row['value']}`", row["description"]] for row in settings),
    )
    yield "## Environment variables"
    for section in (ROOT / ".env.example").read_text(encoding="utf-8").split("\n# --- ")[1:]:
        yield from _section(section + "\n")
