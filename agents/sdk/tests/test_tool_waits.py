"""Tools that wait in place, and approvals and waits inside tools."""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from unittest import mock
from uuid import UUID, uuid4

import pytest
from admin import Admin, Agent
from openai import OpenAI
from pydantic import BaseModel, Field

from devart import Client, Devart, Task, TaskThreads, ToolRejected
from devart.testing import Recording, Rehearsal, offline_environment

Eventually = Callable[[Callable[[], bool]], None]
Finish = Callable[..., tuple[Any, int, int]]


@pytest.fixture
def task_id(admin: Admin, agent: Agent, short_pauses: None) -> str:
    return admin.create_task(agent, max_retries=0)


@contextlib.contextmanager
def running(client: Client, handle: Callable[[Task], object]) -> Iterator[None]:
    with ThreadPoolExecutor(1) as threads:
        worker = threads.submit(client.run, handle, wait_seconds=1)
        try:
            yield
        finally:
            client.stop()
        worker.result()


@pytest.fixture
def finish(admin: Admin, client: Client, task_id: str, eventually: Eventually) -> Finish:
    """Decide requests until the task is done. Return its result, attempts and approvals."""

    def run(handle: Callable[[Task], object], decision: str = "approve") -> tuple[Any, int, int]:
        decided: list[str] = []

        def has_ended() -> bool:
            for approval_id in admin.pending_approvals(task_id):
                approver.decide(approval_id, decision)
                decided.append(approval_id)
            return admin.task(task_id)["status"] in ("DONE", "FAILED")

        approver = Admin(admin.api_url, os.environ["DEVART_TOKEN"])
        with contextlib.closing(approver), running(client, handle):
            eventually(has_ended)
        task = admin.task(task_id)
        assert task["status"] == "DONE", task["last_error"]
        return task["result"], task["attempt"], len(decided)

    return run


def test_parallel_calls_wait_in_place_even_inside_a_step(client: Client, finish: Finish) -> None:
    @client.tool(approval=True, wait=300)
    async def send(to: str) -> str:
        return to

    async def both() -> object:
        return await asyncio.gather(send("ada"), send("bob"))

    assert finish(lambda _: client.step("both", effect="idempotent")(both)) == (
        ["ada", "bob"],
        1,
        2,
    )


def test_a_rejection_ends_a_wait_in_place(client: Client, finish: Finish) -> None:
    tool = client.tool(len, approval=True, wait=300, on_reject="return")
    result, attempts, _ = finish(lambda _: tool("a"), "reject")
    assert ("Ada decided." in result, attempts) == (True, 1)


@pytest.mark.parametrize("cause", ["timeout", "shutdown", "cancellation"])
def test_a_wait_in_place_that_ends_suspends_the_task_on_the_same_approval(
    admin: Admin, client: Client, task_id: str, finish: Finish, eventually: Eventually, cause: str
) -> None:
    asked = threading.Event()

    @client.tool(approval=True, wait=1 if cause == "timeout" else 300)
    async def send() -> str:
        return "sent"

    @client.tool(effect="idempotent")
    async def outer() -> str:
        return await send()

    async def handle(task: Task) -> object:
        call = asyncio.create_task(outer())
        if cause == "cancellation" and task.attempt == 1:
            await asyncio.to_thread(asked.wait, 60)
            call.cancel()
        return str(*await asyncio.gather(call, return_exceptions=True))

    with running(client, handle):
        eventually(lambda: bool(admin.pending_approvals(task_id)))
        approvals = admin.pending_approvals(task_id)
        asked.set()
        if cause == "shutdown":
            client.stop()
        eventually(lambda: admin.task(task_id)["status"] == "AWAITING_APPROVAL")
    assert admin.pending_approvals(task_id) == approvals
    assert finish(handle) == ("sent", 2, 1)


def test_another_wait_lets_a_call_that_waits_in_place_finish(
    client: Client, finish: Finish, eventually: Eventually
) -> None:
    sent: list[int] = []

    def handle(task: Task) -> object:
        send = client.tool(lambda: sent.append(task.attempt), name="send", approval=True, wait=300)
        with TaskThreads(1) as threads:
            call, work = threads.submit(send), task.attempt_state.running
            eventually(lambda: call.done() or any(it.is_pending for it in work.copy()))
            client.request_approval("deploy")
        return sent

    assert finish(handle) == ([1], 2, 2)


