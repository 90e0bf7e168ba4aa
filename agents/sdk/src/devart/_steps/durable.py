"""The client's calls that keep a task's work, and that leave a task until something happens."""

from __future__ import annotations

import contextlib
import hashlib
import math
import os
import time
import uuid
from collections.abc import Callable, Iterator, Mapping
from datetime import datetime
from decimal import Decimal
from functools import partial
from types import MappingProxyType, NoneType
from typing import Any, NoReturn, cast
from urllib.parse import quote, urlencode

from devart._core import arguments
from devart._core.backoff import delay_seconds
from devart._core.errors import Conflict, StepRefused, TaskWaits, Unavailable
from devart._core.json_form import marked
from devart._core.logs import get_logger
from devart._core.models import Child, Event, Settlement, StepPermit, Task, Units
from devart._core.reruns import recall
from devart._core.step_names import StepNames
from devart._core.task_in_hand import given_or_in_hand, task_in_hand
from devart._core.usd import exact_usd
from devart._money.usage import Usage, at_known_prices
from devart._steps.parallel import suspending
from devart._steps.recorded import RecordedSteps
from devart._steps.steps import Naming, Step
from devart._steps.unbegun import unbegun_steps
from devart._transport.answers import read_answer
from devart._transport.batches import Batches
from devart._transport.calls import Calls
from devart._transport.pages import read_pages

_log = get_logger("devart.steps")

_EFFECTS = frozenset({"pure", "idempotent", "once"})
EFFECTS_EXPLAINED = (
    '"pure" if it only reads, "idempotent" if running it twice does no harm, or "once" if it must '
    "not be repeated, as with an email or a payment"
)
_MAX_KEY_CHARACTERS = 200
_WEEK_SECONDS = 7 * 86_400.0
_MAX_WAIT_SECONDS = 100 * 365 * 86_400.0


