"""A handler's calls for one turn of a conversation."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, Literal

from devart._core import arguments
from devart._core.errors import StepRefused
from devart._core.floats import with_floats
from devart._core.json_form import marked
from devart._core.models import Task
from devart._core.task_in_hand import given_or_in_hand
from devart._steps.durable import Durable, _wait_key, _whole_seconds
from devart._transport.pages import read_pages
from devart._transport.transport import Patience
from devart._turns.files import Content, Files, TaskFile
from devart._turns.model_input import ModelInput

_ALL_TURNS = 2**31 - 1


@dataclass(frozen=True)
class Turn:
    """An earlier task of a conversation, with its input, its result and its files."""

    title: str
    result: Any
    description: str | None = None
    payload: Any = None
    files: tuple[TaskFile, ...] = ()
    task_id: str = ""

    @property
    def message(self) -> str:
        """The description, or else the title."""
        return self.description or self.title

    @classmethod
    def from_json(cls, row: Mapping[str, Any]) -> Turn:
        """Parse a response."""
        return cls(
            title=row["title"],
            result=with_floats(row["result"]),
            description=row["description"],
            payload=with_floats(row["payload"]),
            files=tuple(map(TaskFile.from_json, row["files"])),
            task_id=row["task_id"],
        )


class Turns(Durable):
    """Questions, history and files. A part of `Client`."""

    _patience: Patience

    def ask(
        self,
        text: str,
        *,
        key: str | None = None,
        schema: Mapping[str, Any] | None = None,
        timeout: float = 86_400,
        task: Task[Any] | None = None,
    ) -> Any:
        """Ask the customer a question and return the answer, or None if it expires or is declined.

        This is a wait, and raises as `wait_for_event` does. It also works inside a tool, unless
        the tool has `approval` or `effect="once"`.

        Args:
            text: up to 10,000 characters.
            key: identifies the question in place of its text, which can then change between
                attempts. A question with another schema is always asked again.
            schema: a JSON Schema for the answer; None for a string.
            timeout: in seconds.
            task: None for the running handler's task.
        """
        if not (schema is None or isinstance(schema, Mapping)):
            raise TypeError("schema must be a dict, such as Model.model_json_schema()")
        task = given_or_in_hand(task)
        if any(work.is_once for work in task.attempt_state.enclosing()):
            raise task.attempt_state.interrupt(
                StepRefused(
                    'ask() cannot wait inside a tool or step with approval or effect="once", which '
                    "would have to run twice: ask before the tool or step, and pass it the answer"
                )
            )
        question = {
            "text": arguments.text("text", text),
            "schema": marked(self.json_form(schema, "schema")),
        }
        identity = question
        if key is not None:
            identity = {"key": arguments.identifier("key", key), "schema": question["schema"]}
        digest = hashlib.sha256(json.dumps(identity, sort_keys=True, default=str).encode())
        question["expires_in_seconds"] = _whole_seconds(timeout)
        try:
            question["step"] = _wait_key(task, f"question {digest.hexdigest()[:16]}")
        except StepRefused as error:
            raise StepRefused(
                "ask() repeats a question in a thread, asyncio task or process, where the order "
                'can differ on replay: give each call its own key, such as key=f"confirm {number}"'
            ) from error
        return with_floats(self._outcome(task, question, "questions").get("answer"))

    def history(self, limit: int | None = None, *, task: Task[Any] | None = None) -> list[Turn]:
        """Return the conversation's earlier DONE turns, oldest first, the same in every attempt.

        Args:
            limit: how many of the latest turns to return; None for all.
            task: None for the running handler's task.
        """
        task = given_or_in_hand(task)
        path, body = f"/api/tasks/{task.id}/history", {"lease_token": task.lease_token}
        turns = read_pages(lambda at: self._call("POST", path, body | at), Turn.from_json, limit)
        return turns[::-1]

    def model_input(
        self,
        limit: int | Literal["auto"] | None = "auto",
        *,
        max_bytes: int | None = None,
        max_media_bytes: int | None = None,
        reasoning: bool | None = None,
        task: Task[Any] | None = None,
    ) -> list[Any]:
        """Return the conversation as the `input` of the Responses API, ending with this message.

        Earlier turns have their text, tool calls, results and files. Those that were stopped or
        failed are included, and replaced ones are not. Large results are shortened, and old turns
        are dropped.

        Args:
            limit: how many of the latest earlier turns to include, if they fit; None for all. The
                default is up to 50, dropped in blocks so that the provider can cache the prompt.
            max_bytes: the size limit of the earlier turns' text, from 10,000 to 16 MiB; None for
                256 KiB.
            max_media_bytes: the size limit of the prompt's images and PDFs, of which the task's
                own come first; None for 16 MiB.
            reasoning: whether every step of the assistant has reasoning; None if the model has
                sent it as plain text.
            task: None for the running handler's task.
        """
        task = given_or_in_hand(task)
        path, body = f"/api/tasks/{task.id}", {"lease_token": task.lease_token}
        limits = {"max_turns": None, "max_bytes": max_bytes, "max_media_bytes": max_media_bytes}
        if limit != "auto":
            turns = _ALL_TURNS if limit is None else arguments.whole("limit", limit, 0)
            limits["max_turns"] = min(turns, _ALL_TURNS)
        history = self._call("POST", f"{path}/model-history", {**body, **limits})
        builder = ModelInput(self._file_routes().download)
        return builder.of(history, task.message, self.files(task=task), reasoning)

    def customer(self, *, task: Task[Any] | None = None) -> str | None:
        """Return the application's id of the task's customer, if it has one."""
        path = f"/api/tasks/{given_or_in_hand(task).id}"
        customer: str | None = self._call("GET", path, None, read=lambda it: it.get("customer"))
        return customer

    def files(self, *, task: Task[Any] | None = None) -> list[TaskFile]:
        """Return the task's input files, sorted by name."""
        return self._file_routes().of(given_or_in_hand(task).id, "input")

    def read_file(self, file: str | TaskFile, *, task: Task[Any] | None = None) -> bytes:
        """Download an input file by its name, or a file from `files` or `history`.

        Raises:
            NotFound: there is no such file.
        """
        if not isinstance(file, TaskFile):
            file = self._file_routes().named(given_or_in_hand(task).id, "input", file)
        return self._file_routes().download(file)

    def write_file(
        self,
        name: str,
        content: Content,
        *,
        content_type: str | None = None,
        task: Task[Any] | None = None,
    ) -> TaskFile:
        """Store an output file, which the customer can download. It replaces one of the same name.

        Args:
            name: a relative path such as `reports/may.csv`.
            content: bytes, text or a `Path` to read, up to 25 MiB.
            content_type: None guesses it from the name.
            task: None for the running handler's task.

        Raises:
            InvalidArgument: the name is invalid, or the task's files are over their limit.
            LeaseLost: the task's lease was lost.
        """
        task = given_or_in_hand(task)
        headers = {"X-Lease-Token": task.lease_token}
        if content_type is not None:
            headers["Content-Type"] = content_type
        return self._file_routes().upload(f"/api/tasks/{task.id}/files", name, content, headers)

    def _file_routes(self) -> Files:
        return Files(self._call, self._patience)
