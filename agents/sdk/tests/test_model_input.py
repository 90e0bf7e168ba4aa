"""A conversation as a model's input, and text and files that need care on their way there."""

from __future__ import annotations

import json
import os
import uuid
from collections.abc import Callable
from pathlib import Path
from typing import Any
from unittest import mock

import httpx
import pytest
from admin import Admin, Agent
from openai import BadRequestError, OpenAI

from devart import AgentSDK, Client, Devart, Task, TaskFailed, TaskHandle, Turn
from devart.testing import Recording, Rehearsal, offline_environment

Create = Callable[..., TaskHandle]


def outline(items: list[Any]) -> list[Any]:
    return [it.get("content") or it.get("output") or (it["name"], it["arguments"]) for it in items]


def test_a_failed_turn_keeps_its_text_and_calls_but_no_large_input(
    admin: Admin, application: Devart, create: Create, client: Client
) -> None:
    @client.tool(effect="once")
    def refund(order: int) -> str:
        return f"Refunded {order}"

    def first(_: Task) -> None:
        refund(7)
        client.step("email", effect="once")(lambda: None)
        client.stream("It is ")
        client.stream("refun")
        raise TaskFailed("out of tea", retryable=False)

    def second(_: Task) -> list[Any]:
        items = client.model_input()
        with OpenAI(**client.gateway()) as model:
            model.responses.create(model=name, input=items)
        return items

    chat, name = str(uuid.uuid4()), admin.add_model()["name"]
    files = {"a.webp": b"RIFF", "b.txt": "Kettle", "c.zip": b"PK"}
    create("Look", conversation=chat, files=files)
    create("x" * 70_000, conversation=chat, files={"d.png": b"broken"})
    task = create("Again", conversation=chat)
    client.run(lambda _: "Nice", max_tasks=1)
    client.run(first, max_tasks=1)
    client.run(second, max_tasks=1)
    items = task.result(0)
    (image, text, archive, message), answer, (broken, long), *rest = outline(items)
    assert image["image_url"] == "data:image/webp;base64,UklGRg=="
    assert (text["text"], message["text"]) == ("[File b.txt]\nKettle", "Look")
    assert "not shown" in archive["text"]
    assert "not shown" in broken["text"]
    assert (answer, long["text"]) == ("Nice", "x" * 10_000 + " [shortened]")
    assert rest == [
        ("refund", '{"order":7}'),
        "Refunded 7",
        "It is refun",
        '[This turn failed. The step "email" took effect.]',
        "Again",
    ]
    assert items[3]["call_id"] == items[4]["call_id"]
    shown = application.tasks.transcripts(chat)
    assert [it["chunks"] for it in shown] == [[], ["It is refun"], []]
    assert "Refunded" not in json.dumps(shown[1])
    assert application.tasks.transcripts(chat, customer="eve") == []


def test_streamed_calls_keep_their_place_and_replaced_turns_are_left_out(
    admin: Admin, create: Create, client: Client, tmp_path: Path
) -> None:
    @client.tool(effect="idempotent")
    def price(item: str) -> dict[str, float]:
        return {item: 4.5}

    def first(_: Task) -> None:
        client.stream("One moment.")
        for key, tool in [("a", "price"), ("b", "unwrapped")]:
            call = {"toolCallId": key, "toolName": tool, "input": {"item": "tea"}}
            client.stream({"type": "tool-input-available", **call})
        price("tea")
        client.stream({"type": "tool-output-available", "toolCallId": "b", "output": "Yes"})
        client.stream({"type": "text-delta", "id": "0", "delta": "It costs 4.50."})

    chat = str(uuid.uuid4())
    create("Tea?", conversation=chat)
    client.run(first, max_tasks=1)
    old = create("Cofee?", conversation=chat)
    client.run(lambda _: "What?", max_tasks=1)
    task = create("Coffee?", conversation=chat, replaces=old.id, lease_seconds=600)
    client.run(lambda _: client.model_input(), max_tasks=1)
    assert outline(task.result(0)) == [
        "Tea?",
        "One moment.",
        ("price", '{"item":"tea"}'),
        '{"tea":4.5}',
        ("unwrapped", '{"item":"tea"}'),
        "Yes",
        "It costs 4.50.",
        "Coffee?",
    ]
    (tmp_path / "record").write_bytes(admin.record(task.id))
    with mock.patch.dict(os.environ, offline_environment()), AgentSDK.from_env() as sdk:
        assert Recording(tmp_path / "record").run(lambda _: sdk.model_input()) == task.result(0)


