"""A `once` method is replayed only for the object that it was recorded with."""

from __future__ import annotations

import threading
import uuid
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, NamedTuple

import pytest
from admin import Admin, Agent
from attempts import Attempts

from devart import Client, Task


@dataclass
class Invoice:
    number: int


class Unreadable(dict[str, str]):
    def keys(self) -> Any:
        raise RuntimeError("the session is closed")

    __iter__ = keys


class OddInvoice(Invoice):
    def __init__(self, number: int) -> None:
        self.session, self.number = Unreadable(a="b"), number

    def __call__(self) -> None:
        pass


class Row(NamedTuple):
    number: int


def finish(admin: Admin, attempts: Attempts, handle: Callable[[Task], object]) -> list[Any]:
    """Approve each request, which says that a change is other work. Return their details."""
    details = []
    for _ in range(20):
        task = attempts.run(handle)
        if task["status"] == "DONE":
            return details
        assert task["status"] == "AWAITING_APPROVAL", task["last_error"]
        pending = admin._send("GET", "/api/approvals?status=PENDING&limit=200")["items"]
        details += [it["detail"] for it in pending if it["subject_id"] == attempts.id]
        attempts.approve()
    raise AssertionError(details)


@pytest.mark.parametrize(
    ("base", "count", "is_bound"),
    [(Invoice, 4, False), (Invoice, 3, True), (OddInvoice, 3, False), (Row, 3, False)],
)
def test_each_unpaid_invoice_is_paid_once(
    admin: Admin, agent: Agent, client: Client, base: Any, count: int, is_bound: bool
) -> None:
    paid: list[int] = []

    class Payable(base):
        def transfer(self) -> None:
            paid.append(self.number)

        pay = client.tool(transfer, approval=True)

    def handle(_: Task) -> None:
        for invoice in [Payable(it) for it in range(count) if it not in paid]:
            (client.tool(invoice.transfer, approval=True) if is_bound else invoice.pay)()

    details = finish(admin, Attempts(admin, agent, client), handle)
    assert paid == list(range(count))
    assert {it["changed"][0]["field"] for it in details if "changed" in it} == {"self.number"}


@pytest.mark.parametrize("kind", ["new", "kept", "unreadable"])
def test_an_object_with_its_own_state_asks_nothing(admin: Admin, agent: Agent, kind: str) -> None:
    client, sent = Client(admin.api_url, agent.api_key, volatile=["request_id"]), []

    class Mailer:
        def __init__(self) -> None:
            self.count, self.cache, self.lock, self.client = 0, [], threading.Lock(), client
            self.request_id = uuid.uuid4().hex
            self.session = Unreadable(a="b") if kind == "unreadable" else None

        @client.tool(effect="idempotent")
        def look_up(self, name: str) -> None:
            self.cache.append(name)

        @client.tool(approval=True)
        def send(self, to: str) -> None:
            self.count += 1
            sent.append(to)

    kept = Mailer()

    def handle(_: Task) -> None:
        mailer = kept if kind == "kept" else Mailer()
        for name in ("ada", "bob", "eve"):
            mailer.look_up(name)
            mailer.send(name)

    with client:
        details = finish(admin, Attempts(admin, agent, client), handle)
    assert (sent, len(details)) == (["ada", "bob", "eve"], 3)


def test_only_a_once_method_compares_its_object(admin: Admin, agent: Agent, client: Client) -> None:
    class Reader(Invoice):
        @client.tool(effect="idempotent")
        def read(self) -> int:
            return self.number

    def handle(task: Task) -> int:
        found = Reader(task.attempt).read()
        client.request_approval("go on")
        return found

    assert Attempts(admin, agent, client).result(handle) == 1
