"""Steps: parts of a task's work that are kept, so that no other attempt does or pays them again."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
from collections.abc import Awaitable, Callable, Coroutine
from decimal import Decimal
from functools import partial
from types import TracebackType
from typing import Any, TypeVar, cast

from devart._core import exact_json
from devart._core.agent_api import StepApi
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
from devart._core.text import text_of
from devart._core.threads import InThread
from devart._money.provider_errors import gateway_refusal
from devart._money.spend import Settle, Spend
from devart._money.usage import Usage
from devart._worker.handler import describe_error

_log = get_logger("devart.steps")

_T = TypeVar("_T")

# Of the megabyte that the API takes, a little is for what is around the result.
_MAX_RESULT_BYTES = 1024 * 1024 - 16 * 1024
# Wraps the stored result of a plain function that returned an awaitable. A replay does not call
# the function, so only this tells it to return an awaitable too.
_AWAITED = "devart:awaited"


class Step:
    """A part of a task's work whose result is kept. Made by `Client.step`.

    With a function, which is called unless an earlier attempt has finished the step::

        summary = sdk.step("summary")(lambda: summarize(text))

    As a block, where it costs money: `save` keeps the result and settles what was spent in one
    transaction, so that neither happens without the other::

        with sdk.step("summary") as step:
            if not step.done:
                with sdk.spend(service_id, estimate="0.05") as spend:
                    answer = call_the_model(text)
                    step.save(answer.text, spend, usage={"output_token": answer.output_tokens})
        summary = step.result

    - A block that ends without `save` is kept with the result None; one that raises is not done,
      and the error is kept with the step. One for `once` that raised may have happened: whoever
      begins it again, also in the same attempt, leaves the task to people (`TaskWaits`).
    - In a coroutine `async with`, `await step.save_async(...)`, and `await sdk.step("k")(f)` with
      an async function.
    - Wait and ask people between steps, not within one: the task would leave the agent, and what
      the step gives and has cost could not be kept. It is refused (`StepRefused`), and so is a step
      for `once` within another, when people must decide about it.

    Attributes:
        key: the step's name; of a second one of the same name with `#2` behind it.
        done: whether it is finished: then `result` is known, and there is nothing to do.
        result: what it gave, as JSON, in this attempt as in any other.
        tries: how often it began.
        saved_usd: US dollars that an earlier attempt paid for it, and that are not paid again.
    """

    def __init__(
        self,
        api: StepApi,
        task: Task[Any],
        key: str,
        effect: str,
        in_thread: InThread,
        read: Callable[[Any], Any] | None = None,
    ) -> None:
        self.key = key
        self.done = False
        self.result: Any = None
        self.tries = 0
        self.saved_usd: Decimal | None = None
        self._api = api
        self._task = task
        self._effect = effect
        self._in_thread = in_thread
        self._read = read
        self._is_awaited = False

    def __enter__(self) -> Step:
        permit = self._begin()
        self.tries = permit.tries
        if permit.status == "DONE":
            self.saved_usd = permit.cost_usd
            self._note_done()
            self._note_result(permit.result)
            _log.info(
                "step %s of task %s is done already, %s USD are not paid again",
                self.key,
                self._task.id,
                self.saved_usd or 0,
            )
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: object
    ) -> None:
        if self.done:
            return
        if error is None:
            self.save()
        elif not (self._task.reported or _ended_lease(error)):
            self._fail(error)

    async def __aenter__(self) -> Step:
        # Cancelled, the thread goes on, and what it begins would run for ever.
        return await self._in_thread(self.__enter__, Step._leave_unentered)

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        await self._in_thread(partial(self.__exit__, kind, error, trace))

    def save(
        self,
        result: object = None,
        spend: Spend | None = None,
        *,
        amount: Decimal | int | str | None = None,
        usage: Usage | None = None,
    ) -> Settlement | None:
        """Keep the result: from now on no attempt does this step again.

        Args:
            result: anything that has a JSON form (`devart.json_form`), up to 1 MiB. What is larger
                is to be kept elsewhere, and saved is where.
            spend: the block in which the step's money is spent; it is settled along with it.
            amount: with `spend`, what it really cost in US dollars, exact.
            usage: with `spend`, instead of dollars, what was used.

        Returns:
            What was charged; None without `spend`.

        Whatever becomes of the result, what was spent is settled as told here. Characters that
        cannot be stored are kept as visible escapes. A step that is done keeps its first result.

        Raises:
            StepRefused: `result` has no JSON form or is too large. The task has failed for good,
                unless the handler saves something else.
            LeaseLost: the task is no longer this agent's; nothing was kept or settled.
            Conflict, InvalidArgument, NotFound, TypeError, ValueError: the money cannot be settled
                like that, or it is not said what `spend` has cost. The result is kept.
        """
        if spend is None and not (amount is None and usage is None):
            raise ValueError("spend must be given with amount and usage")
        if self.done:
            _log.warning("step %s of task %s keeps its first result", self.key, self._task.id)
            return None if spend is None else spend.settle(amount, usage=usage)
        try:
            form, text = self._form_of(result)
        except StepRefused:
            if spend is not None:
                spend.tell(amount, usage=usage)
            raise
        try:
            return self._complete(form, spend, amount, usage)
        finally:
            if self.done:
                self._note_result(exact_json.decode(text))

    def save_async(
        self,
        result: object = None,
        spend: Spend | None = None,
        *,
        amount: Decimal | int | str | None = None,
        usage: Usage | None = None,
    ) -> Coroutine[Any, Any, Settlement | None]:
        """Do as `save`, without blocking the event loop; to be awaited.

        What `spend` has cost counts from the call on, as with `Spend.settle_async`.
        """
        if spend is not None:
            with contextlib.suppress(RuntimeError, TypeError, ValueError):  # `save` says so
                spend.tell(amount, usage=usage)
        return self._in_thread(partial(self.save, result, spend, amount=amount, usage=usage))

    def __call__(self, work: Callable[[], _T]) -> _T:
        """Return what `work` gives, in whichever attempt it was called; its JSON form, that is.

        As a decorator it leaves the result under the function's name.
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
                    return cast(_T, self._finish(result))
                self.save(result)
        return cast(_T, _ready(self.result) if self._is_awaited else self.result)

    async def _finish(self, awaitable: Awaitable[object]) -> Any:
        async with contextlib.AsyncExitStack() as block:
            block.push_async_exit(self)
            await self.save_async(await awaitable)
        return self.result

    async def _awaited(self, work: Callable[[], Awaitable[object]]) -> Any:
        async with self:
            if not self.done:
                await self.save_async(await work())
        return self.result

    def _leave_unentered(self) -> None:
        if not self.done:
            self._fail(asyncio.CancelledError("before it was told that it may run"))

    def _begin(self) -> StepPermit:
        names = self._task.step_names
        if (error := names.error_of(self.key)) is not None:
            # The API may not have heard of it, and would take this for a lost answer.
            self._tell_failure(error)
        try:
            return self._api.begin_step(self._task, self.key, self._effect)
        except (DevartError, TaskFailed):
            if self._effect == "once":
                names.note_unsure(self.key, error)
            raise

    def _form_of(self, result: object) -> tuple[Any, bytes]:
        """Return what is kept of a result, also as text."""
        name = f"the result of step {self.key!r}"
        try:
            form = self._api.json_form(result, name, escape=True)
            form = {_AWAITED: form} if self._is_awaited else form
            text = exact_json.encode(form)
        except Exception as error:  # of the hook, or of the result itself
            raise StepRefused(f"{name} cannot be kept: {text_of(error)}") from error
        if len(text) > _MAX_RESULT_BYTES:
            raise StepRefused(
                f"{name} takes {len(text)} bytes, more than a megabyte: keep it elsewhere, and "
                "save where"
            )
        return form, text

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
                f"the result of step {self.key!r} cannot be kept: {error.detail}"
            ) from error
        self._note_done()

    def _note_result(self, stored: Any) -> None:
        if isinstance(stored, dict) and stored.keys() == {_AWAITED}:
            self._is_awaited, stored = True, stored[_AWAITED]
        self.result = stored if self._read is None else self._read(stored)

    def _note_done(self) -> None:
        self.done = True
        self._task.step_names.note_done(self.key)

    def _fail(self, error: BaseException) -> None:
        described = describe_error(error)
        if self._effect == "once":
            self._task.step_names.note_unsure(self.key, described)
        try:
            self._api.fail_step(self._task, self.key, described)
        except DevartError as refusal:  # what the block raised says more
            _log.warning("why step %s failed was not kept: %s", self.key, refusal)

    def _tell_failure(self, error: str) -> None:
        try:
            self._api.fail_step(self._task, self.key, error)
        except LeaseLost:
            raise
        except Conflict as refusal:
            _log.info("step %s is in another state: %s", self.key, refusal)


async def _ready(result: object) -> object:
    return result


def _ended_lease(error: BaseException) -> bool:
    refusal = gateway_refusal(error)
    return isinstance(error, (TaskWaits, LeaseLost)) or (
        refusal is not None and refusal.ended_lease
    )