class Durable(Calls):
    """Steps and waits. A part of `Client`.

    Each attempt runs the handler from the top. Finished steps and waits return their saved
    results::

        def handle(task: Task) -> dict[str, object]:
            text = sdk.step("fetch", effect="pure")(lambda: fetch(task.payload["url"]))
            with sdk.step("summary", effect="pure") as step:
                if not step.done:
                    step.save(ask_the_model(text))
            review = sdk.wait_for_event("people.reviewed", key=task.id, timeout=86_400)
            if review is None:
                return {"summary": step.result, "mailed": False}
            sdk.step("mail", effect="once")(lambda: mail(step.result))
            return {"summary": step.result, "mailed": True}

    Code between steps must be deterministic: put the time or a random number into a step.
    """

    # By process.
    _step_batches: dict[int, Batches]

    def step(
        self,
        key: str,
        *,
        effect: str | None = None,
        task: Task[Any] | None = None,
        read: Callable[[Any], Any] | None = None,
        numbered: bool = False,
    ) -> Step:
        """Create a step: a part of the task whose result is saved and replayed; see `Step`.

        Args:
            key: its name, up to 200 characters. It must be unique within the enclosing step or
                tool call, unless the earlier step failed. In a loop, include the item's id.
            effect: required. `pure` if the step only reads, `idempotent` if running it twice does
                no harm, or `once` if it must not be repeated. After a crash or an error, a `once`
                step needs approval to run again.
            task: None for the running handler's task.
            read: converts the result's JSON form, on the first run and on replay, such as
                `Order.model_validate`. Without it the result keeps its types.
            numbered: lets the name repeat, as `page`, `page#2`. A replay finds such steps by their
                order, which must never change, so they cannot repeat in threads or asyncio tasks.

        Raises:
            RuntimeError: there is no current task.
            StepRefused: the name is repeated. It is raised before the step runs.
            TypeError: the effect is missing. This ends the attempt, even if it is caught.
            ValueError: the effect or the key is invalid.
        """
        if effect is None:
            error = TypeError(
                f'step {key!r} must state its effect, as in sdk.step({key!r}, effect="once"): '
                f"{EFFECTS_EXPLAINED}"
            )
            # In a tool, a framework would hand the error to the model and carry on.
            current = task or task_in_hand()
            raise current.attempt_state.interrupt(error) if current else error
        if effect not in _EFFECTS:
            raise ValueError(f"effect must be one of {', '.join(sorted(_EFFECTS))}")
        if read is not None:
            arguments.function("read", read)
        task = given_or_in_hand(task)

        def make() -> Step:
            attempt = task.attempt_state
            scope = attempt.enclosing()[-1:] if attempt.has_unique_names else []
            names = scope[0].names if scope else task.step_names
            is_repeated = names.repeats(key) and not numbered
            name = key if is_repeated and attempt.has_unique_names else _next_key(names, key)
            check = partial(_check_name, self, task, key if is_repeated else None)
            naming = Naming(names, name, numbered, check)
            whole = _shortened(f"{name} in {scope[0].scope}") if scope else name
            return Step(self, task, whole, effect, self._in_thread, read, naming=naming)

        return recall(("step", arguments.identifier("key", key)), make)

    def wait_for_event(
        self,
        name: str,
        key: str = "",
        *,
        timeout: float = _WEEK_SECONDS,
        task: Task[Any] | None = None,
    ) -> Event | None:
        """Wait for an event and return it, or None on timeout. The event may already exist.

        While the task waits it uses no agent: this raises `TaskWaits`, and the handler runs again
        later. The first event with a name and key wins, and without a key the first after the task
        was created. Agents cannot emit names that start with `people.`.

        Args:
            name: the event's name, up to 100 characters.
            key: distinguishes events with the same name, such as a pull request's URL.
            timeout: in seconds.
            task: None for the running handler's task.

        Raises:
            LeaseLost: the task's lease was lost.
            StepRefused: called inside a step, or an earlier wait of the task has received the event
                with this name and key. In a loop, put the item's id into the key.
            TaskWaits: the task now waits. Let it propagate.
            TooMany: the agent has too many waiting tasks. Let it propagate.
        """
        task = given_or_in_hand(task)
        wait = {
            "event": arguments.text("name", name),
            "key": arguments.text("key", key),
            "expires_in_seconds": _whole_seconds(timeout),
            "step": _wait_key(task, _shortened(f"event {name} {key}".rstrip())),
        }
        return read_answer(_event, self._outcome(task, wait))

    def sleep_until(self, at: datetime, *, task: Task[Any] | None = None) -> None:
        """Wait until a given time without using an agent. Raises as `wait_for_event` does.

        Args:
            at: a time with a time zone. The value of the first attempt counts, so it can be
                computed from the current time.
            task: None for the running handler's task.
        """
        task = given_or_in_hand(task)
        self._outcome(task, {"until": arguments.moment("at", at), "step": _wait_key(task, "sleep")})

    def wait_for_children(
        self, *, timeout: float = _WEEK_SECONDS, task: Task[Any] | None = None
    ) -> list[Child]:
        """Wait until all child tasks have ended and return them. Raises as `wait_for_event` does.

        Args:
            timeout: seconds after which the children are returned as they are.
            task: None for the running handler's task.

        Returns:
            Every child with its result, in creation order.
        """
        task = given_or_in_hand(task)
        wait = {
            "children": True,
            "expires_in_seconds": _whole_seconds(timeout),
            "step": _wait_key(task, "children"),
        }
        outcome = self._outcome(task, wait)
        if not outcome.get("is_truncated"):
            return read_answer(_children, outcome)
        path = f"/api/tasks/{task.id}/children?"
        newest_first = read_pages(
            lambda at: self._call("GET", path + urlencode({"limit": 200, **at}), None),
            lambda row: Child.from_json({**row, "task_id": row["id"]}),
            None,
        )
        return newest_first[::-1]

    def emit_event(self, name: str, payload: object = None, key: str = "") -> bool:
        """Emit an event for tasks that wait for it now or later.

        Returns:
            False if it has no effect, because an earlier one has this name and key, or without a
            key also this task and payload.
        """
        body = {
            "name": arguments.text("name", name),
            "key": arguments.text("key", key),
            "payload": marked(self.json_form(payload, "payload")),
        }
        if task := task_in_hand():
            body["task_id"] = str(task.id)
        return bool(self._call("POST", "/api/events", body, read=lambda answer: answer["first"]))

    def begin_step(self, task: Task[Any], key: str, effect: str) -> StepPermit:
        """Start a step, or get its saved result. `step` calls this for you.

        Raises:
            LeaseLost: the task's lease was lost.
            StepRefused: an approver sent it back, or it needs approval while another step runs.
            TaskWaits: the task now waits for approval of the step.
            TooMany: it needs approval, and the agent has too many waiting tasks.
        """
        body = {"lease_token": task.lease_token, "effect": effect}
        path = _step_path(task, key, "begin")
        if (known := self._recorded_step(task, key)) is not None:
            if known.status == "DONE":
                return known
            if effect != "once" and not task.attempt_state.is_seen_elsewhere():
                self._flush_before(path, body)
                # `_call` sends nothing ahead of a body that is not a dict.
                begin = partial(self._call, "POST", path, MappingProxyType(body))
                if unbegun_steps.add(task, key, effect, begin):
                    return known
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
            and not isinstance(permit.result, (str, bool, NoneType))
        ):
            # A stored idempotent response has lost the order of keys and the text of numbers.
            permit = self._call("POST", path, body, read=StepPermit.from_json)
        if permit.streamed:
            self._replay_stream(task, key)
        if permit.status == "ASKED":
            _leave(task, f"for approval of step {key}")
        return permit

    def _recorded_step(self, task: Task[Any], key: str) -> StepPermit | None:
        """Return what the API would say about a step that may run twice, if that is known."""
        attempt = task.attempt_state
        has_ended = task.reported or task.lease_lost.is_set()
        if attempt.recorded_steps is None or attempt.process_id != os.getpid() or has_ended:
            return None
        return cast(RecordedSteps, attempt.recorded_steps).take(self._call, task, key)

    def _show_steps(self, task: Task[Any]) -> None:
        unbegun_steps.begin_all(task.lease_token, self._patience)

    def complete_step(
        self,
        task: Task[Any],
        key: str,
        result: Any,
        hold_id: str | None = None,
        amount_usd: Decimal | int | str | None = None,
        usage: Usage | None = None,
    ) -> Settlement | None:
        """Save a step's result and settle its hold. `Step.save` calls this for you.

        Raises:
            LeaseLost: the task's lease was lost, and nothing was saved or settled.
        """
        body: dict[str, Any] = {"lease_token": task.lease_token, "result": marked(result)}
        if hold_id is not None:
            body["hold_id"] = hold_id
            body["amount_usd"] = exact_usd("amount_usd", amount_usd)
        path, read = _step_path(task, key, "complete"), _settlement if hold_id else _nothing

        def send(units: Units | None) -> Settlement | None:
            sent = body if hold_id is None else {**body, "usage": units}
            while True:
                try:
                    return cast("Settlement | None", self._call("POST", path, sent, read=read))
                except Unavailable as error:
                    # Giving up during an outage would leave the step's outcome unknown.
                    if not task.attempt_state.missed_heartbeat or task.reported:
                        raise
                    _log.warning("could not save step %s, retrying: %s", key, error)
                    if task.lease_lost.wait(delay_seconds(4)):
                        raise

        is_saved = hold_id is None and self._save_unbegun(task, key, body)
        settlement = None if is_saved else at_known_prices(send, usage)
        task.attempt_state.lease_confirmed = time.monotonic()
        return settlement

    def _save_unbegun(self, task: Task[Any], key: str, body: Mapping[str, Any]) -> bool:
        self._flush_before("/complete", body)
        process = os.getpid()
        batches = self._step_batches.get(process) or self._step_batches.setdefault(
            process, Batches()
        )
        return unbegun_steps.save(task, key, body["result"], self._call, batches)

    def fail_step(self, task: Task[Any], key: str, error: str) -> None:
        """Record a step's error. `Step` calls this for you."""
        body = {"lease_token": task.lease_token, "error": error}
        self._call("POST", _step_path(task, key, "fail"), body)

    def _outcome(
        self, task: Task[Any], wait: Mapping[str, Any], route: str = "wait"
    ) -> Mapping[str, Any]:
        """Return what became of a wait; or leave the task."""
        body = {"lease_token": task.lease_token, **wait}
        outcome = suspending(task, lambda: self._wait(task, body, route))
        if outcome is None:
            _leave(task, f"for {wait['step']}")
        return outcome

    def _wait(
        self, task: Task[Any], body: Mapping[str, Any], route: str
    ) -> Mapping[str, Any] | None:
        # By the time that a lost answer is asked for again, the task has left: the key finds the
        # first answer.
        path, headers = f"/api/tasks/{task.id}/{route}", {"Idempotency-Key": str(uuid.uuid4())}
        with _between_steps():
            return cast(
                "Mapping[str, Any] | None",
                self._call("POST", path, body, headers=headers, read=_outcome_of),
            )


