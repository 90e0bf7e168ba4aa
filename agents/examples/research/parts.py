"""The parts of `workflow.yaml`: each is a task, and several agents may read at the same time."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import asdict
from pathlib import Path
from typing import Any

from model import Model
from report import write_report
from search import Passage, best_passages
from sources import Source, SourceError, load_sources

from devart import Task, TaskDeclined, TaskFailed

_PASSAGES_OF_A_TEXT = 2


class Parts:
    """Does what the payload's `part` names: plan, read or summary.

    Args:
        library: the folder below which a task may name a folder to read; None allows none.
        model: writes the answer; without one the report only quotes the passages.
    """

    def __init__(self, library: Path | None, model: Model | None = None) -> None:
        self._library = library
        self._model = model
        self._parts: dict[str, Callable[[Task], Any]] = {
            "plan": self._plan,
            "read": self._read,
            "summary": self._summary,
        }

    def handle(self, task: Task) -> Any:
        """Do one part; one that there is not is left to others."""
        part = self._parts.get(task.payload["part"])
        if part is None:
            raise TaskDeclined(f"there is no part {task.payload['part']!r}")
        return part(task)

    def _plan(self, task: Task) -> dict[str, list[str]]:
        return {"texts": [source.name for source in self._sources(task.payload)]}

    def _read(self, task: Task) -> list[dict[str, Any]]:
        payload = task.payload
        texts = [source for source in self._sources(payload) if source.name == payload["text"]]
        passages = best_passages(payload["question"], texts, _PASSAGES_OF_A_TEXT)
        if not passages:
            raise TaskFailed(f"{payload['text']} says nothing about it", retryable=False)
        return [asdict(passage) for passage in passages]

    def _summary(self, task: Task) -> dict[str, Any]:
        payload, question = task.payload, task.payload["question"]
        # What a text that failed has found is None.
        found = [passages for passages in payload["found"] if passages]
        passages = [Passage(**passage) for of_text in found for passage in of_text]
        answer = self._model.answer(task, question, passages) if self._model else None
        return write_report(question, passages, read=len(payload["found"]), answer=answer)

    def _sources(self, payload: dict[str, Any]) -> list[Source]:
        try:
            return load_sources(payload, self._library)
        except SourceError as error:
            raise TaskFailed(str(error), retryable=False) from error
