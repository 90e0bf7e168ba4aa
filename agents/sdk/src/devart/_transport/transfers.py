"""Request bodies that stream a file to or from the API, and can be sent again."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

_CHUNK_BYTES = 256 * 1024


@dataclass(frozen=True)
class Upload:
    """Sends a file."""

    path: Path

    def __iter__(self) -> Iterator[bytes]:
        with self.path.open("rb") as file:
            while chunk := file.read(_CHUNK_BYTES):
                yield chunk


@dataclass(frozen=True)
class Download:
    """Sends nothing, and writes the response to a file."""

    path: Path