def test_parallel_tools_that_catch_everything_get_their_nested_approvals(
    client: Client, finish: Finish
) -> None:
    sent: list[str] = []

    @client.tool(effect="idempotent")
    def outer(to: str) -> str:
        with contextlib.suppress(BaseException):
            client.tool(sent.append, approval=True)(to)
            return to
        return "An error occurred"

    def handle(_: Task) -> object:
        with TaskThreads(2) as threads:
            return list(threads.map(outer, ["ada", "bob"]))

    result, _, approvals = finish(handle)
    assert (result, sorted(sent), approvals) == (["ada", "bob"], ["ada", "bob"], 2)


def test_each_call_has_its_own_waits(client: Client, finish: Finish) -> None:
    @client.tool(effect="idempotent")
    def ask() -> bool:
        return client.request_approval("deploy").approved

    assert finish(lambda _: [ask(), ask()]) == ([True, True], 3, 2)


def test_a_refused_wait_inside_a_tool_cannot_be_swallowed() -> None:
    harness = Rehearsal()

    @harness.sdk.tool(effect="idempotent")
    def wait() -> None:
        with contextlib.suppress(Exception):
            harness.sdk.wait_for_event("reply")

    with pytest.raises(ValueError, match="still running"):
        harness.run(lambda _: harness.sdk.step("outer", effect="idempotent")(wait))


def _refunds(client: Client, tool: str) -> Callable[[Task], object]:
    """Return a handler that refunds $20 and $80, without a model."""
    refund: Callable[[int], int] = client.tool(lambda dollars: dollars, name=tool, effect="once")

    def handle(_: Task) -> object:
        try:
            return [refund(20), refund(80)]
        except ToolRejected as error:
            return {"is_subclass": type(error) is not ToolRejected, "error": str(error)}

    return handle


def test_a_denial_raises_for_plain_code_and_in_its_recording(
    admin: Admin, client: Client, task_id: str, finish: Finish, tmp_path: Path
) -> None:
    with admin.policy("args.dollars <= 50", "deny") as tool:
        result, _, approvals = finish(_refunds(client, tool))
    error = f"The tool {tool} did not run: a policy denies this call. No more."
    assert (result, approvals) == ({"is_subclass": False, "error": error}, 0)
    (tmp_path / "task.json").write_bytes(admin.record(task_id))
    variables = offline_environment()
    with (
        mock.patch.dict(os.environ, variables),
        Client(variables["DEVART_API_URL"], variables["DEVART_API_KEY"]) as offline,
    ):
        assert Recording(tmp_path / "task.json").run(_refunds(offline, tool)) == result


def test_a_rejection_raises_in_code_and_is_text_for_a_model(client: Client, finish: Finish) -> None:
    pay = client.tool(lambda invoice: "paid", name="pay", approval=True)

    def converse(invoice: int, run: Callable[..., str] = pay) -> str:
        tool: Any = {"type": "function", "name": "pay", "parameters": {}}
        items: list[Any] = [{"role": "user", "content": f'call pay {{"invoice": {invoice}}}'}]
        with OpenAI(**client.gateway()) as openai:
            reply = openai.responses.create(model="mock", input=items, tools=[tool])
            [call] = [it for it in reply.output if it.type == "function_call"]
            output = run(**json.loads(call.arguments))
            answer = {"type": "function_call_output", "call_id": call.call_id, "output": output}
            items += [*reply.output, answer]
            openai.responses.create(model="mock", input=items, tools=[tool])
        return output

    @client.tool(effect="idempotent")
    def sub_agent() -> str:
        return converse(3)

    @client.tool(effect="idempotent")
    def outer(invoice: int) -> str:
        return pay(invoice)

    def handle(_: Task) -> object:
        with pytest.raises(ToolRejected):
            pay(1)
        texts = [converse(2), sub_agent()]
        with pytest.raises(ToolRejected):
            converse(4, outer)
        return texts

    texts, _, rejections = finish(handle, "reject")
    assert ([it[:7] for it in texts], rejections) == (["Error: "] * 2, 4)


