"""One call of a function tool in a task."""

from __future__ import annotations

import asyncio
import contextlib
import hashlib
import inspect
from collections.abc import Awaitable, Callable, Iterator, Mapping
from functools import partial
from typing import Any

from devart._core.attempt import Work
from devart._core.backoff import delay_seconds
from devart._core.errors import (
    BudgetRefused,
    DevartError,
    InvalidArgument,
    LeaseLost,
    TaskDeclined,
    TaskStopped,
    TaskWaits,
    ToolError,
    ToolRejected,
    TooMany,
    Unavailable,
)
from devart._core.logs import get_logger
from devart._core.models import Task
from devart._core.text import text_of
from devart._money.provider_errors import gateway_refusal
from devart._steps.durable import _leave
from devart._steps.parallel import Busy, when_idle, when_idle_async
from devart._tools import exceptions
from devart._tools.values import Values
from devart._transport.calls import Calls

_log = get_logger("devart.tools")


class ToolCall:
    """Asks the API whether a call runs, and records its outcome.

    Args:
        client: the agent's client.
        task: the task that makes the call.
        values: converts the result.
        request: the `tool`, `arguments`, `effect` and `approval` of the call.
        raises: whether a rejection is raised instead of returned.
    """

    def __init__(
        self,
        client: Calls,
        task: Task[Any],
        values: Values,
        request: Mapping[str, Any],
        *,
        raises: bool,
    ) -> None:
        self._client = client
        self._task = task
        self._values = values
        self._raises = raises
        self._name = request["tool"]
        digest = hashlib.sha256(f"{self._name} {request['arguments']}".encode()).digest()
        self._request = {**request, "occurrence": task.attempt_state.next_occurrence(digest)}
        self._work = Work(task.attempt_state)
        self._permit: Mapping[str, Any] = {}

    def run(self, function: Callable[[], Any]) -> Any:
        """Run or replay a plain function."""
        self._work.enter()
        with self._busy_ends_attempt():
            must_run = when_idle(self._task, self._begin)
        if not must_run:
            return self._replay()
        try:
            result = function()
            if inspect.iscoroutine(result):
                result.close()
                raise TypeError(f"tool {self._name} returned a coroutine: define it with async def")
        except BaseException as error:
            self._fail(error)
            raise
        return self._succeed(result)

    async def run_async(self, function: Callable[[], Awaitable[Any]]) -> Any:
        """Run or replay an async function."""
        in_thread = self._client._in_thread
        self._work.enter()
        with self._busy_ends_attempt():
            begin = partial(in_thread, self._begin, self._cancel)
            must_run = await when_idle_async(self._task, begin)
        if not must_run:
            return self._replay()
        try:
            result = await function()
        except GeneratorExit:
            raise
        except BaseException as error:
            await in_thread(partial(self._fail, error))
            raise
        return await in_thread(partial(self._succeed, result))

    @contextlib.contextmanager
    def _busy_ends_attempt(self) -> Iterator[None]:
        """Keep a framework from completing the task without a call that could not ask."""
        try:
            yield
        except Busy as error:
            self._task.attempt_state.interruption = error
            raise

    def _begin(self) -> bool:
        """Return whether the function must run."""
        if self._task.attempt_state.waits:
            raise TaskWaits(f"task {self._task.id} is waiting, so tool {self._name} did not start")
        if self._task.attempt_state.interruption is not None:
            raise self._task.attempt_state.interruption
        self._work.start()
        try:
            self._permit = self._send("", self._request)
        except (BudgetRefused, TooMany) as error:
            # A framework would hand this to the model and complete the task without the call.
            self._task.attempt_state.interruption = error
            raise
        finally:
            if self._permit.get("verdict") != "run":
                self._work.withdraw()
        verdict: str = self._permit["verdict"]
        if verdict == "busy":
            raise Busy(
                f"tool {self._name} needs approval, but the task cannot wait while another step "
                "or tool call is unfinished. Call it outside of steps and other tools"
            )
        if verdict == "waiting":
            _leave(self._task, f"for approval of tool {self._name}")
        if verdict == "rejected" and self._raises:
            raise ToolRejected(self._permit["error"])
        return verdict == "run"

    def _replay(self) -> Any:
        if self._permit["verdict"] == "rejected":
            return f"Error: {self._permit['error']}"
        _log.info("replayed tool %s of task %s", self._name, self._task.id)
        result, error = self._permit.get("result"), self._permit.get("error")
        if error is not None:
            raise exceptions.rebuild(error, result)
        return self._values.read(result or "null")

    def _succeed(self, result: object) -> Any:
        try:
            text = self._values.write(result)
        except Exception as error:  # The user's JSON hook may raise anything.
            text = self._notice(error)
        try:
            self._finish({"result": text})
        except InvalidArgument as error:
            self._finish({"result": (text := self._notice(error))})
        return self._values.read(text)

    def _notice(self, error: Exception) -> str:
        """Return a result that explains a lost one. An error would let the tool run again."""
        notice = f"The tool {self._name} ran, but its result could not be saved: {text_of(error)}"
        _log.warning("%s", notice)
        return self._values.write(notice[:2000])

    def _cancel(self, began: bool) -> None:
        if began:
            self._fail(asyncio.CancelledError())

    def _fail(self, error: BaseException) -> None:
        is_cancelled = isinstance(error, asyncio.CancelledError)
        if is_cancelled and self._request["effect"] != "once" and not self._task.should_stop:
            error = ToolError(f"The call of {self._name} was cancelled.")
        if not isinstance(error, Exception) or _ends_attempt(error):
            # The next attempt treats the call as it would after a crash.
            if isinstance(error, Exception):
                self._task.attempt_state.interruption = error
            self._task.attempt_state.has_unfinished_call = True
            self._work.finish()
            return
        text, description = exceptions.record(error)
        with contextlib.suppress(DevartError):  # The tool's own error says more.
            self._finish({"error": text, "result": description})
        if text != text_of(error):
            raise exceptions.rebuild(text, description) from error

    def _finish(self, outcome: Mapping[str, str]) -> None:
        try:
            self._send(f"/{self._permit['call_id']}/finish", outcome)
        finally:
            self._work.finish()

    def _send(self, path: str, body: Mapping[str, Any]) -> Any:
        """Outlast an outage of the API. Given an error, the model might call the tool again."""
        path = f"/api/tasks/{self._task.id}/tool-calls{path}"
        body = {**body, "lease_token": self._task.lease_token}
        while True:
            try:
                return self._client._call("POST", path, body)
            except Unavailable as error:
                _log.warning("could not record a call of tool %s, retrying: %s", self._name, error)
                if self._task.lease_lost.wait(delay_seconds(4)) or self._task.reported:
                    raise


def _ends_attempt(error: Exception) -> bool:
    """Return whether an error requeues or suspends the task, so that a replay must not raise it."""
    if isinstance(error, BudgetRefused):
        return error.stopped or error.deferred or error.task_status is not None
    if (refusal := gateway_refusal(error)) is not None:
        return refusal.ended_lease or refusal.code in ("stopped", "paused")
    return isinstance(error, (LeaseLost, TaskDeclined, TaskStopped, TooMany))
