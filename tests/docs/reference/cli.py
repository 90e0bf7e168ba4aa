"""The CLI reference: `--help` of `devart` and of each of its subcommands."""

from __future__ import annotations

import os
import re
import subprocess
from collections.abc import Iterator

from pages import code, paragraph

# A command is listed with two spaces of indentation, under a heading that ends in a colon.
_LISTED = re.compile(r"^  ([a-z][a-z-]*)(?:  |$)", re.MULTILINE)
# An option of every command, with its description on the same line or indented below it.
_COMMON = re.compile(
    r"^ +(?:-h, --help|--project <NAME>\s+The project to work in).*\n(?:\s*^ {10}\S.*\n)*",
    re.MULTILINE,
)
# A list with an alias stays, since the alias appears nowhere else.
_SUBCOMMANDS = re.compile(r"^Commands:\n(?: (?!.*\[alias).*\n)+$", re.MULTILINE)


def _help(command: list[str]) -> str | None:
    # clap prints the values of environment variables, so pass none.
    environment = {"PATH": os.environ["PATH"]}
    result = subprocess.run(
        [*command, "--help"], capture_output=True, text=True, env=environment, check=False
    )
    is_its_own = f"Usage: {' '.join(command)}" in result.stdout
    return result.stdout if result.returncode == 0 and is_its_own else None


def _without_repeats(text: str) -> str:
    """Remove the common options, and the list of subcommands, which have their own sections."""
    text = _SUBCOMMANDS.sub("", _COMMON.sub("", text))
    text = re.sub(r"(?m)^Options:\n+(?=\S|\Z)", "", text)
    return re.sub(r"\n\s*\n", "\n\n", text)


def _describe(command: list[str], text: str) -> Iterator[str]:
    yield f"{'#' * max(len(command), 2)} {' '.join(command)}"
    yield code("text", _without_repeats(text) if command[1:] else text)
    for name in dict.fromkeys(_LISTED.findall(text)):
        if name != "help" and (found := _help([*command, name])):
            yield from _describe([*command, name], found)


def blocks() -> Iterator[str]:
    """Describe every command."""
    text = _help(["devart"])
    if text is None:
        raise SystemExit("`devart --help` failed")
    yield paragraph("The options `--project` and `--help` are shown only for `devart` itself.")
    yield from _describe(["devart"], text)
