"""The client's calls that keep a task's work, and that leave a task until something happens."""

from __future__ import annotations

import contextlib
import hashlib
import math
import uuid
from collections.abc import Callable, Iterator, Mapping
from datetime import datetime
from decimal import Decimal
from typing import Any, NoReturn, cast
from urllib.parse import quote

from devart._core import arguments
from devart._core.errors import Conflict, StepRefused, TaskWaits
from devart._core.json_form import marked
from devart._core.models import Child, Event, Settlement, StepPermit, Task, Units
from devart._core.task_in_hand import task_in_hand
from devart._core.usd import exact_usd
from devart._money.usage import Usage, at_known_prices
from devart._steps.steps import Step
from devart._transport.answers import read_answer
from devart._transport.calls import Calls

_EFFECTS = frozenset({"pure", "idempotent", "once"})
_MAX_KEY_CHARACTERS = 200
_WEEK_SECONDS = 7 * 86_400.0
_MAX_WAIT_SECONDS = 100 * 365 * 86_400.0


class Durable(Calls):
    """What outlives an attempt at a task. A part of `Client`.

    A handler runs from its beginning in each attempt. What it did in steps is not done again, and
    what it waited for is known::

        def handle(task: Task) -> dict[str, object]:
            text = sdk.step("fetch")(lambda: fetch(task.payload["url"]))
            with sdk.step("summary") as step:
                if not step.done:
                    step.save(ask_the_model(text))
            review = sdk.wait_for_event("people.reviewed", key=task.id, timeout=86_400)
            if review is None:
                return {"summary": step.result, "mailed": False}
            sdk.step("mail", effect="once")(lambda: mail(step.result))
            return {"summary": step.result, "mailed": True}

    At `wait_for_event` the task leaves the agent, and costs nothing. When somebody emits the event,
    or a day later, some agent takes it again: `fetch` and `summary` answer from what was saved, the
    wait returns what came, and the handler goes on behind it. So it does after a crash at any
    point. What a handler does between steps must come to the same each time: put what may not,
    such as the time or a random number, into a step of its own.
    """

    def step(
        self,
        key: str,
        *,
        effect: str = "idempotent",
        task: Task[Any] | None = None,
        read: Callable[[Any], Any] | None = None,
    ) -> Step:
        """Make a step of the task: a part of its work that is done once, and then known.

        See `Step` for the whole of it.

        Args:
            key: its name among the steps of the task, up to 200 characters. Names that come again
                within an attempt are counted: `page`, `page#2`, ... In threads and asyncio tasks
                beside the handler, whose order is another one each time, each step needs a name of
                its own, such as `f"page {number}"`.
            effect: what happens when it runs twice, because an agent died in the midst of it:
                `pure` (it only costs again), `idempotent` (the same as once) or `once` (what nobody
                can take back). Of the last kind one that was begun and not finished does not run
                again by itself, in this attempt or another: the task asks people, who know or look.
            task: None for the running handler's task.
            read: converts the stored JSON to the step's result, on the first run and on replay,
                such as `ChatCompletion.model_validate`. Without it the result is plain JSON.

        Raises:
            RuntimeError: no task is named, and this thread knows of none.
            StepRefused: beside the handler a name came again.
            ValueError: there is no such effect, or the key is empty or too long.
        """
        if effect not in _EFFECTS:
            raise ValueError(f"effect must be one of {', '.join(sorted(_EFFECTS))}")
        if read is not None:
            arguments.function("read", read)
        task = _given_or_in_hand(task)
        return Step(self, task, _next_key(task, key), effect, self._in_thread, read)

    def wait_for_event(
        self,
        name: str,
        key: str = "",
        *,
        timeout: float = _WEEK_SECONDS,
        task: Task[Any] | None = None,
    ) -> Event | None:
        """Return an event, which may have been emitted already; None when it did not come in time.

        Until then the task leaves this agent: the call raises `TaskWaits`, which ends the handler.
        The first event under a name and key counts. Agents may emit as well as people, but for
        names that begin with `people.`; the event's `by` says who it was.

        Args:
            name: the event's name, up to 100 characters.
            key: which event of that name, such as a pull request's URL.
            timeout: for how many seconds to wait at most.
            task: None for the task in hand.

        Raises:
            LeaseLost: the task is no longer this agent's.
            StepRefused: it would wait while one of its steps runs. Wait between steps.
            TaskWaits: it waits from now on. Let it pass.
            TooMany: this agent left too many tasks that wait. Let it pass.
        """
        task = _given_or_in_hand(task)
        wait = {
            "event": arguments.text("name", name),
            "key": arguments.text("key", key),
            "expires_in_seconds": _whole_seconds(timeout),
            "step": _next_key(task, _shortened(f"event {name} {key}".rstrip())),
        }
        return read_answer(_event, self._outcome(task, wait))

    def sleep_until(self, at: datetime, *, task: Task[Any] | None = None) -> None:
        """Return when this time has come; until then the task leaves this agent.

        Args:
            at: a time with a zone. It counts as it was when the wait began, so
                `datetime.now(timezone.utc) + timedelta(hours=1)` is an hour from the first attempt.
            task: None for the task in hand.

        Raises:
            LeaseLost: the task is no longer this agent's.
            StepRefused: it would wait while one of its steps runs. Wait between steps.
            TaskWaits: it waits from now on. Let it pass.
            TooMany: this agent left too many tasks that wait. Let it pass.
            TypeError, ValueError: `at` is no time with a zone.
        """
        task = _given_or_in_hand(task)
        self._outcome(task, {"until": arguments.moment("at", at), "step": _next_key(task, "sleep")})

    def wait_for_children(
        self, *, timeout: float = _WEEK_SECONDS, task: Task[Any] | None = None
    ) -> list[Child]:
        """Return the task's children when none is open any more: each is done, failed or cancelled.

        Until then the task leaves this agent.

        Args:
            timeout: for how many seconds to wait at most; then they are returned as they are.
            task: None for the task in hand.

        Returns:
            A thousand at most, in the order in which they were created. Results are there as far as
            they take a megabyte together; `task(id)` has the others.

        Raises:
            LeaseLost: the task is no longer this agent's.
            StepRefused: it would wait while one of its steps runs. Wait between steps.
            TaskWaits: it waits from now on. Let it pass.
            TooMany: this agent left too many tasks that wait. Let it pass.
        """
        task = _given_or_in_hand(task)
        wait = {
            "children": True,
            "expires_in_seconds": _whole_seconds(timeout),
            "step": _next_key(task, "children"),
        }
        return read_answer(_children, self._outcome(task, wait))

    def emit_event(self, name: str, payload: object = None, key: str = "") -> bool:
        """Say that something happened: tasks that wait for it go on, also those that will.

        Return whether it was the first under this name and key; later ones change nothing.
        """
        body = {
            "name": arguments.text("name", name),
            "key": arguments.text("key", key),
            "payload": marked(self.json_form(payload, "payload")),
        }
        return bool(self._call("POST", "/api/events", body, read=lambda answer: answer["first"]))

    def begin_step(self, task: Task[Any], key: str, effect: str) -> StepPermit:
        """Ask whether a step is to be done. `step` does it.

        Raises:
            LeaseLost: the task is no longer this agent's.
            StepRefused: people sent it back; or they must decide about it, and another step of the
                task runs.
            TaskWaits: people must decide about it, and the task has left this agent.
            TooMany: people must, and this agent left too many tasks that wait.
        """
        body = {"lease_token": task.lease_token, "effect": effect}
        path = _step_path(task, key, "begin")
        # Who asks for a lost answer is not another who begins it: the key tells them apart.
        headers = {"Idempotency-Key": str(uuid.uuid4())} if effect == "once" else None
        with _between_steps():
            permit = cast(
                StepPermit,
                self._call("POST", path, body, headers=headers, read=StepPermit.from_json),
            )
        if (
            permit.status == "DONE"
            and headers is not None
            and isinstance(permit.result, (dict, list))
        ):
            # A stored idempotent response has lost the order of its keys.
            permit = self._call("POST", path, body, read=StepPermit.from_json)
        if permit.status == "ASKED":
            _leave(task, f"people decide about its step {key}")
        return permit

    def complete_step(
        self,
        task: Task[Any],
        key: str,
        result: Any,
        hold_id: str | None = None,
        amount_usd: Decimal | int | str | None = None,
        usage: Usage | None = None,
    ) -> Settlement | None:
        """Keep a step's result, in its JSON form, and settle its hold. `Step.save` does it.

        Raises:
            LeaseLost: the task is no longer this agent's; nothing was kept or settled.
        """
        body: dict[str, Any] = {"lease_token": task.lease_token, "result": marked(result)}
        if hold_id is not None:
            body["hold_id"] = hold_id
            body["amount_usd"] = exact_usd("amount_usd", amount_usd)
        path, read = _step_path(task, key, "complete"), _settlement if hold_id else _nothing

        def send(units: Units | None) -> Settlement | None:
            sent = body if hold_id is None else {**body, "usage": units}
            return cast("Settlement | None", self._call("POST", path, sent, read=read))

        return at_known_prices(send, usage)

    def fail_step(self, task: Task[Any], key: str, error: str) -> None:
        """Keep why a step failed. `Step` does it."""
        body = {"lease_token": task.lease_token, "error": error}
        self._call("POST", _step_path(task, key, "fail"), body)

    def _outcome(self, task: Task[Any], wait: Mapping[str, Any]) -> Mapping[str, Any]:
        """Return what became of a wait; or leave the task."""
        outcome = self._wait(task, {"lease_token": task.lease_token, **wait})
        if outcome is None:
            _leave(task, f"for {wait['step']}")
        return outcome

    def _wait(self, task: Task[Any], body: Mapping[str, Any]) -> Mapping[str, Any] | None:
        # By the time that a lost answer is asked for again, the task has left: the key finds the
        # first answer.
        path, headers = f"/api/tasks/{task.id}/wait", {"Idempotency-Key": str(uuid.uuid4())}
        with _between_steps():
            return cast(
                "Mapping[str, Any] | None",
                self._call("POST", path, body, headers=headers, read=_outcome_of),
            )


