"""Steps: parts of a task's work that are kept, so that no other attempt does or pays them again."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
from collections.abc import Awaitable, Callable, Coroutine
from decimal import Decimal
from functools import partial
from types import TracebackType
from typing import Any, NamedTuple, TypeVar, cast

from devart._core.agent_api import StepApi
from devart._core.attempt import Work
from devart._core.errors import (
    Conflict,
    DevartError,
    InvalidArgument,
    LeaseLost,
    NotFound,
    StepRefused,
    TaskFailed,
    TaskWaits,
)
from devart._core.logs import get_logger
from devart._core.models import Settlement, StepPermit, Task
from devart._core.reruns import note_effect, pauses, reruns
from devart._core.step_names import StepNames
from devart._core.threads import InThread
from devart._money.provider_errors import gateway_refusal
from devart._money.spend import Settle, Spend
from devart._money.usage import Usage
from devart._steps import stored_result
from devart._steps.parallel import when_idle, when_idle_async
from devart._worker.handler import describe_error
from devart._workspaces.work_files import WorkFiles

_log = get_logger("devart.steps")

_T = TypeVar("_T")


class Naming(NamedTuple):
    """A step's name among those of its enclosing work.

    Attributes:
        names: the names there.
        name: its own.
        is_numbered: whether it may repeat.
        check: raises unless the step may start with that name. It can block.
    """

    names: StepNames
    name: str
    is_numbered: bool
    check: Callable[[], None]


class Step:
    """A part of a task whose result is saved, so that later attempts do not repeat it.

    Call it with a function, which runs unless an earlier attempt finished the step::

        page = sdk.step("fetch", effect="pure")(lambda: fetch(url))

    Or use it as a block. `save` stores the result and settles a hold in one transaction::

        with sdk.step("summary", effect="pure") as step:
            if not step.done:
                with sdk.spend("gpt", estimate="0.05") as spend:
                    response = call_the_model(text)
                    step.save(response, spend, usage=response.usage)
        summary = step.result

    - Python runs a block in every attempt, so its work must be under `if not step.done`. A block
      that has not read `done` when it saves or ends raises `StepRefused`.
    - A block that ends without `save` saves None. One that raises records the error and runs again
      in the next attempt; with `effect="once"` that needs approval.
    - In a coroutine, use `async with` and `save_async`, or await the step's call with a function
      that is async or returns an awaitable.
    - Waits and approvals belong between steps. Inside one they raise `StepRefused`. Beside one,
      in another thread or asyncio task, they let it finish first.

    Attributes:
        key: the step's name in its task, such as `pay`, `pay in item 7` or `page#2`.
        result: a copy of its result, or what `read` made of it. It is the same in every attempt.
        saved_usd: dollars that an earlier attempt paid for it.
    """

    def __init__(
        self,
        api: StepApi,
        task: Task[Any],
        key: str,
        effect: str,
        in_thread: InThread,
        read: Callable[[Any], Any] | None = None,
        *,
        naming: Naming,
    ) -> None:
        self.key = key
        self.result: Any = None
        self._tries = 0
        self.saved_usd: Decimal | None = None
        self._is_done = False
        self._was_checked = False
        self._api = api
        self._task = task
        self._effect = effect
        self._in_thread = in_thread
        self._read = read
        self._naming = naming
        self._is_awaited = False
        self._work = Work(task.attempt_state, key, is_once=effect == "once")
        self._files = WorkFiles(task, self._work, f"step {key}")
        self._permit: StepPermit | None = None
        self._for_reruns: list[Any] = []
        task.attempt_state.note_step(key)

    @property
    def done(self) -> bool:
        """Whether the step is finished and `result` is set."""
        self._was_checked = True
        return self._is_done

    @property
    def tries(self) -> int:
        """How often the step was started."""
        if not self._is_done:  # Code that reads it relies on this try being counted.
            self._api._show_steps(self._task)
        return self._tries

    def __enter__(self) -> Step:
        self._work.enter()
        self._permit = None
        with self._files.queued(blocking=True):
            return when_idle(self._task, self._start)

    def _start(self) -> Step:
        self._was_checked = False
        if self._for_reruns:
            self._note_result(self._for_reruns[0])
            return self
        try:
            self._naming.check()
            self._files.take()
            self._work.start()
            permit = self._permit = self._permit or self._files.begin_step(
                self._begin, self._tell_failure
            )
            if permit.status == "DONE":
                self._files.replay_step(permit.tries)
            else:
                self._files.start()
        except BaseException:
            self._work.withdraw()
            self._files.release()
            raise
        self._tries = permit.tries
        if permit.status == "DONE":
            self.saved_usd = permit.cost_usd
            self._task.attempt_state.replayed_steps.append(self.key)
            self._note_done()
            self._note_result(permit.result)
            _log.info(
                "step %s of task %s was replayed, so its %s USD is not paid again",
                self.key,
                self._task.id,
                self.saved_usd or 0,
            )
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: object
    ) -> None:
        if error is None and not self._was_checked:
            # It stays unsaved, so a retry of a `once` step asks before the block runs again.
            self._end(refusal := self._unchecked())
            raise refusal
        self._end(error)

    def _unchecked(self) -> Exception:
        return self._task.attempt_state.interrupt(
            StepRefused(
                f"the block of step {self.key!r} does not check step.done, so it would run again "
                "in every attempt: put its work under `if not step.done:`, or call the step with "
                "a function"
            )
        )

    def _end(self, error: BaseException | None) -> None:
        if self._is_done:
            return
        try:
            if error is None:
                self.save()
            elif not (self._task.reported or _ended_lease(error)):
                with contextlib.suppress(Exception):  # It ends the attempt by itself.
                    self._files.save_step(self._tries)
                self._fail(error)
                if pauses(error, self._work):
                    problem = f"interrupt() cannot wait inside step {self.key}: call it before it"
                    raise self._task.attempt_state.interrupt(StepRefused(problem))
        finally:
            self._work.finish()

    async def __aenter__(self) -> Step:
        # Cancelled, the thread goes on, and what it begins would run for ever.
        start = partial(self._in_thread, self._start, Step._leave_unentered)
        self._work.enter()
        self._permit = None
        with self._files.queued(blocking=False):
            return await when_idle_async(self._task, start)

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        if not (self._is_done and self._was_checked):
            await self._in_thread(partial(self.__exit__, kind, error, trace))

    def save(
        self,
        result: object = None,
        spend: Spend | None = None,
        *,
        amount: Decimal | int | str | None = None,
        usage: Usage | None = None,
    ) -> Settlement | None:
        """Save the result, so that no later attempt runs this step again.

        The cost is settled even if the result is refused. NUL and lone surrogates are escaped. A
        finished step keeps its first result.

        Args:
            result: data of up to 1 MiB, which keeps its types. If it contains an object that
                cannot be rebuilt, its JSON form is saved; see `json_form`.
            spend: the `spend` block to settle in the same transaction.
            amount: with `spend`, the cost in dollars.
            usage: with `spend`, the usage instead; see `Spend.settle`.

        Returns:
            The settlement; None without `spend`.

        Raises:
            StepRefused: `result` cannot be stored, or the block has not read `done`.
            LeaseLost: the task's lease was lost, and nothing was saved or settled.
            Conflict, InvalidArgument, NotFound, TypeError, ValueError: the cost is missing or
                cannot be settled. The result is saved.
        """
        if spend is None and not (amount is None and usage is None):
            raise ValueError("spend must be given when amount or usage is")
        if self._is_done:
            _log.warning(
                "step %s of task %s was already saved and keeps its first result",
                self.key,
                self._task.id,
            )
            return None if spend is None else spend.settle(amount, usage=usage)
        try:
            if not self._was_checked:
                raise self._unchecked()
            form = stored_result.write(
                self._api,
                self.key,
                result,
                as_json=self._read is not None,
                is_awaited=self._is_awaited,
            )
            self._files.save_step(self._tries)
        except Exception:
            if spend is not None:
                spend.tell(amount, usage=usage)
            raise
        try:
            return self._complete(form, spend, amount, usage)
        finally:
            if self._is_done:
                self._note_result(form)

    def save_async(
        self,
        result: object = None,
        spend: Spend | None = None,
        *,
        amount: Decimal | int | str | None = None,
        usage: Usage | None = None,
    ) -> Coroutine[Any, Any, Settlement | None]:
        """Async `save`. The cost is recorded even if the coroutine is cancelled."""
        if spend is not None:
            with contextlib.suppress(RuntimeError, TypeError, ValueError):  # `save` says so
                spend.tell(amount, usage=usage)
        return self._in_thread(partial(self.save, result, spend, amount=amount, usage=usage))

    def __call__(self, work: Callable[[], _T]) -> _T:
        """Run `work` unless the step is finished, and return `result`.

        If `work` is async or returns an awaitable, this returns an awaitable, on replay too.
        """
        if inspect.iscoroutinefunction(work):
            return cast(_T, self._awaited(work))
        with contextlib.ExitStack() as block:
            block.enter_context(self)
            if not self.done:
                result = work()
                if inspect.isawaitable(result):
                    self._is_awaited = True
                    block.pop_all()
                    self._work.leave()
                    if inspect.iscoroutine(result):  # It has not started.
                        self._files.pause()
                    return cast(_T, self._finish(result))
                self.save(result)
        return cast(_T, _ready(self.result) if self._is_awaited else self.result)

    async def _finish(self, awaitable: Awaitable[object]) -> Any:
        self._work.enter()
        async with contextlib.AsyncExitStack() as block:
            block.push_async_exit(self)
            for seconds in self._files.resume():
                await asyncio.sleep(seconds)
            await self.save_async(await awaitable)
        return self.result

    async def _awaited(self, work: Callable[[], Awaitable[object]]) -> Any:
        async with self:
            if not self.done:
                await self.save_async(await work())
        return self.result

    def _leave_unentered(self) -> None:
        if not self._is_done:
            self._fail(asyncio.CancelledError("cancelled before the step started"))
            self._work.finish()

    def _begin(self) -> StepPermit:
        names, name = self._naming.names, self._naming.name
        if (error := names.error_of(name)) is not None:
            # The API may not have heard of it, and would take this for a lost answer.
            self._tell_failure(error)
        try:
            return self._api.begin_step(self._task, self.key, self._effect)
        except (DevartError, TaskFailed):
            if self._effect == "once":
                names.note_unsure(name, error)
            else:
                self._note_failed()
            raise

    def _complete(
        self,
        form: Any,
        spend: Spend | None,
        amount: Decimal | int | str | None,
        usage: Usage | None,
    ) -> Settlement | None:
        if spend is None:
            self._keep(form)
            return None
        complete = partial(self._api.complete_step, self._task, self.key, form)
        try:
            settlement = spend.settle_by(cast("Settle", complete), amount, usage)
        except LeaseLost:
            raise
        except (Conflict, InvalidArgument, NotFound, TypeError, ValueError):
            # What is wrong with the money must not cost the result as well.
            self._keep(form)
            raise
        self._note_done()
        return settlement

    def _keep(self, form: Any) -> None:
        try:
            self._api.complete_step(self._task, self.key, form)
        except InvalidArgument as error:
            raise StepRefused(
                f"the result of step {self.key!r} cannot be saved: {error.detail}"
            ) from error
        self._note_done()

    def _note_result(self, stored: Any) -> None:
        if reruns.get():
            self._for_reruns = [stored]
            if self._work.is_once:
                note_effect()
        self._is_awaited |= stored_result.is_awaited(stored)
        try:
            result = stored_result.read(self._api, self.key, stored, as_json=self._read is not None)
        except StepRefused as error:
            self._task.attempt_state.interrupt(error)
            raise
        self.result = result if self._read is None else self._read(result)

    def _note_done(self) -> None:
        self._is_done = True
        self._work.finish()
        self._naming.names.note_done(self._naming.name)

    def _note_failed(self) -> None:
        """Let a second try be the same step, unless a replay needs the files of both."""
        names, name, is_numbered, _ = self._naming
        attempt = self._task.attempt_state
        names.note_failed(name)
        self._work.names = StepNames()
        if attempt.has_unique_names and not (is_numbered or attempt.files):
            names.note_unsure(name, None)

    def _fail(self, error: BaseException) -> None:
        described = describe_error(error)
        if self._effect == "once":
            self._naming.names.note_unsure(self._naming.name, described)
        else:
            self._note_failed()
        try:
            self._api.fail_step(self._task, self.key, described)
        except DevartError as refusal:  # what the block raised says more
            _log.warning("could not record the failure of step %s: %s", self.key, refusal)

    def _tell_failure(self, error: str) -> None:
        try:
            self._api.fail_step(self._task, self.key, error)
        except LeaseLost:
            raise
        except Conflict as refusal:
            _log.info("could not mark step %s as failed: %s", self.key, refusal)


async def _ready(result: object) -> object:
    return result


def _ended_lease(error: BaseException) -> bool:
    refusal = gateway_refusal(error)
    return isinstance(error, (TaskWaits, LeaseLost)) or (
        refusal is not None and refusal.ended_lease
    )
