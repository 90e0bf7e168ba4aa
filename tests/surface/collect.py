"""Prints the public surface of devart, one line per object: `kind name: member | member`.

Usage: collect.py PSQL DATABASE_URL PROGRAMS_DIRECTORY REPOSITORY, with a Python that has the SDK.
A release records its output as `<version>.txt`.
"""

from __future__ import annotations

import importlib
import inspect
import json
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

Entry = tuple[str, str]

_SDK_MODULES = ("devart", "devart.testing")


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
    for name, schema in document["components"]["schemas"].items():
        for part in [schema, *schema.get("allOf", [])]:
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


def main(psql: str, url: str, programs: str, repository: str) -> None:
    """Print the surface in a stable order."""
    surface: dict[str, set[str]] = {}
    for name, member in (
        *database(psql, url),
        *routes(Path(programs)),
        *commands(Path(programs, "devart")),
        *variables(Path(repository)),
        *sdk(),
    ):
        surface.setdefault(name, set()).add(member)
    for name, members in sorted(surface.items()):
        print(f"{name}: {' | '.join(sorted(members))}")


if __name__ == "__main__":
    main(*sys.argv[1:])