class Refund(BaseModel):
    close_account: bool = True
    key: UUID = Field(default_factory=uuid4)


def test_a_policy_reads_defaults_and_a_generated_one_asks_once(
    admin: Admin, client: Client, finish: Finish
) -> None:
    def refund(order: Refund) -> str:
        return "Refunded"

    with (
        admin.policy("args.order.close_account", "deny") as allowed,
        admin.policy("not args.order.close_account", "deny") as denied,
    ):
        tools = [client.tool(refund, name=name, approval=True) for name in (allowed, denied)]

        def handle(_: Task) -> str:
            result = tools[0](Refund())
            with pytest.raises(ToolRejected, match="a policy denies"):
                tools[1](Refund())
            return result

        result, _, approvals = finish(handle)
    assert (result, approvals) == ("Refunded", 1)


def test_a_call_that_a_policy_asks_about_waits_and_then_runs(
    admin: Admin, client: Client, finish: Finish
) -> None:
    with admin.policy("args.dollars <= 50", "ask") as tool:
        assert finish(_refunds(client, tool)) == ([20, 80], 2, 1)


def test_a_rejection_of_a_policys_request_raises_for_plain_code(
    admin: Admin, client: Client, finish: Finish
) -> None:
    with admin.policy("args.dollars <= 50", "ask") as tool:
        result, _, _ = finish(_refunds(client, tool), "reject")
    assert "Ada decided." in result["error"]


def test_an_untrusted_result_makes_later_once_calls_ask(client: Client, finish: Finish) -> None:
    read: Callable[[], str] = client.tool(
        lambda: "page", name="read_page", untrusted=True, effect="idempotent"
    )
    post: Callable[[str], str] = client.tool(lambda text: text, name="post_text", effect="once")
    assert finish(lambda _: [post("first"), post(read())]) == (["first", "page"], 2, 1)


def test_an_untrusted_task_asks_before_a_once_call(
    admin: Admin, agent: Agent, client: Client, application: Devart
) -> None:
    task = application.tasks.create("An email", capability=agent.capability, untrusted=True)
    client.run(lambda _: client.tool(len, name="post_reply", effect="once")("a"), 1)
    assert admin.task(task.id)["status"] == "AWAITING_APPROVAL"
    admin.cancel(task.id)


def test_a_rehearsal_accepts_untrusted_tools_and_children() -> None:
    harness = Rehearsal()
    length = harness.sdk.tool(len, untrusted=True, effect="idempotent")

    def handle(task: Task) -> object:
        return [length("ab"), harness.sdk.create_task("Part", parent=task, untrusted=True).trust]

    assert harness.run(handle) == [2, "external"]


def test_only_a_payment_of_the_same_invoice_raises_a_question(
    client: Client, finish: Finish
) -> None:
    paid: list[int] = []

    @client.tool(effect="once", identified_by=["invoice"])
    def pay(invoice: int, reference: str) -> int:
        paid.append(invoice)
        return len(paid)

    def handle(task: Task) -> int:
        if task.attempt > 1:
            pay(2, "constant")
        receipt = pay(1, str(uuid4()))
        client.request_approval("go on")
        return receipt

    assert (finish(handle, "reject"), paid) == ((1, 3, 2), [1, 2])
    with pytest.raises(ValueError, match="identified_by names number"):
        client.tool(pay, identified_by=["number"], effect="idempotent")


def test_a_call_that_overtakes_a_replay_lets_it_pass(client: Client, finish: Finish) -> None:
    pay = client.tool(lambda to: to, name="pay", effect="once")
    is_ahead, send = threading.Event(), client._call

    def watch(*args: Any, **options: Any) -> Any:
        response = send(*args, **options)
        if isinstance(response, dict) and response.get("verdict") == "pending":
            is_ahead.set()
        return response

    def handle(task: Task) -> object:
        with TaskThreads(1) as threads:
            if task.attempt == 3:
                ahead = threads.submit(pay, "bob")
                assert is_ahead.wait(60)
            client.request_approval("start")
            pay("ada")
            client.request_approval("go on")
            return ahead.result()

    with mock.patch.object(client, "_call", watch):
        assert finish(handle) == ("bob", 3, 2)
