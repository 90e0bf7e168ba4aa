"""A folder of `sql/idempotent` calls only functions of the folders below it in `ORDER`.

`BASELINE` lists the exceptions, and only shrinks: a call that is gone must be deleted from it.
Calls in strings and through native code are not seen.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

import sql_text
from repository import Finding, files, read, report

BASELINE = "tests/check/sql_folders.txt"

# From the bottom to the top.
ORDER = """
    system access projects outbox privileges
    tasks money approvals
    costs agents rate_limits retention recovery steps
    gateway applications replay search traces policies
    webhooks telegram slack rabbitmq github knowledge tools views sandboxes workspaces
    coding workflows marketplace keys deliveries erasure config maintenance comments
""".split()  # noqa: SIM905 - a list of words

_DEFINITION = re.compile(r"\bcreate\s+(?:or\s+replace\s+)?(?:function|procedure)\s+([\w.]+)")
# These statements name a function without calling it.
_MENTION = re.compile(r"\b(?:drop|alter|on)\s+(?:function|procedure)\b[^;]*")
# A space before the parenthesis marks a table, which can share its name with a function.
_CALL = re.compile(r"\b(\w+\.\w+)\(")


def _folder(path: str) -> str:
    return path.split("/")[2]


def upward_calls(sources: dict[str, str]) -> dict[str, Finding]:
    """Return one call for each "folder function" that goes upward, given the SQL of each path."""
    code = {path: sql_text.code(sql) for path, sql in sources.items()}
    levels: dict[str, int] = {}
    for path, sql in code.items():
        for name in _DEFINITION.findall(sql):
            levels[name] = min(levels.get(name, len(ORDER)), ORDER.index(_folder(path)))
    calls: dict[str, Finding] = {}
    for path, sql in code.items():
        caller = _folder(path)
        lines = _MENTION.sub(lambda match: "\n" * match[0].count("\n"), sql).splitlines()
        for number, line in enumerate(lines, 1):
            for name in _CALL.findall(line):
                if levels.get(name, -1) > ORDER.index(caller):
                    problem = f"{name} is in {ORDER[levels[name]]}/, which is above {caller}/"
                    calls.setdefault(f"{caller} {name}", Finding(path, number, problem))
    return calls


def findings() -> Iterator[Finding]:
    """Find new upward calls, and outdated lines of the baseline."""
    paths = list(files("sql/idempotent/*/*.sql"))
    unlisted = {_folder(path): path for path in paths if _folder(path) not in ORDER}
    for folder, path in unlisted.items():
        yield Finding(path, 1, f"add {folder} to ORDER in tests/check/sql_folders.py")
    if unlisted:
        return
    calls = upward_calls({path: read(path) or "" for path in paths})
    for number, line in enumerate((read(BASELINE) or "").splitlines(), 1):
        if not line.startswith("#") and calls.pop(line, None) is None:
            yield Finding(BASELINE, number, f"{line}: no such upward call, so delete this line")
    yield from calls.values()


if __name__ == "__main__":
    report(findings)
