"""Processes that are forked from an agent name the task they spend for: they may work for any."""

from __future__ import annotations

import multiprocessing
import os
from collections.abc import Callable, Iterator
from concurrent.futures import ProcessPoolExecutor

import pytest
from admin import money
from ledger import Ledger

from devart import NO_TASK, Client, Task

# A process with threads is forked here on purpose; Python warns of that since 3.12.
pytestmark = pytest.mark.filterwarnings("ignore:.*multi-threaded:DeprecationWarning")

_clients: list[Client] = []
"""Those of the test, which a function in a pool finds as its module's."""


@pytest.fixture
def client(ledger: Ledger) -> Iterator[Client]:
    with Client(ledger.url, "dva_key", retry_seconds=0.2) as client:
        _clients[:] = [client]
        yield client


def _pool() -> ProcessPoolExecutor:
    return ProcessPoolExecutor(1, multiprocessing.get_context("fork"))


def _spend(task: object = None) -> None:
    with _clients[-1].spend("s", estimate="0.1", task=task) as spend:  # type: ignore[arg-type]
        spend.settle("0.1")


def _paid_for(ledger: Ledger) -> list[str | None]:
    return [body["task_id"] for body in ledger.asked("dispatch")]


def _pools(is_older: bool) -> Callable[[], ProcessPoolExecutor]:
    """Return what gives a pool whose process is older than the work, or of its first task."""
    pools: list[ProcessPoolExecutor] = []

    def pool() -> ProcessPoolExecutor:
        if not pools:
            pools.append(_pool())
            pools[0].submit(os.getpid).result()
        return pools[0]

    if is_older:
        pool()
    return pool


@pytest.mark.parametrize("is_older", [True, False])
def test_a_pool_spends_for_the_task_that_is_named(
    ledger: Ledger, client: Client, is_older: bool
) -> None:
    pool = _pools(is_older)
    tokens = [ledger.offer() for _ in range(2)]
    client.run(lambda task: pool().submit(_spend, task).result(), 2)
    pool().submit(_spend, NO_TASK).result()
    pool().shutdown()
    assert _paid_for(ledger) == [*tokens, None]


@pytest.mark.parametrize("is_older", [True, False])
def test_a_pool_says_that_it_knows_of_no_task(
    ledger: Ledger, client: Client, is_older: bool
) -> None:
    pool = _pools(is_older)
    errors: list[BaseException | None] = []

    def handle(_: Task) -> None:
        errors.append(pool().submit(_spend).exception())

    for _ in range(2):
        ledger.offer()
    client.run(handle, 2)
    pool().shutdown()
    assert ["no current task" in str(error) for error in errors] == [True, True]
    assert ledger.money == money("0")


def test_a_pool_of_a_handler_says_so_whichever_client_spends(
    ledger: Ledger, client: Client
) -> None:
    ledger.offer()
    with Client(ledger.url, "dva_key") as another, _pool() as pool:
        _clients.append(another)
        errors: list[BaseException | None] = []
        client.run(lambda _: errors.append(pool.submit(_spend).exception()), 1)
    assert "no current task" in str(errors)


def test_a_process_of_a_program_that_does_not_consume_spends_for_no_task(
    ledger: Ledger, client: Client
) -> None:
    ledger.offer()
    with _pool() as pool:
        pool.submit(os.getpid).result()
        client.run(lambda _: None, 1)
        pool.submit(_spend).result()
    assert _paid_for(ledger) == [None]


def _spend_by_own_client(url: str) -> None:
    with Client(url, "dva_key") as own, own.spend("s", estimate="0.1") as spend:
        spend.settle("0.1")


@pytest.mark.parametrize("method", ["spawn", "forkserver"])
def test_a_pool_that_is_older_than_the_work_says_so_however_it_was_started(
    ledger: Ledger, client: Client, method: str
) -> None:
    ledger.offer()
    errors: list[BaseException | None] = []
    with ProcessPoolExecutor(1, multiprocessing.get_context(method)) as pool:
        pool.submit(_spend_by_own_client, ledger.url).result()

        def handle(_: Task) -> None:
            errors.append(pool.submit(_spend_by_own_client, ledger.url).exception())

        client.run(handle, 1)
        pool.submit(_spend_by_own_client, ledger.url).result()
    assert "no current task" in str(errors)
    assert _paid_for(ledger) == [None, None]


@pytest.mark.parametrize("method", ["fork", "spawn", "forkserver"])
def test_a_pool_says_so_however_it_is_started_and_whoever_made_the_client(
    ledger: Ledger, client: Client, method: str
) -> None:
    ledger.offer()
    errors: list[BaseException | None] = []

    def handle(_: Task) -> None:
        with ProcessPoolExecutor(1, multiprocessing.get_context(method)) as pool:
            errors.append(pool.submit(_spend_by_own_client, ledger.url).exception())

    client.run(handle, 1)
    assert "no current task" in str(errors)
    with ProcessPoolExecutor(1, multiprocessing.get_context(method)) as pool:
        pool.submit(_spend_by_own_client, ledger.url).result()
    assert _paid_for(ledger) == [None]
