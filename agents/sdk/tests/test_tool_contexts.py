"""A replay makes the same changes to a framework's context, or fails the task."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import io
import json
import sys
import threading
import time
from collections import Counter, defaultdict, deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, make_dataclass
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from http import HTTPStatus
from pathlib import Path
from typing import Annotated, Any

import httpx
import pytest
from admin import Admin, Agent
from attempts import Attempts
from pydantic import BaseModel, HttpUrl

from devart import Client, StepRefused, Task, TaskThreads
from devart._tools.fields import Fields
from devart.testing import Rehearsal

# LangChain's marker, which the SDK knows by name. tests/sdk/frameworks has the real contexts.
InjectedToolArg = Annotated[Any, "injected"]
# The extension and the TypeScript SDK are tested with the same cases.
PRESENT = json.loads(
    (Path(__file__).parents[3] / "pg_devart/core/src/replay/present.json").read_text()
)


class Order(BaseModel):
    count: int = 1
    link: HttpUrl | None = None


class Account:
    def __init__(self, owner: str) -> None:
        self._owner = owner

    def __repr__(self) -> str:
        return self._owner


@dataclass
class State:
    value: Any = None
    calls: int = 0
    log: list[Any] = field(default_factory=list)
    orders: list[Order] = field(default_factory=lambda: [Order(), Order(count=2)])
    notes: dict[Any, Any] = field(default_factory=lambda: {"old": {1}})
    account: Account = field(default_factory=lambda: Account("ada"))
    lock: Any = field(default_factory=threading.Lock, repr=False)
    output: io.StringIO = field(default_factory=io.StringIO, repr=False)

    @functools.cached_property
    def lazy(self) -> object:
        return threading.Lock()


def replayed(change: Callable[[State], object], make: Callable[[], State] = State) -> State:
    """Return the context of a second attempt, whose framework catches every exception."""
    harness = Rehearsal()

    @harness.sdk.tool(effect="idempotent")
    def edit(state: InjectedToolArg) -> None:
        change(state)

    def handle(_: Task) -> State:
        state = make()
        with contextlib.suppress(Exception):
            edit(state)
        harness.sdk.request_approval("go on")
        return state

    state: Any = harness.run(handle)
    assert (harness.tool_calls, harness.attempts) == ([("edit", {})], 2)
    assert isinstance(state, State)
    return state


@pytest.mark.parametrize(
    "change",
    [
        lambda it: setattr(it, "value", Order(link=HttpUrl("https://example.org"))),
        lambda it: it.log.extend([b"\xff", Decimal("1.50"), HTTPStatus.OK, Account("bob")]),
        lambda it: it.log.extend([datetime(2026, 1, 2, tzinfo=UTC), timedelta(1, 2)]),
        lambda it: it.log.extend([Counter("aab"), deque([1], 3), defaultdict(list), "\0\ud800"]),
        lambda it: it.notes.update({(1, 2): it.notes.pop("old")}),
        lambda it: it.notes["old"].symmetric_difference_update({1, 2}),
        lambda it: (vars(it.orders[0]).update(count=7), it.orders.reverse()),
        lambda it: setattr(it.account, "_owner", "bob"),
        lambda it: (it.orders.clear(), 1 / 0),
    ],
)
def test_a_change_is_replayed(change: Callable[[State], object]) -> None:
    expected = State()
    with contextlib.suppress(ZeroDivisionError):
        change(expected)
    assert repr(replayed(change)) == repr(expected) != repr(State())


def test_objects_keep_their_identity() -> None:
    def change(state: State) -> None:
        state.value = Order()
        state.log += [state.value, state.orders[1], state.lock]

    state = replayed(change)
    assert list(map(id, state.log)) == [id(state.value), id(state.orders[1]), id(state.lock)]


def test_using_a_client_or_a_lock_is_no_change() -> None:
    transport = httpx.MockTransport(lambda _: httpx.Response(200, headers={"Set-Cookie": "a=b"}))

    def change(state: State) -> None:
        with state.lock:
            state.log += [state.value.get("http://mock.test").status_code, bool(state.lazy)]

    state = replayed(change, lambda: State(httpx.Client(transport=transport)))
    assert (state.log, dict(state.value.cookies)) == ([200, True], {})


def test_a_context_that_outlives_the_attempt_is_not_changed_twice() -> None:
    state = State()
    assert replayed(lambda it: it.log.append("a"), lambda: state).log == ["a"]


@pytest.mark.parametrize(
    ("change", "cause"),
    [
        (lambda it: setattr(it, "value", threading.Lock()), "state.value"),
        (lambda it: it.output.write("a"), "state.output"),
        (lambda it: it.log.append("x" * 2**23), "8 MiB"),
        (lambda it: setattr(it, "calls", it.calls + 1), "starts from another value"),
    ],
)
def test_a_change_that_cannot_be_replayed_fails_the_task(
    change: Callable[[State], object], cause: str
) -> None:
    with pytest.raises(StepRefused, match=f"tool edit cannot be replayed: .*{cause}.*replay=False"):
        replayed(change, [State(calls=5), State()].pop)


def test_a_context_that_outlives_its_attempt_is_named_as_the_cause() -> None:
    state = State()

    def kept() -> State:
        state.calls += 1
        return state

    with pytest.raises(StepRefused, match=r"another value\. Create the context inside the handler"):
        replayed(lambda it: setattr(it, "calls", it.calls + 1), kept)


def test_the_gateways_key_is_not_compared(admin: Admin, agent: Agent, client: Client) -> None:
    @client.tool(approval=True)
    def send(state: InjectedToolArg) -> str:
        return "Sent"

    attempts = Attempts(admin, agent, client)
    assert attempts.result(lambda task: send(State(client.gateway(task)))) == "Sent"


@pytest.mark.parametrize("later", [[2, 1], [2], [3, 2]])
def test_a_change_does_not_reach_another_item_of_a_list(later: list[int]) -> None:
    states = [State([{"id": it, "status": "open"} for it in ids]) for ids in (later, [1, 2])]
    with pytest.raises(StepRefused, match=r"state\.value\.0, which is now another item"):
        replayed(lambda it: it.value[0].update(status="paid"), states.pop)


def test_a_class_that_has_gained_a_required_field_fails_the_task(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    releases = [make_dataclass("Account", ["_owner", "tier"]), Account]

    def deploy() -> State:
        state = State()
        monkeypatch.setattr(sys.modules[__name__], "Account", releases.pop())
        return state

    with pytest.raises(StepRefused, match="Account has no field tier"):
        replayed(lambda it: it.log.append(Account("bob")), deploy)


@pytest.mark.parametrize("overlap", [1, 6])
def test_parallel_changes_are_replayed_once_and_in_their_order(overlap: int) -> None:
    harness, together, states = Rehearsal(), threading.Barrier(overlap, timeout=60), []

    @harness.sdk.tool(effect="idempotent")
    def add(state: InjectedToolArg, number: int) -> None:
        for _ in range(2):
            with state.lock:
                state.calls += 1
                state.notes.setdefault("numbers", []).append(number)
            together.wait()

    def handle(task: Task) -> None:
        states.append(state := State())
        with TaskThreads(6) as threads:
            list(threads.map(add, [state] * 6, sorted(range(6), reverse=task.attempt > 1)))
        harness.sdk.request_approval("go on")

    harness.run(handle)
    assert (repr(states[1]), states[1].calls, len(harness.tool_calls)) == (repr(states[0]), 12, 6)


def test_nested_and_approved_calls_count_once() -> None:
    harness = Rehearsal()

    async def count(state: InjectedToolArg) -> None:
        state.calls += 1

    @harness.sdk.tool(effect="idempotent")
    async def outer(state: InjectedToolArg) -> None:
        state.calls += 1
        refund = harness.sdk.tool(count, name="refund", approval=True)
        await asyncio.gather(refund(state), harness.sdk.tool(count, effect="idempotent")(state))

    async def handle(_: Task) -> int:
        await outer(state := State())
        await harness.async_sdk.request_approval("go on")
        return state.calls

    assert (harness.run(handle), harness.attempts) == (3, 3)


def beside_a_replayed_call(change: Callable[[State], object]) -> Any:
    """Make a change with `replay=False`, at first while a call that is later replayed runs."""
    harness, together = Rehearsal(), threading.Barrier(2, timeout=60)

    def meet() -> None:
        if harness.attempts == 1:
            together.wait()

    @harness.sdk.tool(effect="idempotent")
    def read(state: InjectedToolArg) -> None:
        meet()
        meet()

    @harness.sdk.tool(replay=False, effect="idempotent")
    def edit(state: InjectedToolArg) -> None:
        meet()
        change(state)
        meet()

    def handle(_: Task) -> State:
        with TaskThreads(2) as threads:
            threads.submit(read, state := State())
            threads.submit(edit, state)
        harness.sdk.request_approval("go on")
        return state

    return harness.run(handle)


def test_a_tool_that_is_not_replayed_can_put_anything_into_the_context() -> None:
    locks = [second := threading.Lock(), threading.Lock()]
    assert beside_a_replayed_call(lambda it: setattr(it, "value", locks.pop())).value is second


def test_a_change_that_may_have_been_made_twice_fails_the_task() -> None:
    with pytest.raises(StepRefused, match=r"parallel calls changed state\.log.*replay=False"):
        beside_a_replayed_call(lambda it: it.log.append("a"))


@pytest.fixture
def utc() -> Iterator[None]:
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("TZ", "UTC")
        time.tzset()
        yield
    time.tzset()


@pytest.mark.usefixtures("utc")
@pytest.mark.parametrize("case", PRESENT["cases"], ids=lambda it: f"{it['before']}, {it['after']}")
def test_only_the_current_time_is_no_difference(
    monkeypatch: pytest.MonkeyPatch, case: dict[str, Any]
) -> None:
    def digests(text: str, now: int) -> set[str]:
        monkeypatch.setattr(time, "time", lambda: now)
        fields = Fields({"context": f"It is {text}."}, __name__, frozenset(), now)
        return set(fields.digests()["context"].split())

    shared = digests(case["before"], PRESENT["earlier"]) & digests(case["after"], PRESENT["later"])
    assert bool(shared) == (case["is_now"] and not case.get("in_requests_only"))
