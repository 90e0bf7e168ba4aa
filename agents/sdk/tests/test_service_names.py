"""A service's name works wherever its id does, and a mistake in it is not retried."""

from __future__ import annotations

from decimal import Decimal

import pytest
from admin import Admin, Agent, money

from devart import Client, Task


def test_money_calls_take_a_name(
    admin: Admin, agent: Agent, client: Client, service_id: str
) -> None:
    name = admin.service_name(service_id)

    def handle(task: Task) -> str | None:
        with client.spend(name, estimate="0.2") as spend:
            spend.settle("0.1")
        client.charge(name, "0.01")
        client.settle(client.reserve(name, "0.2").hold_id, "0.001")
        return client.create_task(
            "A child", parent=task, service_id=name, required_capabilities=[agent.capability]
        ).service_id

    task_id = admin.create_task(agent)
    client.run(handle, 1)
    assert admin.task(task_id)["result"] == service_id
    assert admin.money(service_id) == money("0.111")


@pytest.mark.parametrize("estimate", [None, "0.9"])
def test_a_name_finds_the_hold_that_came_with_the_task(
    admin: Admin, agent: Agent, client: Client, service_id: str, estimate: str | None
) -> None:
    def handle(_: Task) -> Decimal:
        with client.spend(admin.service_name(service_id), estimate=estimate) as spend:
            held = admin.money(service_id).held
            spend.settle("0.1")
        return held

    task_id = admin.create_task(agent, service_id=service_id, estimated_cost_usd=Decimal("0.9"))
    client.run(handle, 1)
    assert admin.task(task_id)["result"] == Decimal("0.9")


@pytest.mark.parametrize(("service", "said"), [("no-such-service", "service"), (None, "gpu_hour")])
def test_an_unknown_service_or_price_fails_the_task_at_once(
    admin: Admin, agent: Agent, client: Client, service_id: str, service: str | None, said: str
) -> None:
    def handle(_: Task) -> None:
        with client.spend(service or service_id, units={"gpu_hour": 1}):
            pytest.fail("the block ran")

    task_id = admin.create_task(agent)
    client.run(handle, 1)
    task = admin.task(task_id)
    assert (task["status"], task["attempt"]) == ("FAILED", 1)
    assert said in task["last_error"].splitlines()[0]
