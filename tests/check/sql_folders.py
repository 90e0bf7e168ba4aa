"""No two folders of `sql/idempotent` call each other's functions, except the pairs in `BASELINE`.

The baseline only shrinks: a pair that no longer calls each other must be deleted from it. Calls
in strings and through native code are not seen, and longer cycles are allowed.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

import sql_text
from repository import Finding, files, read, report

BASELINE = "tests/check/sql_folders.txt"

_DEFINITION = re.compile(r"\bcreate\s+(?:or\s+replace\s+)?(?:function|procedure)\s+([\w.]+)")
# These statements name a function without calling it.
_MENTION = re.compile(r"\b(?:drop|alter|on)\s+(?:function|procedure)\b[^;]*")
# A space before the parenthesis marks a table, which can share its name with a function.
_CALL = re.compile(r"\b(\w+\.\w+)\(")


def _folder(path: str) -> str:
    return path.split("/")[2]


def first_calls(sources: dict[str, str]) -> dict[tuple[str, str], Finding]:
    """Return one call for each calling and called folder, given the SQL of each path."""
    code = {path: sql_text.code(sql) for path, sql in sources.items()}
    homes: dict[str, set[str]] = {}
    for path, sql in code.items():
        for name in _DEFINITION.findall(sql):
            homes.setdefault(name, set()).add(_folder(path))
    calls: dict[tuple[str, str], Finding] = {}
    for path, sql in code.items():
        caller = _folder(path)
        lines = _MENTION.sub(lambda match: "\n" * match[0].count("\n"), sql).splitlines()
        for number, line in enumerate(lines, 1):
            for name in _CALL.findall(line):
                if name in homes and caller not in homes[name]:
                    for home in homes[name]:
                        calls.setdefault((caller, home), Finding(path, number, name))
    return calls


def findings() -> Iterator[Finding]:
    """Find new pairs of folders that call each other, and outdated lines of the baseline."""
    calls = first_calls({path: read(path) or "" for path in files("sql/idempotent/*/*.sql")})
    pairs = {(one, other) for one, other in calls if one < other and (other, one) in calls}
    listed = set()
    for number, line in enumerate((read(BASELINE) or "").splitlines(), 1):
        if line and not line.startswith("#"):
            pair = tuple(sorted(line.split()))
            listed.add(pair)
            if pair not in pairs:
                yield Finding(BASELINE, number, f"{line}: no longer a pair, so delete this line")
    for one, other in sorted(pairs - listed):
        call = calls[one, other]
        yield call._replace(
            text=f"{one}/ calls {call.text} of {other}/, which calls back ({calls[other, one]}): "
            "move a function, so that the calls go one way"
        )


if __name__ == "__main__":
    report(findings)
