"""An application's tasks."""

from __future__ import annotations

import math
from collections.abc import Generator, Iterable, Sequence
from datetime import datetime
from decimal import Decimal
from typing import Any

from devart._application.api import Api, given, segment
from devart._application.derived_keys import start_once
from devart._application.ending import Ending
from devart._application.events import Events, Question, StreamEvent
from devart._core import arguments
from devart._core.errors import NoResult
from devart._core.floats import with_floats
from devart._core.models import TaskRecord
from devart._core.usd import estimated_usd
from devart._transport.answers import read_answer
from devart._turns.files import TaskFile, Uploads
from devart._worker.tracing import traceparent_for_child

_MAX_TITLE_CHARACTERS = 500
_UNFILTERED: Any = object()


class TaskHandle:
    """A task, as an application sees it.

    Attributes:
        id: the task's UUID.
        record: its state when it was last read by `refresh`, `result` or `cancel`.
    """

    def __init__(self, api: Api, row: Any) -> None:
        self.record = TaskRecord.from_json(row)
        self.id = self.record.id
        self._api = api
        self._path = f"/api/tasks/{self.id}"

    def __repr__(self) -> str:
        return f"<TaskHandle {self.id}>"

    def refresh(self) -> TaskRecord:
        """Read the task's current state."""
        self.record = self._api.get(self._path, TaskRecord.from_json)
        return self.record

    def result(self, timeout: float | None = None) -> Any:
        """Wait until the task has ended, and return its result.

        Raises:
            NoResult: it failed, or was cancelled or skipped.
            TimeoutError: it has not ended after `timeout` seconds. It goes on.
        """
        [row] = self._ending(timeout).run()
        return self._result_in(row)

    def stream(self, after: str | None = None) -> Generator[StreamEvent]:
        """Yield the task's events until it ends, reconnecting as needed. Leaving cancels nothing.

        Args:
            after: the `cursor` of an earlier event; None starts at the first chunk.
        """
        return Events(self._api, self.id, after).run()

    def question(self) -> Question | None:
        """Return the open question, if there is one."""
        return self._api.get(f"{self._path}/output", _open_question)

    def answer(self, question: Question | str, answer: object) -> None:
        """Answer a question, given as a `Question` or by its id. An approval takes True or False.

        Raises:
            Conflict: it was already answered, has expired or was withdrawn.
            InvalidArgument: the answer does not fit the schema. The question stays open.
        """
        which = segment("question", question.id if isinstance(question, Question) else question)
        self._api.post(f"{self._path}/questions/{which}/answer", {"answer": answer}, bool)

    def cancel(self, reason: str | None = None, *, descendants: bool = True) -> None:
        """Cancel the task, and by default its descendants. Raises `Conflict` if it has ended."""
        body = {"reason": reason, "descendants": arguments.flag("descendants", descendants)}
        self.record = self._api.post(f"{self._path}/cancel", body, TaskRecord.from_json)

    def access_token(self, expires_in: float = 900) -> str:
        """Return a token with which a browser reads this task's output, answers and cancels.

        Args:
            expires_in: seconds, up to a day.
        """
        seconds = math.ceil(arguments.seconds("expires_in", expires_in, least=1, most=86_400))
        path, body = f"{self._path}/access-token", {"expires_in_seconds": seconds}
        return str(self._api.call("POST", path, body, read=lambda it: it["token"]))

    def files(self, kind: str = "output") -> list[TaskFile]:
        """Return the task's `output` or `input` files, sorted by name."""
        return self._api.files.of(self.id, kind)

    def read_file(self, file: str | TaskFile) -> bytes:
        """Download an output file by its name, or a file from `files`."""
        if not isinstance(file, TaskFile):
            file = self._api.files.named(self.id, "output", file)
        return self._api.files.download(file)

    def _ending(self, timeout: float | None) -> Ending:
        return Ending(self._api, self._path, timeout, long_poll=True)

    def _result_in(self, row: Any) -> Any:
        task = self.record = read_answer(TaskRecord.from_json, row)
        if task.status != "DONE":
            cause = f": {task.last_error}" if task.last_error else ""
            raise NoResult(f"task {task.id} is {task.status}{cause}", code=task.status.lower())
        return task.result


