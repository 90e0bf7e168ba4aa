"""Questions, a customer's approvals and history, on the server and in the test helpers."""

from __future__ import annotations

import asyncio
import contextlib
import os
import uuid
from collections.abc import Callable
from pathlib import Path
from typing import Any
from unittest import mock

import pytest
from admin import Admin, Agent

from devart import (
    AgentSDK,
    AsyncAgentSDK,
    AsyncDevart,
    Client,
    Conflict,
    Devart,
    InvalidArgument,
    NoResult,
    Question,
    StepRefused,
    Task,
    TaskHandle,
    ToolRejected,
    Turn,
)
from devart.testing import Recording, Rehearsal, offline_environment

Create = Callable[..., TaskHandle]


def asked(task: TaskHandle, client: Client, handle: Callable[[Task], object]) -> Question:
    client.run(handle, max_tasks=1)
    question = task.question()
    assert question is not None, task.refresh()
    return question


def test_an_answer_must_fit_its_schema_and_counts_once(create: Create, client: Client) -> None:
    def handle(_: Task) -> object:
        return [client.ask("How many?", schema={"type": "integer"}) for _ in range(2)]

    task = create("Hello")
    first = asked(task, client, handle)
    with pytest.raises(InvalidArgument, match="whole number"):
        task.answer(first, "two")
    task.answer(first, 0)
    second = asked(task, client, handle)
    with pytest.raises(Conflict):
        task.answer(first, 1)
    task.answer(second, 2)
    client.run(handle, max_tasks=1)
    assert (task.result(60), task.question()) == ([0, 2], None)


def test_a_changed_question_gets_no_earlier_answer_and_expires(
    create: Create, client: Client
) -> None:
    task = create("Hello")
    task.answer(asked(task, client, lambda _: client.ask("Keep it?")), "yes")
    client.run(lambda _: [client.ask("Delete it?", timeout=1)], max_tasks=2)
    assert task.result(60) == [None]


def test_a_reworded_question_with_a_key_keeps_its_answer(create: Create, client: Client) -> None:
    task = create("Hello")
    task.answer(asked(task, client, lambda _: client.ask("Which?", key="order")), "7")
    client.run(lambda _: client.ask("Which order?", key="order"), max_tasks=1)
    assert task.result(0) == "7"


def test_a_question_inside_a_once_tool_fails_the_task(create: Create, client: Client) -> None:
    @client.tool(effect="once")
    def refund() -> None:
        client.ask("Which?")

    def handle(_: Task) -> None:
        with contextlib.suppress(StepRefused):
            refund()

    task = create("Hello", max_retries=3)
    client.run(handle, max_tasks=1)
    with pytest.raises(NoResult, match="ask before the tool"):
        task.result(0)


@pytest.mark.parametrize(("confirms", "wait"), [(True, 0), (False, 0), (True, 300)])
def test_an_async_customer_answers_parallel_tools_and_decides_a_call(
    admin: Admin, agent: Agent, application_key: str, confirms: bool, wait: int
) -> None:
    sdk, refunds = AsyncAgentSDK(admin.api_url, agent.api_key), []

    @sdk.tool(effect="idempotent")
    async def ask(text: str) -> Any:
        return await sdk.ask(text)

    @sdk.tool(approval=True, approver="customer", wait=wait)
    async def refund(order: str) -> None:
        refunds.append(order)

    async def handle(_: Task) -> str:
        await sdk.stream("Hello")
        order = "".join(await asyncio.gather(ask("a"), ask("b")))
        try:
            await refund(order)
        except ToolRejected:
            return "declined"
        return "refunded"

    async def main() -> list[Any]:
        seen = []
        async with sdk, AsyncDevart(admin.api_url, application_key) as app:
            task = await app.tasks.create("Hi", capability=agent.capability, max_retries=0)
            worker = asyncio.create_task(sdk.start_consuming(handle, max_tasks=3 if wait else 4))
            async for event in task.stream():
                if event.type in ("chunk", "reset"):
                    seen.append(event.data)
                elif event.type == "question" and event.data.kind == "approval":
                    seen.append((event.data.tool, event.data.arguments))
                    await task.answer(event.data, confirms)
                elif event.type == "question":
                    await task.answer(event.data, event.data.text.upper())
            assert await task.result() == ("refunded" if confirms else "declined")
            await worker
        return seen

    assert asyncio.run(main()) == ["Hello", ("refund", {"order": "AB"})]
    assert refunds == ["AB"] * confirms