def learn_naming(client: Calls, task: Task[Any]) -> None:
    """Learn how the task names its steps, before the attempt's first step or tool call."""
    if task.attempt_state.has_unique_names is None:
        _send_naming(client, task, {})


def _check_name(client: Calls, task: Task[Any], repeated: str | None) -> None:
    """End the attempt at a repeated name. A user then sees what ran before the task continues."""
    learn_naming(client, task)
    if repeated is not None and task.attempt_state.has_unique_names:
        _send_naming(client, task, {"repeated": repeated})
        raise task.attempt_state.interrupt(
            StepRefused(
                f"step {repeated!r} is repeated, so a replay could give one item the result of "
                "another: give each a unique name with its item's id, or pass numbered=True if "
                "their order never changes"
            )
        )


def _send_naming(client: Calls, task: Task[Any], body: Mapping[str, str]) -> None:
    body = {**body, "lease_token": task.lease_token}
    with _between_steps():
        response = client._call("POST", f"/api/tasks/{task.id}/step-names", body)
    if response.get("naming") == "waiting":
        _leave(task, "for a user to see what ran before a repeated name")
    attempt = task.attempt_state
    attempt.lease_confirmed = time.monotonic()
    # The test harness does not say, since it must see each step begin.
    if "has_steps" in response and attempt.recorded_steps is None:
        attempt.recorded_steps = RecordedSteps(has_steps=response["has_steps"] is not False)
    attempt.has_unique_names = response.get("naming") == "unique"