def _given_or_in_hand(task: Task[Any] | None) -> Task[Any]:
    found = task or task_in_hand()
    if found is None:
        raise RuntimeError(
            "this thread knows of no task: name it (task=task), or start such threads with "
            "devart.TaskThreads or asyncio.to_thread"
        )
    return found


def _next_key(task: Task[Any], key: str) -> str:
    """Return a name that comes again within an attempt with its number behind it."""
    arguments.identifier("key", key)
    name = task.step_names.next(key)
    if name is None:
        raise StepRefused(
            f"{key!r} comes again in a thread, asyncio task or process beside the handler, and "
            "another attempt could not tell which is which: give each a name of its own"
        )
    if name in {".", ".."}:  # a path would lose it
        raise ValueError("key must not be . or ..")
    if len(name) > _MAX_KEY_CHARACTERS:
        raise ValueError(f"key must be up to {_MAX_KEY_CHARACTERS} characters long")
    return name


def _shortened(key: str) -> str:
    """Return a key that leaves room for a number, as different as the whole."""
    if len(key) <= _MAX_KEY_CHARACTERS - 10:
        return key
    return f"{key[:120]} {hashlib.sha256(key.encode()).hexdigest()}"


@contextlib.contextmanager
def _between_steps() -> Iterator[None]:
    """Fail a task for good that would wait within a step: so would its next attempts."""
    try:
        yield
    except Conflict as error:
        if error.code != "wrong_state":
            raise
        raise StepRefused(error.detail) from error


def _leave(task: Task[Any], why: str) -> NoReturn:
    """End the handler of a task that has left this agent."""
    task.reported = True
    raise TaskWaits(f"task {task.id} waits: {why}")


def _whole_seconds(timeout: float) -> int:
    """Return it rounded up. The database counts them: this machine's clock may be wrong."""
    return math.ceil(arguments.seconds("timeout", timeout, most=_MAX_WAIT_SECONDS))


def _step_path(task: Task[Any], key: str, action: str) -> str:
    return f"/api/tasks/{task.id}/steps/{quote(key, safe='')}/{action}"


def _settlement(answer: Mapping[str, Any]) -> Settlement:
    return Settlement.from_json(answer["settlement"])


def _nothing(answer: Mapping[str, Any]) -> None:
    if answer["status"] != "DONE":
        raise ValueError("the step is not kept")


def _outcome_of(answer: Mapping[str, Any]) -> Mapping[str, Any] | None:
    return None if answer["waiting"] else {**answer["outcome"]}


def _event(outcome: Mapping[str, Any]) -> Event | None:
    return Event.from_json(outcome) if outcome["reason"] == "event" else None


def _children(outcome: Mapping[str, Any]) -> list[Child]:
    return [Child.from_json(child) for child in outcome["children"]]
