"""A reader gets a handler's chunks once and in order."""

from __future__ import annotations

import contextlib
import pickle
import uuid
from collections.abc import Callable, Iterable, Iterator
from typing import Any

import pytest
from admin import Admin, Agent
from cuttable import cuttable
from flaky_server import Answer, problem
from lossy import losing_answers
from stand_in import StandIn, json_answer

from devart import (
    Client,
    Devart,
    InvalidArgument,
    LeaseLost,
    NoResult,
    StreamEvent,
    Task,
    TaskHandle,
    Unavailable,
)
from devart.testing import Rehearsal, make_task

Create = Callable[..., TaskHandle]
Eventually = Callable[[Callable[[], bool]], None]


def chunks(events: Iterable[StreamEvent]) -> list[Any]:
    return [
        it.data if it.type == "chunk" else "RESET" for it in events if it.type in ("chunk", "reset")
    ]


def answering(
    task: TaskHandle, client: Client, handle: Callable[[Task], object]
) -> Iterator[StreamEvent]:
    """Yield a task's events, and run another attempt after each question."""
    client.run(handle, max_tasks=1)
    for event in task.stream():
        yield event
        if event.type == "question":
            task.answer(event.data, "yes")
            client.run(handle, max_tasks=1)
    task.result()


def nested_parts(sdk: Client) -> None:
    def say(text: str) -> None:
        part = str(uuid.uuid4())
        sdk.stream({"type": "text-start", "id": part})
        sdk.stream({"type": "text-delta", "id": part, "delta": text})

    @sdk.tool(effect="idempotent")
    def outer() -> None:
        sdk.tool(say, effect="idempotent")("c")
        sdk.ask("Inside?")
        say("d")

    sdk.stream({"type": "start", "messageId": str(uuid.uuid4())})
    say("a")
    sdk.step("step", effect="pure")(lambda: sdk.tool(say, effect="idempotent")("b"))
    outer()
    say("e")
    sdk.ask("Outside?")
    say("f")


def test_random_ids_and_replayed_work_cause_no_reset(create: Create, client: Client) -> None:
    task = create("Hello")
    start, *parts = chunks(answering(task, client, lambda _: nested_parts(client)))
    assert "RESET" not in parts
    assert (start["messageId"], task.record.attempt) == (task.id, 3)
    assert [it["delta"] for it in parts[1::2]] == list("abcdef")
    assert [it["id"] for it in parts[::2]] == [it["id"] for it in parts[1::2]]
    assert len({it["id"] for it in parts}) == 6
    harness = Rehearsal(crash_after=("step", "say"))
    harness.run(lambda _: nested_parts(harness.sdk))
    assert harness.chunks[1:] == parts


def test_another_answer_resets_the_reader(create: Create, client: Client) -> None:
    def handle(task: Task) -> None:
        client.stream("Attempt")
        client.stream(task.attempt)
        client.ask("Go on?")

    task = create("Hello")
    assert chunks(answering(task, client, handle)) == ["Attempt", 1, "RESET", "Attempt", 2]
    assert chunks(task.stream()) == ["Attempt", 2]


def test_parallel_tasks_survive_lost_responses(
    admin: Admin, agent: Agent, create: Create, short_pauses: None
) -> None:
    sent = [*range(300), " a\n\nb\u2028\x85😀 ", "", None, {"x": 0.1}, "y" * 200_000]
    tasks = [create(title) for title in "abcd"]
    with (
        losing_answers(admin.api_url, "/streams", 2) as (url, proxy),
        Client(url, agent.api_key) as sdk,
    ):

        def handle(task: Task) -> None:
            for chunk in [task.title, *sent]:
                sdk.stream(chunk)

        sdk.run(handle, max_tasks=4, concurrency=4)
    assert len(proxy.lost) == 2
    assert [chunks(it.stream()) for it in tasks] == [[title, *sent] for title in "abcd"]


def test_a_reader_resumes(
    admin: Admin, application_key: str, create: Create, client: Client
) -> None:
    handle = create("Hello")
    [task] = client.claim()
    client.stream("a", task=task)
    with cuttable(admin.api_url) as proxy, Devart(proxy.url, application_key) as app:
        events = app.tasks.get(task.id).stream()
        first = next(it for it in events if it.type == "chunk")
        proxy.cut()
        client.stream("b", task=task)
        client.complete(task)
        proxy.heal()
        assert chunks([first, *events]) == ["a", "b"]
    assert chunks(handle.stream(after=first.cursor)) == ["b"]
    with pytest.raises(InvalidArgument):
        next(handle.stream(after="nonsense"))