def test_error_texts_reach_only_the_model_and_large_integers_stay_exact(
    application: Devart, create: Create, client: Client
) -> None:
    order = {"order": 10**30 + 1}

    def chunks(error: str) -> list[dict[str, Any]]:
        return [
            {"type": "tool-input-available", "toolCallId": "a", "toolName": "find", "input": order},
            {"type": "tool-output-error", "toolCallId": "a", "errorText": error},
            {"type": "tool-input-error", "toolName": "find", "input": order, "errorText": error},
            {"type": "error", "errorText": error},
            {"type": "data-form", "errorText": "Enter a name."},
        ]

    def first(_: Task) -> object:
        for chunk in chunks("db.internal is down"):
            client.stream(chunk)
        return order

    chat = str(uuid.uuid4())
    turn, task = create("Find it", conversation=chat), create("Why?", conversation=chat)
    client.run(first, max_tasks=1)
    client.run(lambda _: [client.model_input(), client.history()[0].result], max_tasks=1)
    streamed = [it.data for it in turn.stream() if it.type == "chunk"]
    shown = application.tasks.transcripts(chat)[0]["chunks"]
    assert streamed == shown == chunks("An error occurred.")
    items, result = task.result(0)
    (_, arguments), error = outline(items)[1:3]
    assert (json.loads(arguments), result) == (order, order)
    assert error == "The call failed. db.internal is down"


def test_large_results_and_images_are_shortened(
    application: Devart, create: Create, client: Client
) -> None:
    image = {"type": "image", "data": "A" * 160_000, "mimeType": "image/png"}
    results = {"search": {"rows": ["é " * 50] * 4000, "total": 4000}, "look": {"content": [image]}}

    def first(_: Task) -> None:
        for name in results:
            call = {"toolCallId": name, "toolName": name, "input": {"key": name}}
            client.stream({"type": "tool-input-available", **call})
            output = client.tool(lambda key: results[key], name=name, effect="idempotent")(name)
            client.stream({"type": "tool-output-available", "toolCallId": name, "output": output})

    chat = str(uuid.uuid4())
    create("Look", conversation=chat)
    task = create("Thanks", conversation=chat)
    client.run(first, max_tasks=1)
    client.run(lambda _: client.model_input(max_bytes=32_000), max_tasks=1)
    shown = application.tasks.transcripts(chat)[0]["chunks"][1]["output"]
    assert shown == {"rows": ["é " * 50] * 256, "total": 4000}
    _, _, found, _, seen, _ = outline(task.result(0))
    assert found.endswith(" [shortened from 612023 bytes]")
    assert 1900 < len(found.encode()) <= 2000
    assert json.loads(seen)["content"][0]["data"] == "[An image or file is not shown.]"


def test_old_images_and_turns_are_dropped_in_blocks(create: Create, client: Client) -> None:
    chat, prompts = str(uuid.uuid4()), []

    def handle(task: Task) -> str:
        if task.message == "0":
            client.step("email", effect="once")(lambda: None)
        prompts.append(client.model_input(max_bytes=60_000, max_media_bytes=7000))
        return "Nice"

    for number in range(16):
        create(str(number), conversation=chat, files={"a.png": b"x" * 1000})
    client.run(handle, max_tasks=16)
    changed = [n for n in range(1, 16) if prompts[n][: len(prompts[n - 1])] != prompts[n - 1]]
    assert changed == [7, 11, 12, 15]
    assert max(json.dumps(it).count("input_image") for it in prompts) == 7
    assert prompts[-1][0]["content"].endswith('The step "email" took effect.]')


