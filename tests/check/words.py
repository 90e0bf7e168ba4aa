"""Text that users read uses the terms of docs/reference/glossary.md.

It looks at Markdown, at string literals that are sentences (console, extension, services, both
SDKs, SQL errors), at the SDK's public docstrings, and at the generated copies of `--help` and of
the OpenAPI descriptions. Comments, identifiers and code spans are not checked.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator

from repository import Finding, files, read, report

_INSTEAD = {
    "anew": "again",
    "in hand": "in flight, running, claimed",
    "buried|given up": "dead-lettered",
    "put off": "deferred",
    "sets? aside": "reserve",
    "(?:gives?|given) back": "release, requeue",
    "(?:a|its|the) substitute|stands in": "fallback",
    "for good": "permanently",
    "mend(?:s|ed|ing)?": "fix",
    "stand-ins?": "mock",
    "patience": "timeout",
    "mails|mailed|(?:a|by) mail": "email",
    "kept answers?": "stored response",
    "people|somebody|whoever": "user, approver, admin",
    "strangers?": "untrusted input",
    "doors?": "interface",
    "(?:time-driven|periodic) work": "maintenance",
    "an agent that can": "required capabilities",
    "remarks?": "comment",
    "95 of 100|give or take": "p95, ±",
    "reckon(?:s|ed)?": "compute",
    "brakes?": "stop and pause",
    r"names no [\w ]+(?=: )|names nothing": "No X has the id Y",
    "cannot be told": "could not determine",
    "and its like": "the names of the others",
    "makes? no sense": "is invalid",
    "broke off": "was interrupted",
    "database is away": "database is unavailable",
}
_ANY = re.compile(rf"(?<![\w-])(?:{'|'.join(_INSTEAD)})", re.IGNORECASE)
# Code spans, quoted values, parameters, placeholders, link targets, and names, flags and paths.
_CODE = re.compile(
    r"`[^`\n]*`|'\w+'|^ +\w+: |\{[\w.:?]*\}|\]\([^)]*\)|[\w-]*(?:--|[/_]|\.(?=\w))[\w./-]+"
)
_COMMENT_OR_STRING = re.compile(
    r"""//[^\n]*|/\*.*?\*/|'(?:[^'\\\n]|\\.)'|\br(#*)".*?"\1|"((?:[^"\\]|\\.)*)"|`([^`]*)`""",
    re.DOTALL,
)
_QUERY = re.compile(r"\s*select\b.*\bdevart\w*\.", re.DOTALL)
_RAISE = re.compile(
    r"^ *(?:.*\bthen )?(?:raise |(?:perform|select) devart_private\.refuse_argument\()"
    r"(?:[^;']|'[^']*')*;",
    re.MULTILINE,
)

Text = tuple[int, str]


def _at(source: str, match: re.Match[str], text: str) -> Text:
    return source.count("\n", 0, match.start()) + 1, text


def _whole(source: str) -> Iterator[Text]:
    yield 1, source


def _strings(source: str) -> Iterator[Text]:
    source = source.partition("#[cfg(test)]\nmod tests")[0]
    for match in _COMMENT_OR_STRING.finditer(source):
        if " " in (text := match[2] or match[3] or "") and not _QUERY.match(text):
            yield _at(source, match, text)


def _raised(source: str) -> Iterator[Text]:
    for match in _RAISE.finditer(source):
        literals = re.findall(r"'([^']*)'", match[0])
        yield _at(source, match, " ".join(text.strip() for text in literals if " " in text))


def _messages(source: str) -> Iterator[Text]:
    tree = ast.parse(source)
    docstrings = {node.value for node in ast.walk(tree) if isinstance(node, ast.Expr)}
    for node in ast.walk(tree):
        if isinstance(node, ast.Constant) and node not in docstrings and " " in str(node.value):
            yield node.lineno, str(node.value)


def _descriptions(source: str) -> Iterator[Text]:
    for match in re.finditer(r"/\*\*.*?\*/", source, re.DOTALL):
        yield _at(source, match, match[0])


# docs/reference has `--help` and the SDK's public docstrings; schema.d.ts has the OpenAPI text.
_SOURCES = (
    (_whole, ("*README.md", "docs/*.md", "services/kit/src/mail/templates/*.txt", ":!tests")),
    (_strings, ("dashboards/console/src/texts/*.ts", "agents/sdk-ts/src/*.ts", ":!*.test.ts")),
    (_strings, ("pg_devart/*.rs", "services/*.rs", "dev/*.rs", ":!*/tests.rs")),
    (_raised, ("sql/idempotent/*.sql",)),
    (_messages, ("agents/sdk/src/*.py",)),
    (_descriptions, ("dashboards/console/src/api/schema.d.ts",)),
)


def in_text(path: str, first_line: int, text: str) -> Iterator[Finding]:
    """Find the words of one text that the glossary replaces."""
    for number, line in enumerate(text.splitlines(), first_line):
        prose = _CODE.sub("", line)
        if not _ANY.search(prose):
            continue
        for words, instead in _INSTEAD.items():
            if found := re.search(rf"(?<![\w-])(?:{words})(?![\w-])", prose, re.IGNORECASE):
                yield Finding(path, number, f"{found[0]}: write {instead}")


def findings() -> Iterator[Finding]:
    """Find such words in every text that users read."""
    for texts, patterns in _SOURCES:
        for path in files(*patterns):
            for line, text in texts(read(path) or ""):
                yield from in_text(path, line, text)


if __name__ == "__main__":
    report(findings)