def test_a_reader_drops_partial_and_repeated_events(api: StandIn) -> None:
    question = (
        b'event: question\ndata: {"id":"q","kind":"question","text":"Why?","schema":null,'
        b'"tool":null,"arguments":null,"expires_at":null}\n\n'
    )
    bodies = [
        b"event: chunk\nid: 1\ndata: 1\n\n" + question + b"event: chunk\nid: 2\ndata: 2",
        b":\n\n" + question + b"event: chunk\nid: 2\ndata: 22\n\nevent: end\ndata: {}\n\n",
    ]
    cut, rest = (Answer(200, it, {"Content-Type": "text/event-stream"}) for it in bodies)
    api.script("stream", cut, Answer(200, b"<html>"), problem(503), rest)
    with Devart(api.url, "dvs_key") as app:
        events = list(app.tasks.get("a").stream())
    assert [it.type for it in events] == ["chunk", "question", "chunk", "end"]
    assert (chunks(events), api.requests[-1].headers["Last-Event-ID"]) == ([1, 22], "1")
    with Devart(api.url, "dvs_key", retry_seconds=0) as app, pytest.raises(Unavailable):
        next(app.tasks.get("a").stream())


def test_a_cancelled_task_stops_streaming(
    create: Create, client: Client, eventually: Eventually
) -> None:
    handle = create("Hello")
    [task] = client.claim()
    handle.cancel()

    def write() -> bool:
        client.stream("more", task=task)
        return False

    with pytest.raises(LeaseLost):
        eventually(write)
    assert task.should_stop


@pytest.mark.parametrize("kind", ["step", "tool"])
def test_a_cancel_does_not_cut_once_work_short(create: Create, client: Client, kind: str) -> None:
    handle, refunds = create("Hello"), []
    [task] = client.claim()

    def write() -> bool:
        client.stream("more", task=task)
        return task.should_stop

    def refund() -> None:
        handle.cancel()
        write()
        with pytest.raises(LeaseLost):
            client.history(task=task)  # waits until the chunk is refused
        refunds.append(write())

    work = {
        "step": lambda: client.step("refund", effect="once", task=task)(refund),
        "tool": client.tool(refund, effect="once", task=task),
    }
    for call in (work[kind], write):
        with pytest.raises(LeaseLost):
            call()
    assert refunds == [False]  # True would cancel an async handler.


def test_a_full_stream_does_not_cut_once_work_short(
    admin: Admin, create: Create, client: Client
) -> None:
    def flood() -> None:
        for _ in range(68):
            client.stream("x" * 250_000)
        client.history()  # waits until the chunks are refused
        client.stream("more")

    task = create("Hello")
    client.run(lambda _: client.step("flood", effect="once")(flood), max_tasks=1)
    with pytest.raises(NoResult, match="16 MiB"):
        task.result(60)
    assert admin.steps_done(task.id) == {"flood"}


def test_a_stream_over_its_limit_fails_the_task_but_keeps_the_step(
    admin: Admin, create: Create, client: Client
) -> None:
    def flood() -> None:
        with contextlib.suppress(InvalidArgument):
            for _ in range(68):
                client.stream("x" * 250_000)

    task = create("Hello", max_retries=3)
    client.run(lambda _: client.step("flood", effect="pure")(flood), max_tasks=1)
    with pytest.raises(NoResult, match="16 MiB"):
        task.result(60)
    assert admin.steps_done(task.id) == {"flood"}


def test_tasks_share_a_request_but_not_its_refusal(api: StandIn, eventually: Eventually) -> None:
    ok, good, bad = json_answer(results=[{"code": "ok"}]), make_task(), make_task()
    api.script("streams", ok, problem(422), problem(422), ok)
    respond = api.delay("streams")
    with Client(api.url, "dva_key") as sdk:
        sdk.stream("a", task=good)
        eventually(lambda: bool(api.asked("streams")))
        for task in (bad, good, good):
            sdk.stream("b", task=task)
        respond.set()
        assert sdk.complete(good).status == "DONE"
        with pytest.raises(InvalidArgument):
            sdk.complete(bad)
    shared = api.asked("streams")[1]["writes"]
    assert [(it["offset"], len(it["items"])) for it in shared] == [(0, 1), (1, 2)]


def test_a_bad_chunk_is_refused_at_once_and_closing_sends_the_rest(
    admin: Admin, create: Create, client: Client
) -> None:
    handle = create("Hello")
    [task] = client.claim()
    with Client(admin.api_url, client.task_token(task)) as sdk:
        with pytest.raises(ValueError, match="256 KiB"):
            sdk.stream("x" * 300_000, task=task)
        with pytest.raises(TypeError, match="in chunk"):
            sdk.stream(b"x", task=task)
        with pytest.raises(RuntimeError, match="process that claimed"):
            sdk.stream("x", task=pickle.loads(pickle.dumps(task)))
        sdk.stream("a\0", task=task)
    client.complete(task)
    assert chunks(handle.stream()) == ["a\\x00"]
