"""Compares the names of this version with those that the last release documented.

Usage: collect.py record|check PSQL DATABASE_URL PROGRAMS_DIRECTORY REPOSITORY, with a Python that
has the SDK. `record` prints the documented names, one line per object:
`kind name: member | member`. A release stores them as `released.txt`. `check` prints those of that
file that are gone without an upgrade step.
"""

from __future__ import annotations

import importlib
import inspect
import itertools
import json
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

Entry = tuple[str, str]

_SDK_MODULES = ("devart", "devart.testing")
_USER_DOCS = ("README.md", ".env.example", "docs/guides/*", "docs/operations/*", "docs/reference/*")
# Their reference is the OpenAPI document, from which they are read.
_ALWAYS_DOCUMENTED = ("route ", "schema ")


def _output(*command: str | Path) -> str:
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


def database(psql: str, url: str) -> Iterator[Entry]:
    """List functions with their arguments, columns, enum labels and settings."""
    query = Path(__file__).with_name("catalog.sql")
    for row in _output(psql, "-XAtq", "-v", "ON_ERROR_STOP=1", "-f", query, url).splitlines():
        name, _, member = row.partition("|")
        yield name, member


def routes(programs: Path) -> Iterator[Entry]:
    """List the API's routes with their parameters, and the fields of its schemas."""
    document = json.loads(_output(programs / "devart-api", "openapi"))
    for path, operations in document["paths"].items():
        for method, operation in operations.items():
            route = f"route {re.sub(r'{[^}]*}', '{}', path)}"
            yield route, method
            for parameter in operation.get("parameters", []):
                if parameter.get("in") == "query":
                    yield route, f"{method} {parameter['name']}"
    schemas = document["components"]["schemas"]
    for name, schema in schemas.items():
        parts = [schema]
        while parts:
            part = parts.pop()
            parts.extend(part.get("allOf", []))
            if "$ref" in part:
                parts.append(schemas[part["$ref"].rpartition("/")[2]])
            for field in part.get("properties", {}):
                yield f"schema {name}", field


def commands(program: Path, words: tuple[str, ...] = ()) -> Iterator[Entry]:
    """List a command's flags, and those of the commands below it."""
    text = _output(program, *words, "--help")
    for flags in re.findall(r"^ {2,6}((?:-\w, )?--[\w-]+)", text, re.MULTILINE):
        for flag in flags.split(", "):
            yield " ".join(("command devart", *words)), flag
    for word in re.findall(r"^  ([a-z][a-z-]*)  ", text, re.MULTILINE):
        if word != "help":
            yield from commands(program, (*words, word))


def variables(repository: Path) -> Iterator[Entry]:
    """List the environment variables that the programs declare or `.env.example` names."""
    for file in repository.glob("services/**/*.rs"):
        for name in re.findall(r'\benv = "([A-Z][A-Z0-9_]*)"', file.read_text()):
            yield f"declared variables {name.partition('_')[0]}", name
    example = (repository / ".env.example").read_text()
    for name in re.findall(r"^#? ?([A-Z][A-Z0-9_]*)=", example, re.MULTILINE):
        yield f"documented variables {name.partition('_')[0]}", name


def sdk() -> Iterator[Entry]:
    """List the SDK's public names, their public members, and the arguments of both."""
    for module in map(importlib.import_module, _SDK_MODULES):
        for name in module.__all__:
            yield f"python {module.__name__}", name
            key, thing = f"python {module.__name__}.{name}", getattr(module, name)
            yield from ((key, f"({argument})") for argument in _arguments(thing))
            if inspect.isclass(thing):
                yield from ((key, member) for member in _members(thing))


def _members(cls: type) -> Iterator[str]:
    own = [base for base in cls.__mro__ if base.__module__.startswith("devart")]
    for name in {name for base in own for name in vars(base) if not name.startswith("_")}:
        yield name
        yield from (f"{name}({argument})" for argument in _arguments(getattr(cls, name, None)))


def _arguments(thing: Any) -> list[str]:
    function = thing.__init__ if inspect.isclass(thing) else thing
    if not inspect.isfunction(function):
        return []
    names = inspect.signature(function).parameters
    return [name for name in names if name != "self" and not name.startswith("_")]


def _words(text: str) -> set[str]:
    return set(re.findall(r"[\w-]+", text))


def _names(entry: Entry) -> tuple[str, str]:
    """Return the words by which a reader knows an object and its member."""
    name, member = entry
    of_object = re.findall(r"[\w-]+", name)[-1]
    if name.startswith("function "):
        argument = re.match(r"\$\d+ (\w+)", member)
        return of_object, argument[1] if argument else of_object
    of_member = re.findall(r"[\w-]+", member)[-1]
    is_group = name == "settings" or " variables " in name or name[7:] in _SDK_MODULES
    return of_member if is_group else of_object, of_member


def documented(surface: set[Entry], repository: Path) -> Iterator[str]:
    """List the entries whose names the user docs show, in the format of `released.txt`."""
    pages = (page for pattern in _USER_DOCS for page in repository.glob(pattern))
    words = _words(" ".join(page.read_text() for page in pages))
    shown = (
        it for it in surface if it[0].startswith(_ALWAYS_DOCUMENTED) or words.issuperset(_names(it))
    )
    for name, entries in itertools.groupby(sorted(shown), key=lambda it: it[0]):
        yield f"{name}: {' | '.join(member for _, member in entries)}"


def removed_without_a_step(surface: set[Entry], repository: Path) -> Iterator[str]:
    """List the released entries that are gone, unless the newest upgrade steps name them."""
    page = (repository / "docs/operations/upgrade.md").read_text()
    steps = page.split("\n## From ")[1]
    announced = _words(" ".join(re.findall(r"`([^`]+)`", steps)))
    objects = {name for name, _ in surface}
    for line in Path(__file__).with_name("released.txt").read_text().splitlines():
        name, _, members = line.partition(": ")
        for member in members.split(" | "):
            of_object, of_member = _names((name, member))
            is_announced = (of_member if name in objects else of_object) in announced
            if (name, member) not in surface and not is_announced:
                yield f"{name}: {member}"


def main(action: str, psql: str, url: str, programs: str, repository: str) -> None:
    """Print the lines of `action`."""
    surface = {
        *database(psql, url),
        *routes(Path(programs)),
        *commands(Path(programs, "devart")),
        *variables(Path(repository)),
        *sdk(),
    }
    lines = {"record": documented, "check": removed_without_a_step}[action]
    for line in lines(surface, Path(repository)):
        print(line)


if __name__ == "__main__":
    main(*sys.argv[1:])
