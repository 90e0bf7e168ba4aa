"""A replay repeats what a tool changed in `self`, a closure or a global, or fails the task."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import gc
import logging
import sqlite3
import subprocess
import sys
import threading
import time
import weakref
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Annotated, Any

import httpx
import pytest
from admin import Admin, Agent
from attempts import Attempts
from openai import OpenAI
from stand_in import StandIn, json_answer

from devart import Client, StepRefused, Task, TaskThreads
from devart.testing import Rehearsal

InjectedToolArg = Annotated[Any, "injected"]
Tools = tuple[Callable[[str], object], Callable[[], object]]

CART: list[str] = []
TOTAL = 0


@dataclass
class Shop:
    cart: list[Any] = field(default_factory=list)
    value: Any = None

    def add(self, item: str) -> None:
        self.cart.append(item)

    def order(self) -> list[Any]:
        return self.cart


class Basket:
    items: list[str] = []  # noqa: RUF012 - the state under test

    def add(self, item: str) -> None:
        self.items.append(item)


def method() -> Tools:
    shop = Shop()
    return shop.add, shop.order


def closure() -> Tools:
    cart: list[str] = []
    return lambda item: cart.extend([item]), lambda: [*cart]


def assigned_closure() -> Tools:
    cart: tuple[str, ...] = ()

    def add(item: str) -> None:
        nonlocal cart
        cart = (*cart, item)

    return add, lambda: cart


def two_names() -> Tools:
    shop = Shop()
    cart = shop.cart
    return lambda item: cart.append(Shop([item])) or shop.value, lambda: [it.cart[0] for it in cart]


def method_of_a_list() -> Tools:
    cart: list[str] = []
    return cart.append, cart.copy


def partial() -> Tools:
    shop = Shop()
    return functools.partial(Shop.add, shop), shop.order


def decorated() -> Tools:
    add, order = closure()
    return contextlib.contextmanager(lambda: (yield))()(add), order


def put(item: str) -> None:
    CART.append(item)


def global_in_a_helper() -> Tools:
    CART.clear()
    return lambda item: put(item) or None, CART.copy


def class_attribute() -> Tools:
    Basket.items = []
    return Basket().add, lambda: Basket.items


@pytest.mark.parametrize(
    "make",
    [
        method,
        closure,
        assigned_closure,
        two_names,
        method_of_a_list,
        partial,
        decorated,
        global_in_a_helper,
        class_attribute,
    ],
)
def test_the_whole_cart_is_ordered_after_the_approval(make: Callable[[], Tools]) -> None:
    harness = Rehearsal(crash_after=("order",))

    def handle(_: Task) -> object:
        add, order = make()
        for item in ("tea", "jam"):
            harness.sdk.tool(add, name="add", effect="idempotent")(item)
        return [list(harness.sdk.tool(order, name="order", approval=True)()), list(order())]

    assert harness.run(handle) == [["tea", "jam"]] * 2
    assert (len(harness.tool_calls), harness.attempts) == (3, 3)


def test_an_assigned_global_is_replayed() -> None:
    harness = Rehearsal()

    @harness.sdk.tool(effect="once")
    def charge(cents: int) -> None:
        global TOTAL  # noqa: PLW0603 - the state under test
        TOTAL += cents

    def handle(_: Task) -> int:
        globals()["TOTAL"] = 0
        charge(5)
        charge(7)
        harness.sdk.request_approval("go on")
        return TOTAL

    assert harness.run(handle) == 12


def test_a_context_that_is_in_the_closure_too_is_changed_once() -> None:
    harness = Rehearsal()

    def handle(_: Task) -> int:
        shop = Shop()

        @harness.sdk.tool(effect="idempotent")
        def add(context: InjectedToolArg) -> None:
            shop.cart.append(Basket())

        add(shop)
        harness.sdk.request_approval("go on")
        return len(shop.cart)

    assert harness.run(handle) == 1


def test_parallel_calls_fill_one_cart_in_the_same_order() -> None:
    harness, carts = Rehearsal(), []

    async def handle(task: Task) -> None:
        carts.append(cart := [])

        @harness.sdk.tool(effect="idempotent")
        async def add(number: int) -> None:
            await asyncio.sleep(0)
            cart.append(number)

        await asyncio.gather(*map(add, sorted(range(5), reverse=task.attempt > 1)))
        await harness.async_sdk.request_approval("go on")

    harness.run(handle)
    assert (carts[1], sorted(carts[0])) == (carts[0], [0, 1, 2, 3, 4])


def test_state_that_outlives_the_attempt_is_not_changed_twice() -> None:
    calls: list[object] = []
    queue, shop = ["c", "b", "a", "z", "y", "x"], Shop([Basket(), Shop()], value=0)

    def work(number: int) -> None:
        calls.append((queue.pop(), object()))
        shop.value += 1
        shop.cart.reverse()

    def handle(_: Task) -> None:
        for number in range(3):
            harness.sdk.tool(work, approval=True)(number)

    for _ in range(2):
        (harness := Rehearsal()).run(handle)
    assert ([it[0] for it in calls], queue, shop.value) == (list("xyzabc"), [], 6)
    assert list(map(type, shop.cart)) == [Basket, Shop]


def after_approval(change: Callable[[Shop], object], make: Callable[[], Shop] = Shop) -> Shop:
    """Return the object of a second attempt, whose framework catches every exception."""
    harness, shops = Rehearsal(), []

    def handle(_: Task) -> None:
        shops.append(shop := make())
        with contextlib.suppress(Exception):
            harness.sdk.tool(lambda: change(shop) and None, name="edit", effect="idempotent")()
        harness.sdk.request_approval("go on")

    harness.run(handle)
    assert (len(harness.tool_calls), harness.attempts) == (1, 2)
    return shops[1]


@pytest.mark.parametrize(
    ("change", "cause"),
    [
        (lambda it: it.cart.append(iter("tea")), "cannot be stored"),
        (lambda it: it.cart.append("x" * 2**20), "larger than 1 MiB"),
        (lambda it: it.cart.append({"card_token": "hunter2"}), "a credential is never stored"),
        (lambda it: setattr(it, "value", it.value + 1), "starts from another value"),
    ],
)
def test_a_change_that_cannot_be_replayed_fails_the_task(
    change: Callable[[Shop], object], cause: str
) -> None:
    error = rf'edit cannot be replayed: it changed shop\..*{cause}.*replay=False.*volatile=\["shop'
    with pytest.raises(StepRefused, match=error):
        after_approval(change, [Shop(value=5), Shop(value=0)].pop)


def test_clients_pools_and_caches_are_no_change(api: StandIn) -> None:
    api.script("models", json_answer(data=[]))

    class Service:
        def __init__(self) -> None:
            self.http = httpx.Client(transport=httpx.MockTransport(lambda _: httpx.Response(200)))
            self.openai = OpenAI(base_url=api.url, api_key="key", max_retries=0)
            self.lock, self.log = threading.Lock(), logging.getLogger("service")
            self.database = sqlite3.connect(":memory:")
            self.square = functools.lru_cache(lambda it: it * it)
            self.pool: list[sqlite3.Connection] = []
            self._page_cache: dict[str, object] = {}
            self.lazy = self.wrapper = self.access_token = None
            self.is_connected, self.expires_at, self.last_used = False, 0.0, time.monotonic()

        def use(self) -> int:
            with self.lock:
                self._page_cache["a"] = self.http.get("http://mock.test").iter_bytes()
                with contextlib.suppress(Exception):  # Any response leaves a connection.
                    self.openai.models.list()
                self.log.info("rows: %s", self.database.execute("select 1").fetchall())
                self.pool.append(sqlite3.connect(":memory:"))
                self.lazy, self.wrapper = httpx.Client(), Shop(value=httpx.Client())
                self.access_token, self.expires_at = "hunter2", time.time() + 60
                self.is_connected, self.last_used = True, time.monotonic()
                return self.square(3)

    services = [Service(), Service()]
    made = [Shop(value=it) for it in services]
    shop = after_approval(lambda it: it.cart.append(it.value.use()), made.pop)
    fresh = shop.value
    assert (shop.cart, fresh.pool, fresh._page_cache) == ([9], [], {})
    assert [fresh.lazy, fresh.wrapper, fresh.access_token] == [None] * 3
    assert (fresh.is_connected, fresh.expires_at) == (False, 0)
    for service in services:
        for client in (service.http, service.openai, service.database, *service.pool):
            client.close()


class Wrapper:
    def __init__(self, url: str, timeout: float = 2.5) -> None:
        self.http, self.url, self.timeout = httpx.Client(trust_env=False), url, timeout
        self.headers = {"Accept": "text/plain", "Authorization": f"Bearer {url}"}
        self.items: list[str] = []
        self.prices: dict[str, int] = {}
        self.retries, self.total = 3, 0


@pytest.mark.parametrize(
    "fill",
    [
        lambda it: it.items.append("tea"),
        lambda it: it.prices.update(tea=0),
        lambda it: setattr(it, "total", 5),
    ],
)
def test_a_new_object_with_a_client_and_data_fails_the_task(
    fill: Callable[[Wrapper], object],
) -> None:
    def change(shop: Shop) -> None:
        shop.value = Wrapper("http://mock.test")
        fill(shop.value)

    with pytest.raises(StepRefused, match=r"it changed shop\.value, .*replay=False"):
        after_approval(change)


def test_a_new_object_with_a_client_and_its_settings_is_no_change() -> None:
    assert after_approval(lambda it: setattr(it, "value", Wrapper("http://mock.test"))) == Shop()


def test_a_pure_tool_may_count_what_a_step_counts_too() -> None:
    harness = Rehearsal()

    def handle(_: Task) -> object:
        shop = Shop(value=0)

        def get() -> None:
            shop.value += 1
            if shop.value > 1:
                shop.cart.append("tea")

        harness.sdk.step("load", effect="pure")(get)
        harness.sdk.tool(get, effect="pure")()
        harness.sdk.request_approval("go on")
        return [shop.value, shop.cart]

    assert harness.run(handle) == [2, ["tea"]]


def test_parallel_tasks_may_share_a_log_and_a_memo() -> None:
    log: list[str] = []
    prices: dict[str, dict[str, int]] = {}
    together = threading.Barrier(2, timeout=60)

    def run(item: str) -> object:
        harness = Rehearsal()

        def handle(_: Task) -> object:
            cart: list[str] = []

            @harness.sdk.tool(effect="pure")
            def look_up() -> None:
                together.wait()
                log.append(item)
                prices[item] = {"usd": 3}
                cart.append(item)
                together.wait()

            look_up()
            harness.sdk.request_approval("go on")
            return cart

        return harness.run(handle)

    with TaskThreads(2) as threads:
        assert list(threads.map(run, ["tea", "jam"])) == [["tea"], ["jam"]]
    assert sorted(log) == sorted(prices) == ["jam", "tea"]


def test_a_task_gets_back_what_it_assigned_in_a_shared_object(
    admin: Admin, agent: Agent, client: Client
) -> None:
    shop = Shop(value=0)

    @client.tool(effect="pure")
    def choose(count: int) -> None:
        shop.cart, shop.value = ["tea"] * count, 10 * count

    def handle(task: Task) -> object:
        choose(task.payload["count"])
        client.request_approval("go on")
        return [len(shop.cart), shop.value]

    tasks = [Attempts(admin, agent, client, payload={"count": it}) for it in (1, 2, 3)]
    client.run(handle, max_tasks=3, wait_seconds=1)
    for task in tasks:
        task.approve()
    client.run(handle, max_tasks=3, wait_seconds=1)
    assert [admin.task(it.id)["result"] for it in tasks] == [[1, 10], [2, 20], [3, 30]]


def test_an_attempts_objects_are_released() -> None:
    item = weakref.ref(after_approval(lambda it: it.cart.append(Basket())).cart[0])
    for _ in range(2):  # This thread remembers its latest call.
        after_approval(lambda it: it.cart.append(1))
        gc.collect()
    assert item() is None


@pytest.mark.parametrize("effect", ["idempotent", "pure"])
def test_a_change_that_another_task_may_have_made_is_not_stored(effect: Any) -> None:
    carts: dict[str, list[str]] = {}
    together = threading.Barrier(2, timeout=60)

    def run(customer: str) -> None:
        harness = Rehearsal()

        @harness.sdk.tool(effect=effect)
        def add() -> None:
            together.wait()
            carts[customer] = ["tea"]
            together.wait()

        def handle(task: Task) -> None:
            if task.attempt > 1:
                together.wait()
                carts.clear()
                together.wait()
            add()
            harness.sdk.request_approval("go on")

        with pytest.raises(StepRefused, match=r"other tasks were running.*replay=False"):
            harness.run(handle)

    with TaskThreads(2) as threads:
        list(threads.map(run, ["ada", "bob"]))
    assert carts == {}


def test_volatile_lets_a_failed_task_continue(admin: Admin, agent: Agent, client: Client) -> None:
    def handle(sdk: Client, _: Task) -> object:
        shop = Shop()

        @sdk.tool(effect="once")
        def add() -> None:
            shop.cart, shop.value = ["tea"], iter("tea")

        add()
        sdk.request_approval("go on")
        return shop.cart

    attempts = Attempts(admin, agent, client)
    assert 'volatile=["shop.value"]' in attempts.error(functools.partial(handle, client))
    admin._send("POST", f"/api/tasks/{attempts.id}/retry", {})
    with Client(admin.api_url, agent.api_key, volatile=["shop.value"]) as relaxed:
        relaxed.run(functools.partial(handle, relaxed), max_tasks=1, wait_seconds=1)
        attempts.approve()  # A retry by hand asks again.
        relaxed.run(functools.partial(handle, relaxed), max_tasks=1, wait_seconds=1)
    assert admin.task(attempts.id)["result"] == ["tea"]


PROGRAM = """
import sys
from devart import Client

