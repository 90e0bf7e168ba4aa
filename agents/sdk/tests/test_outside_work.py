"""Work from outside, and tokens for code that is trusted less than the agent."""

from __future__ import annotations

from decimal import Decimal

import pytest
from admin import Admin, Agent

from devart import Client, Forbidden, LeaseLost, Task


@pytest.fixture
def task(admin: Admin, agent: Agent, client: Client) -> Task:
    admin.create_task(agent)
    [task] = client.claim()
    return task


def test_a_token_for_a_task_is_good_for_this_task_only(
    admin: Admin, agent: Agent, client: Client, task: Task
) -> None:
    admin.create_task(agent)
    [other] = client.claim()
    with Client(admin.api_url, client.task_token(task)) as sandbox:
        with pytest.raises(Forbidden):
            sandbox.claim()
        with pytest.raises(Forbidden):
            sandbox.complete(other)
        sandbox.extend_lease(task)
        child = sandbox.create_task("A part", parent=task, required_capabilities=[agent.capability])
        assert sandbox.task(child.id).trust == "internal"
        assert sandbox.complete(task, {"n": 1}).status == "DONE"
        with pytest.raises(Forbidden):
            sandbox.create_task("Another", parent=task)
    assert admin.task(task.id)["result"] == {"n": 1}


def test_what_a_token_leaves_unsettled_its_agent_settles(
    admin: Admin, client: Client, task: Task, service_id: str
) -> None:
    with Client(admin.api_url, client.task_token(task)) as sandbox:
        hold = sandbox.reserve(service_id, "0.05", task=task)
        sandbox.complete(task)
        with pytest.raises(Forbidden):
            sandbox.settle(hold.hold_id, "0.02")
    assert client.settle(hold.hold_id, "0.02").charged_usd == Decimal("0.02")
    assert admin.spent_usd(service_id) == Decimal("0.02")


def test_there_is_no_token_for_a_task_that_is_lost(
    admin: Admin, client: Client, task: Task
) -> None:
    admin.cancel(task.id)
    with pytest.raises(LeaseLost):
        client.task_token(task)


def test_work_of_ones_own_needs_no_approval_to_act_outside(client: Client, task: Task) -> None:
    assert task.trust == "internal"
    assert not client.needs_approval(task, "publish")
    with pytest.raises(ValueError, match="act"):
        client.needs_approval(task, "talk")


def test_a_child_can_ask_people_first(client: Client, task: Task) -> None:
    asking = client.create_task("Publish it", parent=task, needs_approval=True)
    assert asking.status == "AWAITING_APPROVAL"
    with pytest.raises(TypeError, match="needs_approval"):
        client.create_task("Publish it", parent=task, needs_approval=1)  # type: ignore[arg-type]