def test_an_approver_without_an_approval_is_refused() -> None:
    with pytest.raises(ValueError, match="approval=True"):
        Rehearsal().sdk.tool(approver="customer", effect="idempotent")
    with pytest.raises(ValueError, match="approver must be"):
        Rehearsal().sdk.tool(approval=True, approver="user")


def test_a_tool_words_its_confirmation(create: Create, client: Client) -> None:
    @client.tool(approval=True, approver="customer", question=lambda order: f"Refund {order}?")
    def refund(order: str, reason: str) -> None: ...

    task = create("Refund it")
    client.run(lambda _: refund("A-1", "broken"), max_tasks=1)
    question = task.question()
    assert question is not None
    assert question.text == "Refund A-1?"
    task.cancel()
    with pytest.raises(TypeError, match="needs approver"):
        client.tool(approval=True, question=str)


def test_an_unseen_turn_is_kept_and_descendants_are_cancelled(
    admin: Admin, application_key: str, create: Create, client: Client
) -> None:
    chat = str(uuid.uuid4())
    seen, unseen = create("Seen", conversation=chat), create("Unseen", conversation=chat)
    with pytest.raises(Conflict, match="newer message"):
        create("Edit", conversation=chat, replaces=seen.id, last_turn=seen.id)
    unseen.cancel()
    [task] = client.claim(wait_seconds=30)
    child = client.create_task("Child", parent=task, required_capabilities=[chat])
    seen.cancel()
    with Devart(admin.api_url, application_key) as app:
        assert app.tasks.get(child.id).record.status == "CANCELLED"


def test_history_has_the_finished_turns_and_their_files(create: Create, client: Client) -> None:
    chat = str(uuid.uuid4())
    create("0", conversation=chat, files={"a": b"first"})
    create("Never mind", conversation=chat).cancel()
    for number in range(1, 53):
        create(str(number), conversation=chat)
    client.run(lambda task: int(task.message), max_tasks=52)
    [task] = client.claim(wait_seconds=30)
    turns = client.history(task=task)
    assert [(it.message, it.result) for it in turns] == [(str(n), n) for n in range(52)]
    assert client.history(2, task=task) == turns[-2:]
    assert client.read_file(turns[0].files[0]) == b"first"
    client.complete(task)


def turn(sdk: Client) -> list[Any]:
    sdk.stream("Hello")
    sdk.write_file("out", sdk.read_file("in").upper())
    return [sdk.customer(), [it.result for it in sdk.history()], sdk.ask("Why?")]


def test_a_turn_runs_against_its_record(
    admin: Admin, create: Create, client: Client, tmp_path: Path
) -> None:
    chat = {"customer": "ada", "conversation": str(uuid.uuid4()), "files": {"in": b"x"}}
    *_, task = [create(title, **chat) for title in "abc"]
    client.run(lambda it: it.title, max_tasks=2)
    task.answer(asked(task, client, lambda _: turn(client)), "Because")
    client.run(lambda _: turn(client), max_tasks=1)
    (tmp_path / "record").write_bytes(admin.record(task.id))
    recording = Recording(tmp_path / "record")
    with mock.patch.dict(os.environ, offline_environment()), AgentSDK.from_env() as sdk:
        with pytest.raises(ValueError, match="input_files"):
            recording.run(lambda _: turn(sdk))
        result = recording.run(lambda _: turn(sdk), input_files={"in": b"x"})
    assert result == task.result() == ["ada", ["a", "b"], "Because"]


def test_a_turn_runs_in_the_harness() -> None:
    history = [Turn("1", "a"), Turn("2", "b")]
    harness = Rehearsal(
        customer="ada", history=history, input_files={"in": "x"}, answers={"Why?": "Because"}
    )
    assert harness.run(lambda _: turn(harness.sdk)) == ["ada", ["a", "b"], "Because"]
    assert (harness.chunks, harness.output_files) == (["Hello"], {"out": b"X"})
    with pytest.raises(InvalidArgument, match="name"):
        harness.run(lambda _: harness.sdk.write_file("../x", b""))


def test_the_error_for_a_repeated_question_in_a_thread_names_the_key() -> None:
    def ask_in_a_loop(*keys: str | None) -> Any:
        harness = Rehearsal(answers={"More?": "yes"})

        async def handle(_: Task) -> list[str]:
            return [await asyncio.to_thread(harness.sdk.ask, "More?", key=it) for it in keys]

        return harness.run(handle)

    with pytest.raises(StepRefused, match="give each call its own key"):
        ask_in_a_loop(None, None)
    assert ask_in_a_loop("1", "2") == ["yes", "yes"]