sdk, calls = Client(*sys.argv[1:3]), {"count": 0, "log": []}

class Shop:
    def __init__(self):
        self.carts = {}

    @sdk.tool(effect="idempotent")
    def add(self, task_id, item):
        calls["count"] += 1
        calls["log"].append(item)
        self.carts.setdefault(task_id, []).append(item)

    @sdk.tool(approval=True)
    def order(self, task_id):
        return self.carts[task_id]

shop = Shop()

def handle(task):
    for item in task.payload["items"]:
        shop.add(task.id, item)
    return shop.order(task.id)

sdk.run(handle, max_tasks=int(sys.argv[3]), wait_seconds=1)
"""


def test_another_process_orders_each_tasks_cart(
    admin: Admin, agent: Agent, client: Client, tmp_path: Path
) -> None:
    def run(count: int) -> None:
        command = [sys.executable, tmp_path / "shop.py", admin.api_url, agent.api_key, str(count)]
        subprocess.run(command, check=True, timeout=120)

    (tmp_path / "shop.py").write_text(PROGRAM)
    carts = [["tea", "jam"], ["oil", "egg"]]
    tasks = [Attempts(admin, agent, client, payload={"items": it}) for it in carts]
    run(2)
    for task in reversed(tasks):
        task.approve()
        run(1)
    assert [admin.task(it.id)["result"] for it in tasks] == carts
