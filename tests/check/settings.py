"""Each setting that a service reads from its environment is named in `.env.example`."""

from __future__ import annotations

import re
from collections.abc import Iterator

from repository import Finding, files, read, report

_EXAMPLE = ".env.example"
# As clap has it: #[arg(long, env = "API_BIND")]
_READ = re.compile(r'\benv = "([A-Z][A-Z0-9_]*)"')
_NAME = re.compile(r"[A-Z][A-Z0-9_]*")


def in_text(path: str, text: str, named: set[str]) -> Iterator[Finding]:
    """Find the settings in a program's text that are not among those named."""
    for number, line in enumerate(text.splitlines(), 1):
        for setting in _READ.findall(line):
            if setting not in named:
                yield Finding(path, number, f"{setting} is not in {_EXAMPLE}")


def findings() -> Iterator[Finding]:
    """Find settings that are described nowhere."""
    named = set(_NAME.findall(read(_EXAMPLE) or ""))
    for path in files("services/*.rs", "dev/*.rs"):
        yield from in_text(path, read(path) or "", named)


if __name__ == "__main__":
    report(findings)
