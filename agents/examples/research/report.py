"""Writing down what was found."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from search import Passage

_MAX_EXCERPT_CHARACTERS = 400


def write_report(
    question: str, passages: Sequence[Passage], *, read: int, answer: str | None = None
) -> dict[str, Any]:
    """Return a task's result: the report in Markdown, and its sources as data.

    Args:
        question: what was asked.
        passages: what was found, the best first.
        read: how many texts were read.
        answer: a model's answer, which is shown above the passages.
    """
    quoted = _quote(passages)
    body = f"{answer}\n\n## Passages\n\n{quoted}" if answer else quoted
    sources = [
        {
            "number": number,
            "source": passage.source,
            "line": passage.line,
            "excerpt": _excerpt(passage.text),
        }
        for number, passage in enumerate(passages, start=1)
    ]
    lines = [f"# {question}", "", body, "", "## Sources", ""]
    lines += [f"{entry['number']}. {entry['source']}, line {entry['line']}" for entry in sources]
    return {
        "question": question,
        "report": "\n".join(lines),
        "sources": sources,
        "texts_read": read,
    }


def _quote(passages: Sequence[Passage]) -> str:
    if not passages:
        return "The texts say nothing about this."
    return "\n\n".join(
        f"{_excerpt(passage.text)} [{number}]" for number, passage in enumerate(passages, start=1)
    )


def _excerpt(text: str) -> str:
    return (
        text
        if len(text) <= _MAX_EXCERPT_CHARACTERS
        else text[: _MAX_EXCERPT_CHARACTERS - 3] + "..."
    )