class Tasks:
    """Creates and finds tasks: `app.tasks`."""

    def __init__(self, api: Api) -> None:
        self._api = api

    def create(  # noqa: PLR0913 - the fields of a task
        self,
        title: str,
        *,
        capability: str | Iterable[str] = (),
        customer: str | None = None,
        conversation: str | None = None,
        budget_usd: Decimal | int | str | float | None = None,
        files: Uploads = (),
        description: str | None = None,
        payload: object = None,
        priority: str | None = None,
        run_at: datetime | None = None,
        max_retries: int | None = None,
        timeout_seconds: int | None = None,
        concurrency_key: str | None = None,
        concurrency_limit: int | None = None,
        key: str | None = None,
        replaces: str | None = None,
        on_question: str | None = None,
        lease_seconds: int | None = None,
        untrusted: bool = False,
        last_turn: str | None = None,
    ) -> TaskHandle:
        """Create a task. It continues the current OpenTelemetry trace.

        Args:
            title: the customer's message. Unless you give a description, the description gets all
                of it and the title its first 500 characters. A handler reads `task.message`.
            capability: one or several capabilities that the agent needs.
            customer: your id of the customer, for budgets and cost reports.
            conversation: your id of the conversation, whose tasks run in order.
            budget_usd: the most that the task and its children may spend.
            files: input files of up to 25 MiB each: a list of paths, or a dict of names to bytes,
                text or a `Path`.
            description: see `Client.create_task`, as for the next seven.
            payload: the task's input.
            priority: CRITICAL, HIGH, MEDIUM or LOW.
            run_at: the earliest start.
            max_retries: retries after the first attempt.
            timeout_seconds: the time limit of one attempt.
            concurrency_key: tasks with the same key share a limit. Not with `conversation`.
            concurrency_limit: the most tasks of that key that run at once.
            key: an idempotency key: another call with it returns the same task. In a handler, None
                derives one from the arguments, so that a later attempt gets the same task.
            replaces: the id of an earlier turn. This one replaces it and those after it.
            on_question: `wait` for the answer to an earlier turn's open question, which is the
                default, or `decline` it.
            lease_seconds: a shorter lease for this turn, so that a crash is noticed sooner.
            untrusted: whether its content is untrusted input, such as an incoming email. Its `once`
                calls then need approval.
            last_turn: with `replaces`, the id of the last turn that the customer has seen. A later
                one raises `Conflict`.

        Raises:
            Conflict: the key was used with other arguments, or a turn cannot be replaced now.
            InvalidArgument: for example, the conversation belongs to another customer.
        """
        arguments.text("title", title)
        if description is None:
            title, description = title.strip()[:_MAX_TITLE_CHARACTERS], title
        capabilities = [capability] if isinstance(capability, str) else capability
        body = {
            "title": title,
            "required_capabilities": arguments.names("capability", capabilities),
            "customer": customer,
            "conversation": conversation,
            "budget_usd": estimated_usd("budget_usd", budget_usd),
            "description": description,
            "payload": payload,
            "priority": priority,
            "run_at": arguments.moment("run_at", run_at),
            "max_retries": max_retries,
            "timeout_seconds": timeout_seconds,
            "concurrency_key": concurrency_key,
            "concurrency_limit": concurrency_limit,
            "replaces": replaces,
            "last_turn": last_turn,
            "on_question": on_question,
            "lease_seconds": lease_seconds,
            "untrusted": arguments.flag("untrusted", untrusted) or None,
        }
        uploads = self._api.files.upload_inputs(files)
        request = given({**body, "files": list(uploads) or None})

        def start(key: str) -> TaskHandle:
            trace = traceparent_for_child(None)
            return self._api.post("/api/tasks", request, self._handle, key, trace)

        if key is not None:
            return start(key)
        content = self._api.transport.encode([given(body), list(uploads.values())])
        return start_once("this task", content, start)

    def get(self, task_id: str) -> TaskHandle:
        """Return a task by its id, or raise `NotFound`."""
        return self._api.get(f"/api/tasks/{segment('task_id', task_id)}", self._handle)

    def transcripts(
        self, conversation: str, *, customer: str = _UNFILTERED, limit: int | None = None
    ) -> Sequence[dict[str, Any]]:
        """Return a conversation's turns as its customer saw them, oldest first.

        They are plain JSON, which `uiMessages` of `devart/ai-sdk` takes in the browser.

        Args:
            conversation: your id of the conversation.
            customer: with it, the conversation of another customer is empty.
            limit: how many of the latest turns to return; None for all.
        """
        filters = {"conversation": arguments.identifier("conversation", conversation)}
        if customer is not _UNFILTERED:
            filters["customer"] = arguments.identifier("customer", customer)
        return self._api.pages("/api/transcripts", filters, with_floats, limit)[::-1]

    def list(
        self,
        *,
        customer: str = _UNFILTERED,
        conversation: str = _UNFILTERED,
        status: str | None = None,
        workflow_run_id: str = _UNFILTERED,
        limit: int | None = 50,
    ) -> list[TaskHandle]:
        """Return the tasks that match all filters, newest first. `limit=None` returns all.

        Raises:
            TypeError, ValueError: an id is None or empty. Ignoring it would list the tasks of all
                customers.
        """
        ids = {
            "customer": customer,
            "conversation": conversation,
            "workflow_run_id": workflow_run_id,
        }
        filters = {
            name: arguments.identifier(name, it)
            for name, it in ids.items()
            if it is not _UNFILTERED
        }
        return self._api.pages("/api/tasks", {**filters, "status": status}, self._handle, limit)

    def _handle(self, row: Any) -> TaskHandle:
        return TaskHandle(self._api, row)


def _open_question(output: Any) -> Question | None:
    return Question.from_json(output["question"]) if output["question"] else None
