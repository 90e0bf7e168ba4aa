"""The client: one method for each thing that an agent may ask of the API."""

from __future__ import annotations

import asyncio
import dataclasses
import functools
import math
import os
import uuid
from collections.abc import Callable, Iterable, Mapping
from contextlib import AbstractContextManager, suppress
from datetime import datetime
from decimal import Decimal
from types import TracebackType
from typing import Any, NoReturn, TypeVar, cast
from urllib.parse import quote

from devart._core import arguments
from devart._core.errors import Conflict, DevartError, Forbidden, NotFound, ServerError
from devart._core.events import refuse_in_event_loop
from devart._core.json_form import Hook, json_form, marked
from devart._core.logs import get_logger
from devart._core.models import HeartbeatAnswer, Task, TaskRecord, TaskState
from devart._core.task_in_hand import task_in_hand
from devart._core.text import storable
from devart._core.threads import in_thread
from devart._core.usd import estimated_usd, exact_usd
from devart._github.proposals import Proposals
from devart._github.reviews import Reviews
from devart._logs.append import TaskLogs
from devart._logs.buffer import buffers
from devart._money.gateway import Gateway
from devart._money.late_settlements import LateSettlements
from devart._money.money import Money
from devart._sandbox.sandboxes import Sandboxes
from devart._steps.approvals import Approvals
from devart._steps.child_keys import child_without_key
from devart._steps.unbegun import unbegun_steps
from devart._streams.streams import Streams, flush_stream_before
from devart._tools import result_types
from devart._tools.tools import Tools
from devart._transport.answers import read_answer
from devart._transport.completions import Completions
from devart._transport.transport import Patience, Transport
from devart._turns.files import Uploads
from devart._turns.turns import Turns
from devart._worker.at_work import begin_to_consume, end_to_consume, of_agent, others_who_consume
from devart._worker.brake import Brake
from devart._worker.handler import Handler
from devart._worker.source import Pull, TaskSource
from devart._worker.tracing import traceparent_for_child
from devart._worker.worker import Worker
from devart._workspaces.recorder import recorder_of
from devart._workspaces.workspaces import Workspaces
from devart.knowledge import Knowledge

_log = get_logger("devart.client")

_T = TypeVar("_T")
_ClientT = TypeVar("_ClientT", bound="Client")

# A heartbeat that is late is worth less than the next one, so it is not repeated.
_HEARTBEAT_PATIENCE = Patience(answer_seconds=10.0, retry_seconds=0.0)
# Whoever gives a task back is about to leave, and the lease ends by itself.
_LEAVING_PATIENCE = Patience(answer_seconds=5.0, retry_seconds=5.0)
# A slot is also freed when its lease expires.
_SLOT_PATIENCE = Patience(answer_seconds=5.0, retry_seconds=0.0)
# Whoever connects to a broker tries again by itself.
_LOGIN_PATIENCE = Patience(answer_seconds=5.0, retry_seconds=0.0)
# The detail of a heartbeat may have 256 KiB.
_MAX_HEARTBEAT_LEASES = 5_000
_MAX_ERROR_CHARACTERS = 10_000
_MAX_TIMEOUT_SECONDS = 2_592_000
_OUTSIDE_ACTS = frozenset({"once", "publish", "egress"})


