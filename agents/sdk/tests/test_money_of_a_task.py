"""The money that comes with a task: one block has it, and no refusal gives it away."""

from __future__ import annotations

import asyncio
import copy
import pickle
import threading
from collections.abc import Iterator
from decimal import Decimal
from typing import Any

import pytest
from admin import money
from flaky_server import problem
from ledger import Ledger, LedgerHold, problem_of

from devart import AsyncAgentSDK, BudgetRefused, Client, Conflict, Task, Unavailable


@pytest.fixture
def client(ledger: Ledger) -> Iterator[Client]:
    with Client(ledger.url, "dva_key", retry_seconds=0.2) as client:
        yield client


@pytest.fixture
def task(ledger: Ledger, client: Client) -> Task:
    ledger.offer_with_money("0.6")
    [task] = client.claim()
    return task


def _own(ledger: Ledger) -> LedgerHold:
    return next(iter(ledger.holds.values()))


def test_it_is_dispatched_when_its_block_begins(ledger: Ledger, client: Client, task: Task) -> None:
    spend = client.spend(task=task)
    assert not _own(ledger).dispatched
    with spend:
        assert _own(ledger).dispatched
        assert [body["lease_token"] for body in ledger.asked("dispatched")] == [task.lease_token]
        spend.settle("0.5")
    assert ledger.money == money("0.5")


def test_money_that_is_over_is_not_spent(ledger: Ledger, client: Client, task: Task) -> None:
    spend = client.spend(task=task)
    ledger.expire()
    with pytest.raises(Conflict, match="pass an estimate"), spend:
        pytest.fail("the block ran without money")
    with client.spend("s", estimate="0.1", task=task) as spend:
        spend.settle("0.1")
    assert ledger.spent == Decimal("0.1")


@pytest.mark.parametrize("of_a_copy", [False, True])
def test_a_second_block_does_not_run_without_money(
    ledger: Ledger, client: Client, task: Task, of_a_copy: bool
) -> None:
    first = client.spend(task=task)
    second = client.spend(task=copy.copy(task) if of_a_copy else task)
    with first:
        with pytest.raises(RuntimeError, match="another spend block"), second:
            pytest.fail("the block ran without money")
        first.settle("0.2")
    assert ledger.spent == Decimal("0.2")


