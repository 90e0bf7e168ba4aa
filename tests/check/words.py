"""Comments, documents and messages are in plain English, with the words of the field.

People who learned English from manuals read them: a word that they would have to look up, or that
stands for one of the field's own, is refused here together with what is said instead.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from repository import Finding, files, read, report

_INSTEAD = {
    "made anew": "recreated",
    "anew": "again",
    r"rous(?:e|es|ed|ing)": "wake",
    r"(?:is|are|was|were|be|been)(?: not| never)? told of": "notified of, hears about, sees",
}
_REFUSED = re.compile(rf"\b(?:{'|'.join(_INSTEAD)})\b", re.IGNORECASE)

# SQL that has run somewhere never changes, not even its comments; `supabase/schema.sql` is made of
# it. The others have the words of others, or name what they look for.
_OTHERS = (
    "sql/incremental/",
    "supabase/schema.sql",
    "tests/knowledge/judged.json",
    "tests/check/words.py",
)


def in_text(path: str, text: str) -> Iterator[Finding]:
    """Find the words of one file's text that others should stand for."""
    for number, line in enumerate(text.splitlines(), 1):
        for found in _REFUSED.finditer(line):
            yield Finding(path, number, f"{found[0]}: say {_instead(found[0])}")


def _instead(words: str) -> str:
    return next(
        plain for refused, plain in _INSTEAD.items() if re.fullmatch(refused, words, re.IGNORECASE)
    )


def findings() -> Iterator[Finding]:
    """Find such words in any file."""
    for path in files():
        if not path.startswith(_OTHERS) and (text := read(path)) is not None:
            yield from in_text(path, text)


if __name__ == "__main__":
    report(findings)