def test_deepseek_gets_its_reasoning_back(admin: Admin, create: Create, client: Client) -> None:
    name = admin.add_model(upstream="deepseek-v4-pro")["name"]
    tools: Any = [{"type": "function", "name": "price", "parameters": {"type": "object"}}]

    @client.tool(effect="idempotent")
    def price() -> int:
        return 49

    def respond(items: list[Any]) -> list[Any]:
        with OpenAI(**client.gateway()) as model:
            response = model.responses.create(model=name, input=items, tools=tools)
        return [it.to_dict() for it in response.output]

    def first(_: Task) -> str:
        respond(client.model_input())
        return f"It costs {price()}."

    def second(_: Task) -> list[Any]:
        with pytest.raises(BadRequestError, match="must be passed back"):
            respond(client.model_input(reasoning=False))
        respond(items := client.model_input())
        return items

    chat = str(uuid.uuid4())
    create("call price {}", conversation=chat)
    task = create("Thanks", conversation=chat)
    client.run(first, max_tasks=1)
    client.run(second, max_tasks=1)
    assert task.result(0)[1]["content"][0]["text"] == "The mock is thinking."


@pytest.mark.parametrize(("text", "refusals"), [("", 0), ("Hel", 1)])
def test_deepseek_answers_after_a_turn_without_its_response(
    admin: Admin, create: Create, client: Client, text: str, refusals: int
) -> None:
    name = admin.add_model(upstream="deepseek-v4-pro")["name"]
    tools: Any = [{"type": "function", "name": "price", "parameters": {"type": "object"}}]
    chat, refused = str(uuid.uuid4()), []

    def handle(task: Task) -> str:
        if task.message == "0":
            client.stream(text)
            raise TaskFailed("out of tea", retryable=False)
        try:
            with OpenAI(**client.gateway()) as model:
                model.responses.create(model=name, input=client.model_input(), tools=tools)
        except BadRequestError as error:
            refused.append(task.message)
            raise TaskFailed(str(error), retryable=False) from error
        return "Hello"

    tasks = [create(str(number), conversation=chat) for number in range(4)]
    client.run(handle, max_tasks=4)
    assert (len(refused), tasks[-1].result(0)) == (refusals, "Hello")


def test_many_effects_leave_the_answer_and_are_named(create: Create, client: Client) -> None:
    def first(_: Task) -> str:
        email = client.tool(lambda number: number, name="email", effect="once")
        for number in range(12):
            email(number)
        return "All sent"

    chat = str(uuid.uuid4())
    create("Send them", conversation=chat)
    task = create("Thanks", conversation=chat)
    client.run(first, max_tasks=1)
    client.run(lambda _: client.model_input(max_bytes=10_000), max_tasks=1)
    assert outline(task.result(0))[-3:-1] == [
        "All sent",
        "[3 tool calls are not shown.] "
        "[Of these, the following may have taken effect: 3 of email.]",
    ]


@pytest.mark.parametrize("limit", [1, 2])
def test_the_note_on_a_child_stays_until_the_child_is_deleted(
    admin: Admin, create: Create, client: Client, limit: int
) -> None:
    other, chat = admin.register_agent(), str(uuid.uuid4())
    parent = create("Refund", conversation=chat)
    child = admin.create_task(other, parent_task_id=parent.id)
    create("Thanks", conversation=chat)
    client.run(lambda _: "Done", max_tasks=2)
    create("Bye", conversation=chat)
    [turn] = client.claim()
    prompts = []

    def read() -> str:
        return json.dumps(client.model_input(limit, task=turn))

    def work(_: Task) -> None:
        worker.tool(lambda order: order, name="refund", effect="once")("A-17")
        prompts.append(read())
        worker.tool(lambda: "page", name="read", untrusted=True, effect="idempotent")()

    with Client(admin.api_url, other.api_key) as worker:
        worker.run(work, max_tasks=1)
    assert "A-17" in prompts[0]
    assert read() == prompts[0]
    admin.delete_task(child)
    assert "The call refund" not in read()


def test_a_turn_that_has_read_its_transcripts_gets_the_short_history(
    admin: Admin, agent: Agent, create: Create, client: Client
) -> None:
    def second(task: Task) -> list[Any]:
        url = f"{admin.api_url}/api/tasks/{task.id}/transcripts"
        headers = {"X-Agent-Key": agent.api_key}
        httpx.post(url, json={"lease_token": task.lease_token}, headers=headers).raise_for_status()
        return client.model_input()

    chat = str(uuid.uuid4())
    create("Look", conversation=chat)
    task = create("Thanks", conversation=chat)
    client.run(
        lambda _: len(client.tool(lambda: "x" * 50_000, name="look", effect="idempotent")()),
        max_tasks=1,
    )
    client.run(second, max_tasks=1)
    message, call, result, *rest = outline(task.result(0))
    assert [message, call, *rest] == ["Look", ("look", "{}"), "50000", "Thanks"]
    assert result.endswith("x [shortened from 50000 bytes]")