def test_of_two_threads_one_gets_it(ledger: Ledger, client: Client, task: Task) -> None:
    together = threading.Barrier(8, timeout=60)
    blocks = [client.spend(task=task) for _ in range(8)]
    entered: list[int] = []

    def enter(number: int) -> None:
        together.wait()
        try:
            with blocks[number] as spend:
                entered.append(number)
                spend.settle("0.2")
        except RuntimeError:
            pass

    threads = [threading.Thread(target=enter, args=(number,)) for number in range(8)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert len(entered) == 1
    assert ledger.spent == Decimal("0.2")


def test_a_task_that_was_sent_to_another_process_tells_that_its_money_is_taken(
    client: Client, task: Task
) -> None:
    with client.spend(task=task) as spend:
        sent = pickle.loads(pickle.dumps(copy.deepcopy(task)))
        spend.settle(0)
    assert not sent.holds_money_for("s")


@pytest.mark.parametrize("ask", [True, False])
@pytest.mark.parametrize("asked_for", [{"estimate": "1.5"}, {"units": {"token": 1500}}])
def test_a_larger_estimate_that_is_refused_leaves_it(
    ledger: Ledger, client: Client, task: Task, asked_for: dict[str, Any], ask: bool
) -> None:
    with pytest.raises(BudgetRefused), client.spend("s", task=task, ask=ask, **asked_for):
        pytest.fail("the block ran without money")
    assert ledger.held == Decimal("0.6")
    assert not _own(ledger).dispatched
    assert [body["ask"] for body in ledger.asked("dispatch")] == [False, True][: 1 + ask]
    with client.spend(task=task) as spend:
        spend.settle("0.5")
    assert ledger.money == money("0.5")


@pytest.mark.parametrize("estimate", ["0.2", "0.4"])
def test_an_estimate_for_which_there_is_room_beside_it_takes_its_place(
    ledger: Ledger, client: Client, task: Task, estimate: str
) -> None:
    with client.spend("s", estimate=estimate, task=task) as spend:
        assert ledger.held == Decimal(estimate)
        assert spend.held_usd == Decimal(estimate)
        spend.settle("0.1")
    assert ledger.money == money("0.1")


def test_what_a_block_does_not_need_is_given_back_in_one_step(
    ledger: Ledger, client: Client, task: Task
) -> None:
    """Who is killed behind any request has spent no more than the money of the block."""
    with client.spend("s", estimate="0.1", task=task) as spend:
        assert not ledger.asked("dispatched")
        assert not _own(ledger).dispatched
        spend.settle("0.1")
    assert ledger.money == money("0.1")


def test_an_estimate_for_which_there_is_room_in_its_place_takes_it(
    ledger: Ledger, client: Client, task: Task
) -> None:
    with client.spend("s", estimate="0.9", task=task) as spend:
        assert ledger.held == Decimal("0.9")
        assert spend.held_usd == Decimal("0.9")
        assert next(hold for hold in ledger.holds.values() if hold.amount == spend.held_usd)
    assert ledger.money == money("0.9")


def test_it_is_known_to_be_wider_although_nobody_heard_of_that(
    ledger: Ledger, client: Client, task: Task
) -> None:
    ledger.script("extend", *[problem(503)] * 10_000)
    with pytest.raises(Unavailable), client.spend("s", estimate="0.9", task=task):
        pytest.fail("the block ran without money")
    ledger.unscript("extend")
    _own(ledger).amount += Decimal("0.3")  # it was made, and the answer got lost
    with client.spend(task=task):
        pass  # nobody says what it cost
    assert ledger.money == money("0.9")


def test_a_smaller_estimate_for_which_there_is_no_room_beside_it_uses_it(
    ledger: Ledger, client: Client, task: Task
) -> None:
    ledger.limit = Decimal("0.7")
    with client.spend("s", estimate="0.2", task=task) as spend:
        assert ledger.held == Decimal("0.6")
        assert _own(ledger).dispatched
        spend.settle("0.1")
    assert ledger.money == money("0.1")


@pytest.mark.parametrize("estimate", [None, "0.2"])
@pytest.mark.parametrize("is_under_way", [True, False])
def test_a_block_that_is_cancelled_before_it_begins_leaves_it_to_the_next(
    ledger: Ledger, estimate: str | None, is_under_way: bool
) -> None:
    ledger.offer_with_money("0.6")
    # What is done with the money that came with the task: used, or given back.
    last_request = "dispatched" if estimate is None else "release"
    ledger.script(last_request, problem(503, **{"Retry-After": "1"}))
    cancelled = ledger.delay(last_request)

    async def work() -> None:
        async with AsyncAgentSDK(ledger.url, "dva_key") as sdk:
            [task] = await sdk.claim()
            block = sdk.spend("s", estimate=estimate, task=task)
            entering = asyncio.create_task(block.__aenter__())
            await asyncio.sleep(0)
            while is_under_way and not ledger.asked(last_request):
                await asyncio.sleep(0.01)
            entering.cancel()
            cancelled.set()
            with pytest.raises(asyncio.CancelledError):
                await entering
            async with sdk.spend(task=task) as spend:
                assert ledger.held == Decimal("0.6")
                await spend.settle_async("0.5")

    asyncio.run(asyncio.wait_for(work(), 15))
    assert ledger.money == money("0.5")


def test_a_block_that_is_cancelled_before_it_begins_costs_nothing(ledger: Ledger) -> None:
    ledger.offer_with_money("0.6")
    ledger.script("dispatched", problem(503, **{"Retry-After": "1"}))
    cancelled = ledger.delay("dispatched")

    async def work() -> None:
        async with AsyncAgentSDK(ledger.url, "dva_key") as sdk:
            [task] = await sdk.claim()
            entering = asyncio.create_task(sdk.spend(task=task).__aenter__())
            while not ledger.asked("dispatched"):
                await asyncio.sleep(0.01)
            entering.cancel()
            cancelled.set()
            with pytest.raises(asyncio.CancelledError):
                await entering
            while task.hold_id is None:
                await asyncio.sleep(0.01)

    asyncio.run(asyncio.wait_for(work(), 15))
    assert ledger.held == Decimal("0.6")
    ledger.expire()
    assert ledger.money == money("0")


def test_a_key_that_is_used_again_holds_again_when_its_hold_is_over(
    ledger: Ledger, client: Client
) -> None:
    for _ in range(2):
        with client.spend("s", estimate="0.3", idempotency_key="k") as spend:
            assert ledger.held == Decimal("0.3")
            spend.settle("0.3")
    assert ledger.spent == Decimal("0.6")


def test_a_key_that_is_used_again_finds_a_hold_that_is_unused(
    ledger: Ledger, client: Client
) -> None:
    hold = client.reserve("s", "0.3", idempotency_key="k", dispatched=False)
    with client.spend("s", estimate="0.3", idempotency_key="k") as spend:
        assert spend.hold_id == hold.hold_id
        spend.settle("0.3")
    assert ledger.spent == Decimal("0.3")


def test_a_key_that_is_used_again_holds_again_when_a_call_may_have_gone_out(
    ledger: Ledger, client: Client
) -> None:
    """Nothing runs at the end of a process that is killed in its block."""
    client.spend("s", estimate="0.3", idempotency_key="k").__enter__()
    with client.spend("s", estimate="0.3", idempotency_key="k") as spend:
        assert ledger.held == Decimal("0.6")
        spend.settle("0.3")
    ledger.expire()
    assert ledger.spent == Decimal("0.6")


def test_a_key_of_a_reservation_is_not_that_of_a_block(ledger: Ledger, client: Client) -> None:
    client.reserve("s", "0.3", idempotency_key="k")
    with client.spend("s", estimate="0.3", idempotency_key="k") as spend:
        spend.settle("0.3")
    assert ledger.money == money("0.3", held="0.3")


def test_of_two_processes_with_a_task_one_gets_its_money(
    ledger: Ledger, client: Client, task: Task
) -> None:
    sent = pickle.loads(pickle.dumps(task))
    with client.spend(task=task) as spend:
        with pytest.raises(Conflict, match="another process"), client.spend(task=sent):
            pytest.fail("the block ran with another's money")
        spend.settle("0.5")
    assert ledger.money == money("0.5")


@pytest.mark.parametrize("estimate", ["0.1", "0.5"])
def test_a_process_does_not_give_away_money_that_another_spends(
    ledger: Ledger, client: Client, task: Task, estimate: str
) -> None:
    sent = pickle.loads(pickle.dumps(task))
    with client.spend(task=task) as spend:
        try:
            with client.spend("s", estimate=estimate, task=sent, ask=False) as another:
                assert another.hold_id != spend.hold_id
                another.settle(estimate)
        except BudgetRefused:
            assert estimate == "0.5"
        assert ledger.held == Decimal("0.6")
        spend.settle("0.6")
    assert ledger.spent == Decimal("0.6") + (Decimal("0.1") if estimate == "0.1" else 0)


def test_without_an_estimate_what_is_usual_is_held(ledger: Ledger, client: Client) -> None:
    with pytest.raises(BudgetRefused) as refusal, client.spend("s"):
        pytest.fail("the block ran without money")
    assert refusal.value.code == "no_estimate"
    ledger.usual = Decimal("0.3")
    with client.spend("s") as spend:
        assert spend.held_usd == Decimal("0.3")
        spend.settle("0.2")
    assert ledger.money == money("0.2")


def test_without_an_estimate_what_came_with_the_task_is_used_and_then_what_is_usual(
    ledger: Ledger, client: Client, task: Task
) -> None:
    ledger.usual = Decimal("0.3")
    for held in ("0.6", "0.3"):
        with client.spend(task=task) as spend:
            assert ledger.held == Decimal(held)
            spend.settle("0.2")
    assert ledger.money == money("0.4")


def test_what_saved_steps_have_cost_is_not_there_a_second_time(
    ledger: Ledger, client: Client
) -> None:
    """Of an estimate of 0.6 they have paid 0.5, and the claim has set 0.1 aside."""
    ledger.holds["steps"] = LedgerHold(Decimal(0), True, "SETTLED", cost=Decimal("0.5"))
    token = ledger.offer_with_money("0.1", attempt=2)
    ledger.estimates[token] = Decimal("0.6")
    [task] = client.claim()
    with pytest.raises(BudgetRefused), client.spend("s", estimate="0.55", task=task, ask=False):
        pytest.fail("the call went out with money that is spent")
    with client.spend(task=task):
        pass  # nobody says what it cost
    assert ledger.money == money("0.6")


@pytest.mark.parametrize("code", ["service_deferred", "stopped", "paused", "price_unknown"])
def test_nothing_goes_out_by_it_that_is_refused_for_something_else_than_money(
    ledger: Ledger, client: Client, task: Task, code: str
) -> None:
    needed = {"needed_usd": 0.1, "remaining_usd": 0}
    ledger.script("dispatch", problem_of(402, code, **needed))
    with (
        pytest.raises(BudgetRefused) as refusal,
        client.spend("s", estimate="0.1", task=task),
    ):
        pytest.fail("the block ran")
    assert refusal.value.code == code
    assert not _own(ledger).dispatched