class Client(
    Money,
    Gateway,
    Proposals,
    Turns,
    Streams,
    Tools,
    Sandboxes,
    Knowledge,
    Reviews,
    Approvals,
    Brake,
    Workspaces,
    TaskLogs,
):
    """An agent's HTTP connection to devart. Thread-safe.

    Every call is safe to repeat and is retried with backoff when no response arrives. Any method
    can raise `Unauthorized`, `InvalidArgument`, or `Unavailable` after `retry_seconds`.

    Args:
        api_url: the API's address, such as `http://127.0.0.1:8080`.
        api_key: the key that `devart agent register` printed (`dva_...`), or a `task_token`.
        retry_seconds: how long a call retries when the API does not respond.
        json_hook: converts values that are not JSON serializable; see `json_form`.
        project: the name of the project. The key of another project gets `Forbidden`.
        volatile: the fields of tools' contexts that differ between attempts at the same work, such
            as `request_id`. A user is asked when any other field differs from the recorded call's.
            A tool's changes to variables and attributes with these names are not replayed.
        no_effect_errors: the classes of error that mean no effect in every tool; see `tool`.

    Raises:
        TypeError, ValueError: the URL, the key, `retry_seconds` or a proxy variable is invalid.
    """

    def __init__(
        self,
        api_url: str,
        api_key: str,
        *,
        retry_seconds: float = 30.0,
        json_hook: Hook | None = None,
        project: str | None = None,
        volatile: Iterable[str] = (),
        no_effect_errors: Iterable[type[Exception]] = (),
    ) -> None:
        if json_hook is not None:
            arguments.function("json_hook", json_hook)
        self._json_hook = json_hook
        self._volatile = frozenset(arguments.names("volatile", volatile))
        self._no_effect_errors = arguments.error_classes("no_effect_errors", no_effect_errors)
        api_url, api_key = arguments.api_url(api_url), arguments.api_key(api_key)
        self._transport = Transport(api_url, api_key, json_hook, arguments.project(project))
        self._patience = Patience(retry_seconds=arguments.seconds("retry_seconds", retry_seconds))
        self._late_settlements = LateSettlements(self._settle_late)
        self._service_ids: dict[str, str] = {}
        self._agent_id: str | None = None
        # By process: what ran before a fork runs in the other one.
        self._workers: dict[int, Worker] = {}
        self._completions: dict[int, Completions] = {}
        self._step_batches = {}
        self._senders = {}
        self._at_work = of_agent(api_url, api_key)
        self._closing = False

    def __reduce__(self) -> NoReturn:
        raise TypeError(
            "a client cannot be pickled because it holds a key and connections. Create one in "
            "the other process, for example with AgentSDK.from_env()"
        )

    def __enter__(self: _ClientT) -> _ClientT:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.close()

    def close(self) -> None:
        """Stop the agent and close the connections once running tasks and calls have finished.

        Later calls raise `RuntimeError`. Tasks claimed with `claim` are not requeued; their leases
        expire.
        """
        self._closing = True
        if (worker := self._running_worker()) is not None:
            worker.stop()
        else:
            self._close_connections()

    def _close_connections(self) -> None:
        if sender := self._senders.get(os.getpid()):
            sender.drain(_LEAVING_PATIENCE.retry_seconds)
        self._late_settlements.close()
        self._transport.close()

    def claim(self, max_tasks: int = 1, wait_seconds: int = 0) -> list[Task]:
        """Claim tasks that match the agent's capabilities, most urgent first.

        If the response is lost, the retry returns the same tasks and leases. A task that the SDK
        cannot parse is failed, and the others are returned.

        Args:
            max_tasks: 1 to 100.
            wait_seconds: how long to wait if the queue is empty, 0 to 30.

        Raises:
            Forbidden: the agent is deactivated.
            ServerError: the response, or every task in it, could not be parsed.
        """
        arguments.whole("max_tasks", max_tasks, 1, 100)
        arguments.whole("wait_seconds", wait_seconds, 0, 30)
        patience = Patience(
            # Each may have a large payload, and the line may be slow.
            wait_seconds + self._patience.answer_seconds + max_tasks,
            self._patience.retry_seconds,
        )
        body = {"max_tasks": max_tasks, "wait_seconds": wait_seconds}
        return self._readable(
            self._call("POST", "/api/tasks/claim", body, patience, _key(), read=_rows)
        )

    def start(self, task_id: str, key: str | None = None) -> Task | None:
        """Claim a specific task. Return None if it is not available to this agent.

        Args:
            task_id: the task's id.
            key: an idempotency key: another call with it returns the same lease.

        Raises:
            Forbidden: the agent is deactivated.
        """
        path = f"/api/tasks/{quote(arguments.identifier('task_id', task_id), safe='')}/start"
        try:
            answer = self._call("POST", path, {}, headers=_key("key", key), read=_row)
        except Conflict:
            return None
        return self._readable([answer])[0]

    def _readable(self, rows: list[Any]) -> list[Task]:
        """Read tasks; one that cannot be read is set aside, so that it harms no other."""
        tasks: list[Task] = []
        failure: ServerError | None = None
        for row in rows:
            try:
                tasks.append(read_answer(Task.from_json, row))
            except ServerError as error:
                self._set_aside(row, error)
                failure = error
        if failure is not None and not tasks:
            raise failure
        return tasks

    def _set_aside(self, row: Any, error: ServerError) -> None:
        members = row if isinstance(row, Mapping) else {}
        task_id, lease_token = members.get("task_id"), members.get("lease_token")
        _log.error("task %s cannot be read: %s", str(task_id), error)
        if not (isinstance(task_id, str) and isinstance(lease_token, str)):
            return
        body = {
            "lease_token": lease_token,
            "error": _error_text(f"this agent's SDK cannot read the task: {error.detail}"),
            "retryable": False,
        }
        path = f"/api/tasks/{quote(task_id, safe='')}/report-failure"
        headers = {"Idempotency-Key": f"failure-{quote(lease_token, safe='')}"}
        try:
            self._call("POST", path, body, _LEAVING_PATIENCE, headers)
        except DevartError as refusal:  # its lease will run out
            _log.error("could not fail the unreadable task %s: %s", task_id, refusal)

    def extend_lease(
        self, task: Task, seconds: int = 60, *, retry_seconds: float | None = None
    ) -> TaskState:
        """Extend the task's lease to `seconds` from now and update `task.lease_expires_at`.

        Args:
            task: a claimed task.
            seconds: 1 to 86,400.
            retry_seconds: overrides the client's setting for this call.

        Raises:
            LeaseLost: the task's lease was lost.
        """
        patience = self._patience
        if retry_seconds is not None:
            patience = Patience(10.0, arguments.seconds("retry_seconds", retry_seconds))
        body = {
            "lease_token": _token(task),
            "seconds": arguments.whole("seconds", seconds, 1, 86_400),
        }
        state = self._report(task.id, "POST", "extend-lease", body, patience=patience)
        if state.lease_expires_at is not None:
            task.lease_expires_at = state.lease_expires_at
        return state

    def give_back(self, task: Task) -> None:
        """Requeue a task without using a retry.

        Raises:
            LeaseLost: the task's lease was lost.
        """
        lease_token = _token(task)
        self._give_back(task.id, lease_token)
        task.reported = True
        task.attempt_state.note_reported()

    def _give_back(self, task_id: str, lease_token: str) -> None:
        # Given back it is nobody's, so a repetition would be refused; the key makes it find the
        # first answer.
        headers = {"Idempotency-Key": f"release-{lease_token}"}
        body = {"lease_token": lease_token}
        self._report(task_id, "POST", "release", body, headers, _LEAVING_PATIENCE)

    def free_slot(self, task: Task) -> None:
        """Report that the work on a task has stopped after its lease was lost.

        The next task of its concurrency key or conversation then starts without waiting for the
        lease to expire. `run` calls this when a handler returns.
        """
        path, body = f"/api/tasks/{task.id}/free-slot", {"lease_token": _token(task)}
        # These mean that no slot is kept.
        with suppress(Conflict, Forbidden, NotFound):
            self._call("POST", path, body, _SLOT_PATIENCE)

    def decline(self, task: Task, error: str, *, for_now: bool = False) -> TaskState:
        """Decline a task that this agent cannot handle; see `TaskDeclined`.

        Args:
            task: a claimed task.
            error: the reason, as for `report_failure`.
            for_now: the agent cannot handle it at the moment. The task is offered again later,
                whatever capabilities it requires.

        Returns:
            The new state: TODO for other agents, SCHEDULED with `run_at`, or FAILED.

        Raises:
            LeaseLost: the task's lease was lost.
        """
        body: dict[str, Any] = {"lease_token": _token(task), "error": _error_text(error)}
        if arguments.flag("for_now", for_now):
            body["for_now"] = True
        headers = {"Idempotency-Key": f"decline-{task.lease_token}"}
        return self._report_end(task, "POST", "decline", body, headers)

    def json_form(
        self,
        value: object,
        name: str = "the value",
        *,
        escape: bool = False,
        any_keys: bool = False,
    ) -> Any:
        """Convert a value to JSON types with this client's `json_hook`; see `json_form`."""
        return json_form(value, name, self._json_hook, escape=escape, any_keys=any_keys)

    def _is_plain(self, result: object) -> bool:
        return result_types.is_plain(result, decimals=True)

    def _typed_form(self, result: object) -> Any:
        return result_types.typed_form(result)

    def _from_typed_form(self, form: Any) -> Any:
        return result_types.from_typed_form(form)

    def complete(self, task: Task, result: object = None) -> TaskState:
        """Complete a task with a JSON-serializable result; see `json_form`.

        Concurrent calls share a request.

        Raises:
            LeaseLost: the task's lease was lost, and the result was not stored.
            TypeError, ValueError: `result` is not JSON serializable.
        """
        return self.update_task_status(task, "DONE", result=result)

    def update_task_status(
        self, task: Task, status: str, *, result: object = None, error: str | None = None
    ) -> TaskState:
        """End a task as DONE or as permanently FAILED. To allow a retry, use `report_failure`.

        If a handler calls this, its own return value or exception is not reported.

        Args:
            task: a claimed task.
            status: DONE or FAILED.
            result: with DONE, a JSON-serializable result.
            error: with FAILED, the error message.

        Raises:
            LeaseLost: the task's lease was lost, and nothing was stored.
            InvalidArgument: another status, a result with FAILED, or an error with DONE.
        """
        body: dict[str, Any] = {
            "status": arguments.text("status", status),
            "lease_token": _token(task),
        }
        if result is not None:
            body["result"] = marked(self.json_form(result, "result"))
        if error is not None:
            body["error"] = _error_text(error)
        elif status == "DONE":
            return self._complete_with_others(task, body)
        # Ending twice is refused but for DONE; the key makes a repetition find the first answer.
        headers = None if status == "DONE" else {"Idempotency-Key": f"status-{task.lease_token}"}
        return self._report_end(task, "PUT", "status", body, headers)

    def _own_completions(self) -> Completions:
        process = os.getpid()
        if process not in self._completions:
            self._completions.setdefault(process, Completions())
        return self._completions[process]

    def _complete_with_others(self, task: Task, body: dict[str, Any]) -> TaskState:
        item = {"task_id": task.id, "lease_token": task.lease_token, "result": body.get("result")}
        alone = functools.partial(self._report, task.id, "PUT", "status", body)
        with self._in_use():
            if recorder := recorder_of(task):
                recorder.complete(self)
            self._flush_before("/status", body)
            with task.attempt_state.reporting():
                state = self._own_completions().complete(item, self._call, alone)
                task.reported = True
        task.attempt_state.note_reported()
        return state

    def report_failure(
        self, task: Task, error: str, retryable: bool = True, retry_after: float | None = None
    ) -> TaskState:
        """Fail the current attempt of a task.

        Args:
            task: a claimed task.
            error: the error message. The first 10,000 characters are stored, with NUL and lone
                surrogates escaped.
            retryable: False fails the task permanently.
            retry_after: the minimum delay before the retry in seconds, up to a year.

        Returns:
            The new state: SCHEDULED with `run_at`, or FAILED if no retry is left.

        Raises:
            LeaseLost: the task's lease was lost.
        """
        pause = arguments.retry_after(retry_after)
        body = {
            "lease_token": _token(task),
            "error": _error_text(error),
            "retryable": arguments.flag("retryable", retryable),
            "retry_after_seconds": None if pause is None else math.ceil(pause),
        }
        # A failure ends the lease, so a repetition would be refused; the key makes it find the
        # first answer.
        return self._report_end(
            task, "POST", "report-failure", body, {"Idempotency-Key": f"failure-{task.lease_token}"}
        )

    def create_task(  # noqa: PLR0913 - as many as a task has fields
        self,
        title: str,
        *,
        parent: Task | None = None,
        description: str | None = None,
        priority: str | None = None,
        payload: object = None,
        required_capabilities: Iterable[str] = (),
        depends_on: Iterable[str] = (),
        needs_approval: bool = False,
        run_at: datetime | None = None,
        max_retries: int = 3,
        service_id: str | None = None,
        estimated_cost_usd: Decimal | int | str | None = None,
        timeout_seconds: int | None = None,
        concurrency_key: str | None = None,
        concurrency_limit: int | None = None,
        budget_usd: Decimal | int | str | float | None = None,
        files: Uploads = (),
        key: str | None = None,
        untrusted: bool = False,
    ) -> TaskRecord:
        """Create a task. An agent can create only children of a task that it is running.

        The child inherits the current OpenTelemetry span, or else the parent's trace context.

        Args:
            title: 1 to 500 characters.
            parent: the running task.
            description: up to 1 MiB.
            priority: CRITICAL, HIGH, MEDIUM or LOW; None inherits the parent's.
            payload: the task's input, up to 256 KiB of JSON.
            required_capabilities: only an agent with all of these can claim it.
            depends_on: ids of tasks that must be DONE first.
            needs_approval: whether it needs approval before it can be claimed.
            run_at: the earliest start, with a time zone.
            max_retries: retries after the first attempt, 0 to 100.
            service_id: the name or id of the service to bill.
            estimated_cost_usd: dollars to reserve on that service when the task is claimed. The
                task waits until the budget allows it. A float is refused.
            timeout_seconds: the time limit of one attempt, up to 30 days; None for no limit.
            concurrency_key: tasks with the same key share a limit on how many run at once. Up to
                200 characters. It is not inherited from the parent.
            concurrency_limit: the most tasks of that key that run at once; None means 1.
            budget_usd: the most that the task and its children may spend.
            files: its input files; see `Tasks.create`.
            key: an idempotency key among the parent's children, so that a retry of the parent finds
                this task again. Up to 150 printable ASCII characters. Without one, the child is
                identified by its content and by the enclosing step or tool call.
            untrusted: whether its content is untrusted input, so that its `once` calls need
                approval. The child of a task with untrusted input is marked in any case.

        Raises:
            Forbidden: there is no parent, or this agent is not running it.
            Conflict: the key was used with other arguments.
            TypeError, ValueError: an argument is invalid.
        """
        if parent is not None:
            _token(parent, "parent")
        body = {
            "title": arguments.text("title", title),
            "parent_task_id": parent.id if parent else None,
            "description": description and arguments.text("description", description),
            "priority": None if priority is None else arguments.text("priority", priority),
            "payload": {} if payload is None else marked(self.json_form(payload, "payload")),
            "required_capabilities": arguments.names(
                "required_capabilities", required_capabilities
            ),
            "depends_on": arguments.names("depends_on", depends_on),
            "run_at": arguments.moment("run_at", run_at),
            "max_retries": arguments.whole("max_retries", max_retries, 0, 100),
            "service_id": service_id and arguments.identifier("service_id", service_id),
            "estimated_cost_usd": exact_usd("estimated_cost_usd", estimated_cost_usd),
        }
        if arguments.flag("needs_approval", needs_approval):
            body["needs_approval"] = True
        if arguments.flag("untrusted", untrusted):
            body["untrusted"] = True
        if timeout_seconds is not None:
            body["timeout_seconds"] = arguments.whole(
                "timeout_seconds", timeout_seconds, 1, _MAX_TIMEOUT_SECONDS
            )
        if concurrency_key is not None:
            body["concurrency_key"] = arguments.identifier("concurrency_key", concurrency_key)
        if concurrency_limit is not None:
            body["concurrency_limit"] = arguments.whole("concurrency_limit", concurrency_limit, 1)
        if budget_usd is not None:
            body["budget_usd"] = estimated_usd("budget_usd", budget_usd)
        uploads = self._file_routes().upload_inputs(files)
        content = {**body, "files": list(uploads.values())}
        if run_at is not None and run_at.microsecond:  # It was computed from the clock.
            del content["run_at"]
        if uploads:
            body["files"] = list(uploads)
        # A lost answer is asked for again, so there is a key in any case.
        arguments.idempotency_key("key", key)

        def create(name: str | None) -> TaskRecord:
            headers = _key("key, prefixed with the parent's id,", name)
            if traceparent := traceparent_for_child(parent):
                headers["traceparent"] = traceparent
            read = TaskRecord.from_json
            child: TaskRecord = self._call("POST", "/api/tasks", body, headers=headers, read=read)
            return child

        if key is None and parent is not None:
            return child_without_key(self, parent, content, create)
        return create(None if key is None else f"child-{parent.id if parent else None}-{key}")

    def task(self, task_id: str) -> TaskRecord:
        """Read a task that this agent claimed or created, for example to get a child's result.

        Raises:
            NotFound: the task does not exist or is not visible to this agent.
        """
        path = f"/api/tasks/{quote(arguments.identifier('task_id', task_id), safe='')}"
        return cast(TaskRecord, self._call("GET", path, None, read=TaskRecord.from_json))

    def task_token(self, task: Task) -> str:
        """Return a token limited to one task, for code that is less trusted than the agent.

        `Client(api_url, token)` can extend the lease, spend for the task, create children and end
        it. The token lasts 15 minutes or until the lease ends. Settle its holds before the task
        ends; afterwards only the agent's key can.

        Raises:
            LeaseLost: the task's lease was lost.
        """
        body = {"task_id": task.id, "lease_token": _token(task)}
        task.attempt_state.has_task_token = True
        return cast(str, self._call("POST", "/api/agents/token", body, read=_access_token))

    def needs_approval(self, task: Task, act: str) -> bool:
        """Return whether an irreversible action of this task needs approval.

        A task with untrusted input (`task.trust`) does, unless its repository's rule says
        otherwise. To get approval, create a child with `needs_approval` that performs the action.

        Args:
            task: the running task.
            act: `publish`, `once` (a step with that effect) or `egress` (a sandbox with network
                access).

        Raises:
            Forbidden: the task's lease was lost.
            ValueError: `act` is unknown.
        """
        if act not in _OUTSIDE_ACTS:
            raise ValueError(f"act must be one of {', '.join(sorted(_OUTSIDE_ACTS))}")
        _token(task)
        acts = self._call("GET", f"/api/tasks/{task.id}/outside", None, read=_acts_to_approve)
        return act in acts

    def heartbeat(
        self, detail: Mapping[str, Any] | None = None, tasks: Iterable[Task] | None = None
    ) -> HeartbeatAnswer:
        """Report that the agent is alive and extend leases. Not retried.

        Args:
            detail: JSON shown with the agent. The key `lease_tokens` is reserved.
            tasks: the leases to extend. None extends all of the agent's, including those of a
                crashed process with the same key.
        """
        body = dict(detail or {})
        body.pop("lease_tokens", None)
        if tasks is None:
            return self._send_heartbeat(body)
        tokens = [_token(task, "each item in tasks") for task in tasks]
        extended = 0
        for start in range(0, max(len(tokens), 1), _MAX_HEARTBEAT_LEASES):
            body["lease_tokens"] = marked(tokens[start : start + _MAX_HEARTBEAT_LEASES])
            answer = self._send_heartbeat(body)
            extended += answer.leases_extended
        return dataclasses.replace(answer, leases_extended=extended)

    def _send_heartbeat(self, body: dict[str, Any]) -> HeartbeatAnswer:
        answer = self._call("PUT", "/api/agents/heartbeat", {"detail": body}, _HEARTBEAT_PATIENCE)
        return read_answer(HeartbeatAnswer.from_json, answer)

    def broker_login(self) -> tuple[str, str]:
        """Return the agent's RabbitMQ user name and password: its id and its key. Not retried.

        Raises:
            Forbidden: the agent is deactivated.
        """
        return self._own_id(_LOGIN_PATIENCE), self._transport.api_key

    def run[PayloadT = Any](  # noqa: PLR0913 - keyword options
        self,
        handler: Callable[[Task[PayloadT]], Any],
        max_tasks: int | None = None,
        concurrency: int = 1,
        *,
        wait_seconds: int = 5,
        heartbeat_seconds: float = 15.0,
        read_payload: Callable[[Any], PayloadT] | None = None,
        abandon_seconds: float = 30.0,
        general_tasks: bool = False,
    ) -> int:
        """Long-poll for tasks, run `handler` on each until stopped, and return their number.

        This is `AgentSDK.start_consuming` without a broker; `concurrency` is its `prefetch`.
        """
        refuse_in_event_loop()
        source = Pull(self, wait_seconds)
        return self._work(
            self._worker_for(
                handler,
                source,
                max_tasks,
                concurrency,
                heartbeat_seconds,
                read_payload,
                abandon_seconds,
                general_tasks=general_tasks,
            )
        )

    def stop(self) -> bool:
        """Make `run` or `start_consuming` return once the running tasks finish.

        Returns:
            Whether the agent was running. If it was not, the call has no effect.
        """
        worker = self._running_worker()
        if worker is None:
            _log.info("stop() had no effect: this client is not running")
            return False
        worker.stop()
        return True

    def _running_worker(self) -> Worker | None:
        return self._workers.get(os.getpid())

    def _worker_for(  # noqa: PLR0913, PLR0917 - the options of `run`
        self,
        handler: Handler,
        source: TaskSource,
        max_tasks: int | None,
        concurrency: int,
        heartbeat_seconds: float,
        read_payload: Callable[[Any], Any] | None,
        abandon_seconds: float,
        loop: asyncio.AbstractEventLoop | None = None,
        *,
        general_tasks: bool,
    ) -> Worker:
        """Make the worker that `stop` stops from now on; `_work` it next."""
        worker = Worker(
            self,
            handler,
            source,
            max_tasks=max_tasks,
            concurrency=concurrency,
            heartbeat_seconds=heartbeat_seconds,
            read_payload=read_payload,
            loop=loop,
            abandon_seconds=abandon_seconds,
            general_tasks=general_tasks,
            _gathering=self._own_completions().gathering,
        )
        # Looked for and noted in one: two threads may come at the same time.
        if self._workers.setdefault(os.getpid(), worker) is not worker:
            raise RuntimeError("this client is already running")
        if self._closing:
            self._workers.pop(os.getpid(), None)
            raise RuntimeError("this client is closed")
        self._at_work.begin()
        begin_to_consume(self._own_id)
        return worker

    def _work(self, worker: Worker) -> int:
        try:
            return worker.run()
        finally:
            self._workers.pop(os.getpid(), None)
            end_to_consume(self._own_id)
            self._at_work.end()
            if self._closing:
                self._close_connections()

    def _own_id(self, patience: Patience | None = None) -> str:
        if self._agent_id is None:
            self._agent_id = cast(str, self._call("GET", "/api/me", None, patience, read=_id))
        return self._agent_id

    def _works(self) -> bool:
        return self._at_work.is_set()

    def _works_by_another_client(self) -> bool:
        others = others_who_consume(self._own_id)
        return bool(others) and self._own_id() in map(_id_or_none, others)

    def _in_use(self) -> AbstractContextManager[object]:
        return self._transport.in_use()

    def _blocking_client(self) -> Client:
        return self

    def _is_consuming(self) -> bool:
        return self._at_work.is_set()

    async def _in_thread(
        self, call: Callable[[], _T], if_cancelled: Callable[[_T], object] | None = None
    ) -> _T:
        recorder = recorder_of(task) if (task := task_in_hand()) else None
        threads = recorder.threads if recorder else None
        return await in_thread(call, if_cancelled, threads=lambda: threads, meanwhile=self._in_use)

    def _report_end(
        self,
        task: Task,
        method: str,
        action: str,
        body: dict[str, Any],
        headers: dict[str, str] | None,
    ) -> TaskState:
        with task.attempt_state.reporting():
            state = self._report(task.id, method, action, body, headers)
            task.reported = True
        task.attempt_state.note_reported()
        return state

    def _report(
        self,
        task_id: str,
        method: str,
        action: str,
        body: dict[str, Any],
        headers: dict[str, str] | None = None,
        patience: Patience | None = None,
    ) -> TaskState:
        path = f"/api/tasks/{task_id}/{action}"
        read = functools.partial(TaskState.from_json, task_id=task_id)
        return cast(TaskState, self._call(method, path, body, patience, headers, read=read))

    def _call(
        self,
        method: str,
        path: str,
        body: object,
        patience: Patience | None = None,
        headers: dict[str, str] | None = None,
        *,
        read: Callable[[Any], Any] = lambda answer: answer,
    ) -> Any:
        patience = patience or self._patience
        self._flush_before(path, body, patience)
        with unbegun_steps.begun(path, body, patience):
            return self._transport.request(method, path, body, patience, headers or {}, read)

    def _flush_before(self, path: str, body: object, patience: Patience | None = None) -> None:
        buffers.flush_before(path, body)
        flush_stream_before(path, body, patience or self._patience)


