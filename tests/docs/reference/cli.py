"""The CLI reference: `--help` of `devart` and of each of its subcommands."""

from __future__ import annotations

import os
import re
import subprocess
from collections.abc import Iterator

from pages import code

# A command is listed with two spaces of indentation, under a heading that ends in a colon.
_LISTED = re.compile(r"^  ([a-z][a-z-]*)(?:  |$)", re.MULTILINE)


def _help(command: list[str]) -> str | None:
    # clap prints the values of environment variables, so pass none.
    environment = {"PATH": os.environ["PATH"]}
    result = subprocess.run(
        [*command, "--help"], capture_output=True, text=True, env=environment, check=False
    )
    is_its_own = f"Usage: {' '.join(command)}" in result.stdout
    return result.stdout if result.returncode == 0 and is_its_own else None


def _describe(command: list[str], text: str) -> Iterator[str]:
    yield f"{'#' * max(len(command), 2)} {' '.join(command)}"
    yield code("text", text)
    for name in dict.fromkeys(_LISTED.findall(text)):
        if name != "help" and (found := _help([*command, name])):
            yield from _describe([*command, name], found)


def blocks() -> Iterator[str]:
    """Describe every command."""
    text = _help(["devart"])
    if text is None:
        raise SystemExit("`devart --help` failed")
    yield from _describe(["devart"], text)