def test_a_declined_question_has_no_answer(create: Create, client: Client) -> None:
    chat = str(uuid.uuid4())
    task = create("Refund it", conversation=chat)
    client.run(lambda _: client.ask("Which?"), max_tasks=1)
    create("Never mind", conversation=chat, on_question="decline")
    client.run(lambda it: it.id == task.id and [client.ask("Which?")], max_tasks=2)
    assert task.result(0) == [None]


def test_the_harness_has_the_same_input() -> None:
    files = {"領" * 88 + ".txt": "x"}
    harness = Rehearsal(history=[Turn("Hello", "Hi!")], input_files=files)
    *earlier, (file, _) = outline(harness.run(lambda _: harness.sdk.model_input()))
    assert earlier == ["Hello", "Hi!"]
    assert file["text"].startswith(f"[File {'領' * 80}-")


@pytest.mark.parametrize(
    ("limit", "results"),
    [
        ("auto", [{"total": 4.5, "é": ["a", None]}, None, "é" * 9000, *["x" * 1500] * 7]),
        (2, ["a", "b", "c", "d"]),
        (0, ["a", "b"]),
    ],
    ids=["by size", "by number", "none"],
)
def test_the_harness_shortens_a_history_as_the_server_does(
    create: Create, client: Client, limit: Any, results: list[Any]
) -> None:
    chat, turns = str(uuid.uuid4()), [Turn(str(n), it) for n, it in enumerate(results)]
    prompts = []

    def handle(task: Task) -> Any:
        prompts.append(client.model_input(limit, max_bytes=10_000))
        return results[int(task.message)]

    def rehearsed(number: int) -> Any:
        harness = Rehearsal(history=turns[:number])
        return harness.run(
            lambda _: harness.sdk.model_input(limit, max_bytes=10_000), title=str(number)
        )

    for turn in turns:
        create(turn.title, conversation=chat)
    client.run(handle, max_tasks=len(turns))
    assert [rehearsed(number) for number in range(len(turns))] == prompts


@pytest.mark.parametrize(("turns", "kept"), [(50, 50), (51, 40), (61, 50), (62, 40)])
def test_the_harness_drops_turns_in_blocks(turns: int, kept: int) -> None:
    harness = Rehearsal(history=[Turn(str(number), None) for number in range(turns)])
    *earlier, _ = outline(harness.run(lambda _: harness.sdk.model_input()))
    assert earlier == [str(number) for number in range(turns - kept, turns)]


def test_a_split_surrogate_pair_is_joined(create: Create, client: Client) -> None:
    deltas = ["Done ", "\ud83c", "\udf89 \ud83c", "\udf89"]

    def handle(_: Task) -> str:
        for delta in deltas:
            client.stream(delta)
        return "".join(deltas)

    task = create("Hello")
    client.run(handle, max_tasks=1)
    text = "".join(it.data for it in task.stream() if it.type == "chunk")
    assert text == task.result(0) == "Done 🎉 🎉"


def _delta(text: str) -> dict[str, str]:
    return {"type": "text-delta", "id": "0", "delta": text}


@pytest.mark.parametrize(
    ("written", "read"),
    [
        ([_delta("a\ud83c"), _delta("\udf89")], [_delta("a"), _delta("🎉")]),
        (["\ud83c", "b"], ["\\ud83cb"]),
        (["\ud83c", {"n": 1}, "\udf89"], ["\\ud83c", {"n": 1}, "\\udf89"]),
        (["a\ud83c"], ["a", "\\ud83c"]),
    ],
    ids=["deltas", "no second half", "another chunk between", "at the end"],
)
def test_half_a_pair_is_joined_or_escaped(
    create: Create, client: Client, written: list[Any], read: list[Any]
) -> None:
    task = create("Hello")
    client.run(lambda _: list(map(client.stream, written)), max_tasks=1)
    assert [it.data for it in task.stream() if it.type == "chunk"] == read