def _rows(answer: Mapping[str, Any] | None) -> list[Any]:
    return [] if answer is None else [*answer["items"]]


def _row(answer: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return a task that was started, readable or not: its lease says that it was."""
    return answer if answer["lease_token"] else {}


def _access_token(answer: Mapping[str, Any]) -> str:
    if not isinstance(token := answer["access_token"], str):
        raise TypeError("the token is not a string")
    return token


def _acts_to_approve(answer: Mapping[str, Any]) -> list[str]:
    return [*answer["need_approval"]]


def _id(answer: Mapping[str, Any]) -> str:
    if not isinstance(found := answer["id"], str):
        raise TypeError("the id is not a string")
    return found


def _id_or_none(own_id: Callable[[], str]) -> str | None:
    """Return the id of the agent of a client, which may be closed by now, or have a dead key."""
    try:
        return own_id()
    except (DevartError, RuntimeError):
        return None


def _key(name: str = "key", key: str | None = None) -> dict[str, str]:
    return {"Idempotency-Key": arguments.idempotency_key(name, key) or str(uuid.uuid4())}


def _token(task: Task, name: str = "task") -> str:
    """Return a task's lease token; what is no task is refused."""
    if not isinstance(task, Task):
        raise TypeError(f"{name} must be a Task, as claim returns it, not a {type(task).__name__}")
    return task.lease_token


def _error_text(error: str) -> str:
    return storable(str(error))[:_MAX_ERROR_CHARACTERS]
