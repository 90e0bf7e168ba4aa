"""Keeping the credentials in a repository's configuration out of the record."""

from __future__ import annotations

import re
from collections.abc import Iterator

PLACEHOLDER = b"credential-not-recorded"

_CONFIG = re.compile(r"/\.git/((modules|worktrees)/.+/)?config(\.worktree)?$")
# A long user name without a password is a token.
_IN_URL = re.compile(rb"(?i)(https?://)(?:[^/\s:]*:[^/\s]*|[^/\s]{20,})@")
_IN_HEADER = re.compile(rb"(?i)^(\s*extraheader\s*=)\s*\S.*")


def is_config(path: str) -> bool:
    """Return whether an absolute path is the configuration of a repository."""
    return _CONFIG.search(path) is not None


def redact(config: bytes) -> bytes:
    """Replace each credential with `PLACEHOLDER`."""
    return b"\n".join(map(_redact_line, config.split(b"\n")))


def refill(stored: bytes, current: bytes) -> bytes:
    """Undo `redact` with the credentials that the current configuration has for the same URLs."""
    known: dict[bytes, list[bytes]] = {}
    for key, line in _lines(current):
        known.setdefault(key, []).append(line)
    return b"\n".join((known.get(key) or [line]).pop(0) for key, line in _lines(stored))


def _redact_line(line: bytes) -> bytes:
    line = _IN_URL.sub(rb"\1" + PLACEHOLDER + b"@", line)
    return _IN_HEADER.sub(rb"\1 X-Devart: " + PLACEHOLDER, line)


def _lines(config: bytes) -> Iterator[tuple[bytes, bytes]]:
    """Yield each line after a key that has its URL. That of a header is in its section's name."""
    section = b""
    for line in config.split(b"\n"):
        if line.lstrip().startswith(b"["):
            section = line
        yield (section if _IN_HEADER.match(line) else b"") + _redact_line(line), line
