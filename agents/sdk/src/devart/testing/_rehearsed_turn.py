"""The test harness's stream, files and history."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Mapping, Sequence
from typing import Any
from urllib.parse import parse_qs, urlsplit

from devart._core.errors import error_from_problem
from devart._turns.files import guessed_type
from devart.testing._rehearsed_history import model_history

ROUTES = re.compile(r"/api/(files\?.*|tasks/[^/]+/(history|model-history|files.*))")


class RehearsedStream:
    """Keeps the latest attempt's chunks, and those of the steps and tools that it may replay."""

    def __init__(self) -> None:
        self.chunks: list[Any] = []
        self.by_scope: dict[str, list[Any]] = {}

    def write(self, item: Mapping[str, Any]) -> None:
        """Add a chunk, or the chunks of replayed work."""
        chunks = [item["chunk"]] if "chunk" in item else self.by_scope[item["replay"]]
        self.chunks += chunks
        for scope in item.get("within", ()):
            self.by_scope.setdefault(scope, []).extend(chunks)


class RehearsedTurn:
    """Responds to `ROUTES` as the API does."""

    def __init__(self, history: Sequence[object], inputs: Mapping[str, bytes | str]) -> None:
        self.outputs: dict[str, bytes] = {}
        self._history = history
        self._contents: dict[str, bytes] = {}
        self._inputs = [
            self._store("input", name, content.encode() if isinstance(content, str) else content)
            for name, content in inputs.items()
        ]

    def respond(self, path: str, body: Mapping[str, Any]) -> Any:
        """Return the response to a request."""
        url = urlsplit(path)
        if url.query:
            [name] = parse_qs(url.query, keep_blank_values=True)["name"]
            kind = "input" if url.path == "/api/files" else "output"
            return self._store(kind, name, body["archive"])
        match url.path.split("/")[4:]:
            case ["history"]:
                return {"items": self._history[::-1]}
            case ["model-history"]:
                return model_history(self._history, body)
            case ["files"]:
                return {"items": self._inputs}
            case ["files", file_id] if file_id in self._contents:
                return self._contents[file_id]
        raise error_from_problem(404, {"detail": "a test has only the files in input_files"})

    def _store(self, kind: str, name: str, content: bytes) -> dict[str, Any]:
        parts = name.split("/")
        is_path = {"", ".", ".."} & set(parts) or (kind == "input" and len(parts) > 1)
        length = len(name if kind == "input" else name.encode())
        if is_path or re.search(r"[\\\0-\x1f\x7f]", name) or length > 255:
            raise error_from_problem(422, {"detail": f"invalid name {name!r}", "field": "name"})
        name = _shortened(name)
        file_id = hashlib.sha256(f"{kind} {name}".encode()).hexdigest()
        self._contents[file_id] = content
        if kind == "output":
            self.outputs[name] = content
        return {
            "id": file_id,
            "task_id": "rehearsal",
            "kind": kind,
            "name": name,
            "content_type": guessed_type(name),
            "size": len(content),
        }


def _shortened(name: str) -> str:
    if len(name.encode()) <= 255:
        return name
    extension = "".join(re.findall(r"\.[0-9A-Za-z]{1,16}$", name))
    ending = f"-{hashlib.sha256(name.encode()).hexdigest()[:8]}{extension}"
    return name.encode()[: 255 - len(ending)].decode(errors="ignore") + ending
