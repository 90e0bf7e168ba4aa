"""Asking the API whether a tool call may run, and recording its outcome."""

from __future__ import annotations

import hashlib
from collections.abc import Mapping
from typing import Any

from devart._core.attempt import Work
from devart._core.backoff import delay_seconds
from devart._core.errors import (
    BudgetRefused,
    TaskWaits,
    TooMany,
    Unavailable,
)
from devart._core.logs import get_logger
from devart._core.models import Task
from devart._logs.append import TaskLogs
from devart._steps.durable import _leave, learn_naming
from devart._steps.parallel import Busy, Pending

_log = get_logger("devart.tools")


class Permit:
    """The API's side of one call.

    Args:
        client: the agent's client.
        task: the task that makes the call.
        request: the call's `tool`, `arguments`, `effect`, `approval`, and perhaps `approver`,
            `full_arguments`, `identified_by`, `question` and `untrusted`.
        wait: seconds to wait in place for an approval.
        replay: whether a later attempt replays the call.
        workspace: whether the call is replayed only with the same files.

    Attributes:
        work: the call as a part of its attempt.
        context: the digests of the context's fields when the call began.
        files: the state of the files when the call last asked.
        response: the API's latest verdict, and what came with it.
    """

    def __init__(
        self,
        client: TaskLogs,
        task: Task[Any],
        request: Mapping[str, Any],
        *,
        wait: int,
        replay: bool,
        workspace: bool,
    ) -> None:
        self.task = task
        self.tool: str = request["tool"]
        self.is_once: bool = request["effect"] == "once"
        self.replay = replay
        self.compares_files = workspace
        self.context: Mapping[str, str] = {}
        self.files: Mapping[str, Any] = {}
        self.response: Mapping[str, Any] = {}
        self._client = client
        self._wait = wait
        self._attempt = task.attempt_state
        self._digest = hashlib.sha256(f"{self.tool} {request['arguments']}".encode()).digest()
        self._request = {**request, "occurrence": self._attempt.next_occurrence(self._digest)}
        self.work = Work(self._attempt, "", self._yield, is_once=self.is_once)
        self.work.is_pure = request["effect"] == "pure"
        self.work.is_replayable = replay

    def begin(self, *, in_place: bool = True) -> bool:
        """Return whether the function must run. Repeat this after `Busy` and `Pending`."""
        self.response = {}
        try:
            self.check_attempt()
            self.work.start()
            self.response = self._ask(in_place=in_place)
        except (BudgetRefused, TooMany) as error:
            # A framework would hand this to the model and complete the task without the call.
            self._attempt.interrupt(error)
            raise
        finally:
            verdict = self.response.get("verdict")
            # Without an approval, it waits for parallel replays and must not hold them up.
            is_pending = verdict == "pending" and self.response.get("approval_id") is not None
            if self.work.is_pending and not is_pending:
                self._attempt.finished += 1
            self.work.is_pending = is_pending
            if verdict != "run" and not is_pending:
                self.work.withdraw()
        if verdict == "pending":
            raise Pending(f"tool {self.tool} is waiting for approval")
        if verdict == "busy":
            raise Busy(
                f"tool {self.tool} needs approval, but the task cannot wait while a step or "
                "another tool call is unfinished. Call it outside of steps"
            )
        if verdict == "waiting":
            if error_text := self.response.get("error"):
                _log.warning("task %s failed permanently: %s", self.task.id, error_text)
            _leave(self.task, f"for approval of tool {self.tool}")
        occurrence = self.response.get("occurrence") or self._request["occurrence"]
        self.work.key = f"{self._digest.hex()[:16]}.{occurrence}"
        self.work.scope = f"call {self.work.key}"
        self.work.call_id = self.response.get("call_id")
        if self.response.get("streamed"):
            self._client._replay_stream(self.task, self.response["call_id"])
        return bool(verdict == "run")

    def check_attempt(self) -> None:
        """Raise what ended the attempt again, if a tool or a framework has caught it."""
        if self._attempt.waits:
            raise TaskWaits(f"task {self.task.id} is waiting, so tool {self.tool} cannot continue")
        if self._attempt.interruption is not None:
            raise self._attempt.interrupt(self._attempt.interruption)

    def finish(self, outcome: Mapping[str, Any]) -> None:
        """Record the call's `result`, `error` and `extra`, its `context` and `had_no_effect`."""
        self._send(f"/{self.work.call_id}/finish", outcome)

    def _ask(self, *, in_place: bool) -> Any:
        body = dict(self._request)
        if not self.replay:
            body["replay"] = False
        if in_place and not (self.task.should_stop or self._attempt.is_draining()):
            body["wait"] = self._wait
        if self.files:
            body["files"] = self.files if in_place else {**self.files, "patient": False}
        if self.work.enclosing:
            body["within"] = [work.call_id or work.key for work in self.work.enclosing]
        if self._attempt.replayed_steps:
            body["replayed_steps"] = self._attempt.replayed_steps[-1000:]
        if self.context:
            body["context"] = self.context
        return self._send("", body)

    def _yield(self) -> None:
        self._send(f"/{self.work.call_id}/yield", {})

    def _send(self, path: str, body: Mapping[str, Any]) -> Any:
        """Outlast an outage of the API. Given an error, the model might call the tool again."""
        path = f"/api/tasks/{self.task.id}/tool-calls{path}"
        body = {**body, "lease_token": self.task.lease_token}
        while True:
            try:
                learn_naming(self._client, self.task)
                return self._client._call("POST", path, body)
            except Unavailable as error:
                _log.warning("could not record a call of tool %s, retrying: %s", self.tool, error)
                if self.task.lease_lost.wait(delay_seconds(4)) or self.task.reported:
                    raise