def _next_key(names: StepNames, key: str) -> str:
    """Return a name that comes again within an attempt with its number behind it."""
    arguments.identifier("key", key)
    name = names.next(key)
    if name is None:
        raise StepRefused(
            f"step {key!r} is repeated in a thread, asyncio task or process, where the order can "
            "differ on replay: give each step a unique name"
        )
    if name in {".", ".."}:  # a path would lose it
        raise ValueError("key must not be . or ..")
    if len(name) > _MAX_KEY_CHARACTERS:
        raise ValueError(f"key must be at most {_MAX_KEY_CHARACTERS} characters long")
    return name


def _wait_key(task: Task[Any], key: str) -> str:
    return recall(("wait", arguments.identifier("key", key)), lambda: _new_wait_key(task, key))


def _new_wait_key(task: Task[Any], key: str) -> str:
    """Name a wait. In a tool it belongs to the call, since other calls may be replayed."""
    if not (calls := task.attempt_state.enclosing_calls()):
        return _next_key(task.step_names, key)
    name = _shortened(f"{key} in {calls[-1].key}")
    return f"{name}#{task.attempt_state.next_occurrence(name.encode())}"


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
    task.attempt_state.waits = task.reported = True
    task.attempt_state.note_reported()
    raise TaskWaits(f"task {task.id} is waiting {why}")


def _whole_seconds(timeout: float) -> int:
    """Return it rounded up. The database counts them: this machine's clock may be wrong."""
    return math.ceil(arguments.seconds("timeout", timeout, most=_MAX_WAIT_SECONDS))


def _step_path(task: Task[Any], key: str, action: str) -> str:
    return f"/api/tasks/{task.id}/steps/{quote(key, safe='')}/{action}"


def _settlement(answer: Mapping[str, Any]) -> Settlement:
    return Settlement.from_json(answer["settlement"])


def _nothing(answer: Mapping[str, Any]) -> None:
    if answer["status"] != "DONE":
        raise ValueError("the step was not saved")


def _outcome_of(answer: Mapping[str, Any]) -> Mapping[str, Any] | None:
    return None if answer["waiting"] else {**answer["outcome"]}


def _event(outcome: Mapping[str, Any]) -> Event | None:
    return Event.from_json(outcome) if outcome["reason"] == "event" else None


def _children(outcome: Mapping[str, Any]) -> list[Child]:
    return [Child.from_json(child) for child in outcome["children"]]
