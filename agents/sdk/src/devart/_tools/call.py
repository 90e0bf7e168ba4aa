"""One call of a function tool in a task."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import json
import threading
import time
from collections.abc import Awaitable, Callable, Iterator, Mapping
from functools import partial
from typing import Any

from devart._core.errors import (
    BudgetRefused,
    DevartError,
    InvalidArgument,
    LeaseLost,
    NoEffect,
    StepRefused,
    TaskDeclined,
    TaskStopped,
    TaskWaits,
    ToolError,
    ToolRejected,
    TooMany,
)
from devart._core.logs import get_logger
from devart._core.text import text_of
from devart._core.threads import InThread
from devart._money.provider_errors import gateway_refusal
from devart._steps.parallel import Busy, when_idle, when_idle_async
from devart._tools import exceptions
from devart._tools.changes import OtherStart
from devart._tools.context import Contexts, context_journals
from devart._tools.fields import Fields, owner_digests
from devart._tools.injected import Injected
from devart._tools.permit import Permit
from devart._tools.state import StateError, is_left_out, state_journals
from devart._tools.values import Values, json_text
from devart._tools.variables import GLOBAL, LOCAL, name_of
from devart._workspaces.work_files import WorkFiles

_log = get_logger("devart.tools")


class ToolCall:
    """Runs a call and records its outcome, or replays it.

    Beside the result, the record has `extra`: an object with the result's types (see `Values`), the
    changes to the `contexts`, `workspaces` and `sandboxes`, and the names of the `steps` inside it.
    The tool's own variables are among the contexts, under the keys that `variables` gives them.

    Args:
        permit: the API's side of the call.
        values: converts the result.
        function: the tool.
        injected: the framework's arguments.
        on_reject: the tool's option, or None if it has none.
        volatile: the fields of the context that are not compared.
        no_effect_errors: the application's classes of error that mean that the tool did nothing.
    """

    def __init__(
        self,
        permit: Permit,
        values: Values,
        function: Callable[..., Any],
        injected: Injected,
        *,
        on_reject: str | None,
        volatile: frozenset[str],
        no_effect_errors: tuple[type[Exception], ...],
    ) -> None:
        self._permit = permit
        self._values = values
        self._injected = injected
        self._on_reject = on_reject
        self._no_effect_errors: tuple[type[Exception], ...] = (NoEffect, *no_effect_errors)
        self._name = permit.tool
        self._task = permit.task
        self._work = permit.work
        self._attempt = permit.task.attempt_state
        self._fields = Fields(injected.contexts, values.home, volatile, self._attempt.started)
        self._digests_of = partial(
            owner_digests, home=values.home, volatile=volatile, started=self._attempt.started
        )
        self._owner: dict[str, str] = {}
        if permit.replay:
            self._owner = self._digests_of(injected.owner)
            permit.context = self._fields.digests() | (self._owner if permit.is_once else {})
        self._changed_fields: dict[str, str] = {}
        self._volatile = volatile
        self._contexts = self._watched(function, injected.owner)
        self._files = WorkFiles(self._task, self._work, f"tool {self._name}")
        self._extra: dict[str, Any] = {}
        self._asking = threading.Lock()
        self._is_cancelled = False
        # Stored in place of a result. An error would let the tool run again.
        self._notice = f"The tool {self._name} ran, but its result could not be saved: "

    def run(self, function: Callable[[], Any]) -> Any:
        """Run or replay a plain function."""
        with self._beginning(), self._files.queued(blocking=True):
            if not when_idle(self._task, self._begin):
                for seconds in self._restore():
                    time.sleep(seconds)
                return self._replay()
        try:
            for seconds in self._watch():
                time.sleep(seconds)
            result = function()
            if inspect.iscoroutine(result):
                result.close()
                raise TypeError(f"tool {self._name} returned a coroutine: define it with async def")
        except BaseException as error:
            self._fail(error)
            raise
        return self._succeed(result)

    async def run_async(self, function: Callable[[], Awaitable[Any]], in_thread: InThread) -> Any:
        """Run or replay an async function."""
        with self._beginning(), self._files.queued(blocking=False):
            try:
                must_run = await when_idle_async(self._task, partial(in_thread, self._begin))
            except asyncio.CancelledError:
                await in_thread(self._cancel)
                raise
            if not must_run:
                for seconds in self._restore():
                    await asyncio.sleep(seconds)
                return self._replay()
        try:
            for seconds in self._watch():
                await asyncio.sleep(seconds)
            result = await function()
        except GeneratorExit:
            self._files.release()
            raise
        except BaseException as error:
            await in_thread(partial(self._fail, error))
            raise
        self._note_changes()  # before other coroutines make theirs
        return await in_thread(partial(self._succeed, result))

    def _watched(self, function: Callable[..., Any], owner: object) -> Contexts:
        home = self._values.home
        journals = context_journals(self._attempt, self._injected.contexts, home)
        state = state_journals(self._task, function, owner, home, self._volatile)
        return Contexts(self._work, journals | state)

    @contextlib.contextmanager
    def _beginning(self) -> Iterator[None]:
        self._work.enter()
        try:
            yield
        except Busy as error:
            # A framework would complete the task without the call that could not ask.
            self._attempt.interrupt(error)
            raise
        finally:
            self._contexts.note_decided()

    def _begin(self) -> bool:
        with self._asking:
            try:
                return not self._is_cancelled and self._decide()
            except BaseException:
                self._contexts.note_decided()
                self._files.release()
                raise

    def _decide(self) -> bool:
        """Ask the API in this call's turn, and repeat its changes to files if it is replayed."""
        permit = self._permit
        self._files.take()
        self._contexts.note_undecided()
        if permit.response.get("verdict") != "replay":  # Else it has let another call go first.
            permit.files = self._files.describe(with_digest=permit.compares_files)
            permit.begin()
            if permit.response["verdict"] == "other_files":
                self._files.defer()
            if permit.compares_files and permit.response["verdict"] != "rejected":
                self._files.note_call()
        if permit.response["verdict"] != "run":
            with self._exactly():
                self._extra = dict(json.loads(permit.response.get("extra") or "{}"))
            is_rejected = permit.response["verdict"] == "rejected"
            self._files.replay_call({"workspaces": []} if is_rejected else self._extra)
            return False
        try:
            self._files.start()
        except BaseException:
            self._abandon()
            raise
        return True

    def _save_files(self) -> None:
        """Store the changes to files. A call whose changes are lost must not get an outcome."""
        if self._attempt.waits:
            return
        try:
            changes = self._files.save()
        except BaseException:
            self._work.is_incomplete = True
            self._abandon()
            raise
        self._extra.update(changes)

    def _cancel(self) -> None:
        """End a call that has not started. If it waits in place, the task is suspended instead."""
        with self._asking:
            self._is_cancelled = True
        if self._work.is_pending:
            with contextlib.suppress(DevartError, StepRefused, TaskWaits), self._beginning():
                when_idle(self._task, partial(self._permit.begin, in_place=False))
        if self._permit.response.get("verdict") == "run":
            self._fail(asyncio.CancelledError())

    @contextlib.contextmanager
    def _exactly(self) -> Iterator[None]:
        """Fail the task rather than go on with other data, whatever the framework catches."""
        try:
            yield
        except Exception as error:
            remedy = "Pass replay=False to run it in every attempt"
            if self._permit.is_once:
                remedy = "Move that part into a tool with replay=False"
            elif not self._permit.replay:
                remedy = "Pass replay=False to the other tools that change it too"
            reason = text_of(error) if type(error) in (TypeError, ValueError) else repr(error)
            if isinstance(error, StateError):
                reason = text_of(error)
                remedy += f', or pass volatile=["{error.name}"] to the SDK if no task needs it back'
            elif isinstance(error, OtherStart):
                reason = text_of(error)
                remedy = (
                    "Create the context inside the handler, so that each attempt starts from the "
                    f"same values. If it already is, {remedy[0].lower()}{remedy[1:]}"
                )
            refusal = StepRefused(f"tool {self._name} cannot be replayed: {reason}. {remedy}")
            self._attempt.interrupt(refusal, spare=self._work)
            raise refusal from error

    def _watch(self) -> Iterator[float]:
        with self._exactly():
            yield from self._contexts.start()

    def _note_changes(self) -> None:
        # The call has run, so its outcome is recorded before the error ends the attempt.
        with contextlib.suppress(StepRefused), self._exactly():
            if changed := self._contexts.finish():
                for name, entries in changed.items():
                    self._extra.setdefault("contexts", {}).setdefault(name, []).extend(entries)
                if self._permit.replay:
                    fields = self._fields.digests().items() - self._permit.context.items()
                    self._changed_fields.update(fields)
        # A replay may lack some of these, which must not look like another object to a `once` call.
        if before := self._owner:
            self._owner = {}
            changes = dict(self._digests_of(self._injected.owner).items() - before.items())
            self._changed_fields.update(changes)
            self._attempt.changed_in_owners.update(changes)

    def _restore(self) -> Iterator[float]:
        result = self._permit.response.get("result") or ""
        with self._exactly():
            if result.startswith(json_text(self._notice, "result")[:-1]):
                raise ValueError(json.loads(result).removeprefix(self._notice))
            for name in self._extra.get("steps", ()):
                self._task.step_names.skip(name)
                self._attempt.note_step(name)
            yield from self._replay_changes(self._extra.get("contexts", {}))

    def _replay_changes(self, recorded: Mapping[str, Any]) -> Iterator[float]:
        recorded = dict(recorded)
        for key in recorded.keys() - self._contexts.journals.keys():
            if key.startswith((GLOBAL, LOCAL)):
                if not is_left_out(name := name_of(key), self._volatile):
                    reason = f"it changed {name}, which its code does not reach in this attempt"
                    raise StateError(reason, name)
                del recorded[key]
        yield from self._contexts.replay(recorded)

    def _replay(self) -> Any:
        result, error = self._permit.response.get("result"), self._permit.response.get("error")
        is_from_policy = error is not None and exceptions.is_rejection(result)
        if is_from_policy or self._permit.response["verdict"] == "rejected":
            # Frameworks hide an exception from the model, and code overlooks an error message.
            is_by_code = is_from_policy or self._permit.response.get("by_code")
            if self._on_reject == "raise" or (self._on_reject is None and is_by_code):
                raise ToolRejected(error)
            return self._values.message(f"Error: {error}")
        _log.info("replayed tool %s of task %s", self._name, self._task.id)
        if error is not None:
            raise exceptions.rebuild(error, result, self._values.home)
        with self._exactly():
            return self._values.read(result or "null", self._extra, self._injected)

    def _succeed(self, result: object) -> Any:
        self._note_changes()
        self._save_files()
        try:
            text, types = self._values.write(result, self._injected)
            if self._permit.replay:
                result = self._values.read(text, types, self._injected)
            self._extra.update(types)
        except Exception as error:  # The user's JSON hook may raise anything.
            text = self._unsaved(error)
        if self._attempt.waits or self._work.is_incomplete:
            self._abandon()  # The tool caught what ended the attempt, so this is not its result.
        else:
            self._finish({"result": text})
        self._permit.check_attempt()
        return result

    def _unsaved(self, error: Exception) -> str:
        notice = (self._notice + text_of(error))[:2000]
        if self._permit.replay:
            _log.warning(
                "%s. A replay will fail the task, unless the tool has replay=False", notice
            )
        return json_text(notice, "result")

    def _fail(self, error: BaseException) -> None:
        self._note_changes()
        with contextlib.suppress(Exception):  # It ends the attempt by itself.
            self._save_files()
            self._files.note_failed()
        is_cancelled = isinstance(error, asyncio.CancelledError)
        if is_cancelled and not self._permit.is_once and not self._task.should_stop:
            error = ToolError(f"The call of {self._name} was cancelled.")
        if self._attempt.waits or self._work.is_incomplete or not isinstance(error, Exception):
            self._abandon()
        elif _ends_attempt(error):
            self._attempt.interrupt(error)
            self._abandon()
        else:
            text, description = exceptions.record(error, self._values.home)
            with contextlib.suppress(DevartError):  # The tool's own error says more.
                had_no_effect = self._permit.is_once and isinstance(error, self._no_effect_errors)
                self._finish({"error": text, "result": description}, had_no_effect=had_no_effect)
            if text != text_of(error) and self._permit.replay:
                raise exceptions.rebuild(text, description, self._values.home) from error

    def _abandon(self) -> None:
        """Record no outcome, so that the next attempt treats the call as it would after a crash."""
        self._attempt.has_unfinished_call |= self._work in self._attempt.running
        self._work.finish()

    def _finish(self, outcome: dict[str, str], *, had_no_effect: bool = False) -> None:
        effects = {"context": self._changed_fields, "had_no_effect": had_no_effect}
        body = {**outcome, **{name: value for name, value in effects.items() if value}}
        if self._work.steps:
            self._extra["steps"] = self._work.steps
        try:
            extra = {}
            if self._extra and self._permit.replay:
                extra["extra"] = json_text(
                    self._extra, "the typed result and the context's changes"
                )
            self._permit.finish({**body, **extra})
        except (InvalidArgument, ValueError) as error:
            self._permit.finish({**body, "result": self._unsaved(error)})
        finally:
            self._work.finish()


def _ends_attempt(error: Exception) -> bool:
    """Return whether an error requeues or suspends the task, so that a replay must not raise it."""
    if isinstance(error, BudgetRefused):
        return error.stopped or error.deferred or error.task_status is not None
    if (refusal := gateway_refusal(error)) is not None:
        return refusal.ended_lease or refusal.code in ("stopped", "paused")
    return isinstance(error, (LeaseLost, TaskDeclined, TaskStopped, TooMany))
