"""`sdk.tool`, and clients that follow the current task."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import re
import subprocess
import threading
from collections import defaultdict
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from decimal import Decimal
from typing import Any
from uuid import UUID, uuid4

import httpx
import pytest
from admin import Admin, Agent
from anthropic import Anthropic
from openai import OpenAI
from pydantic import BaseModel, Field
from stand_in import StandIn, json_answer

from devart import (
    AgentSDK,
    AsyncAgentSDK,
    Client,
    NoEffect,
    StepRefused,
    Task,
    TaskStopped,
    ToolRejected,
)
from devart._tools import exceptions
from devart.testing import Rehearsal

Twice = Callable[[Callable[[], Any]], list[Any]]
HELLO: Any = [{"role": "user", "content": "Hello"}]


class Order(BaseModel):
    price: Decimal
    placed: datetime


class CodedError(LookupError):
    def __init__(self, *, code: int) -> None:
        super().__init__(f"code {code}")


@pytest.fixture
def twice(admin: Admin, agent: Agent, client: Client, short_pauses: None) -> Twice:
    """Run a function in two attempts of a task, and return what it returned or raised."""

    def run(work: Callable[[], Any]) -> list[Any]:
        seen = []

        def handle(task: Task) -> None:
            try:
                seen.append(work())
            except Exception as error:
                seen.append(error)
            if task.attempt == 1:
                raise TaskStopped

        admin.create_task(agent)
        client.run(handle, 2)
        return seen

    return run


@pytest.mark.parametrize(
    ("annotation", "value"),
    [
        ("dict[str, Any]", {"z": 1.0, "a": [0.1, 2**70, "é"]}),
        ("list[Order]", [Order(price=Decimal("1.50"), placed=datetime(2026, 1, 2))]),
        ("tuple[Decimal, datetime]", (Decimal("0.10"), datetime(2026, 1, 2))),
        ("Order", "not what the annotation says"),
        ("Undefined", 1.5),
        ("None", None),
        pytest.param("str", '"' * 4_000_000, id="nearly 8 MiB"),
        pytest.param("bytes", b"\x89PNG\0" * 180_000, id="an image"),
        ("Any", b"valid UTF-8"),
        ("dict", {7: 3}),
        ("Any", [{"stock": {7: {3}}, "pair": (1, 2.5)}]),
        ("Any", {"price": Decimal("0.10"), "score": float("nan")}),
        ("Any", Order(price=Decimal("1.50"), placed=datetime(2026, 1, 2))),
        ("Any", {1: (bytearray(b"\xff"), Order(price=Decimal(1), placed=datetime(2026, 1, 2)))}),
    ],
)
def test_every_attempt_gets_the_same_result(
    client: Client, twice: Twice, annotation: str, value: object
) -> None:
    values = [value]

    def look_up() -> object:
        return values.pop()

    look_up.__annotations__["return"] = annotation
    assert [repr(it) == repr(value) for it in twice(client.tool(look_up, effect="idempotent"))] == [
        True,
        True,
    ]


def test_a_set_is_sorted_so_that_a_model_gets_the_same_text(client: Client, twice: Twice) -> None:
    def tags() -> object:
        return {"tags": {"b", "a"}}

    assert twice(client.tool(tags, effect="pure")) == [{"tags": ["a", "b"]}] * 2


def test_keys_that_cannot_be_restored_are_not_replayed_as_text() -> None:
    harness, seen = Rehearsal(), []

    @harness.sdk.tool(effect="pure")
    def stock() -> object:
        return defaultdict(lambda: 0, {7: 3})

    def handle(_: Task) -> None:
        seen.append(stock().get(7, 0))
        harness.sdk.wait_for_event("later")

    with pytest.raises(StepRefused, match=r"write str\(key\)"):
        harness.run(handle)
    assert seen == [3]


@pytest.mark.parametrize(
    "error",
    [
        KeyError("a"),
        FileNotFoundError(2, "missing", "a.txt"),
        CodedError(code=7),
        TimeoutError(),
        ValueError("\0" * 20_000),
    ],
    ids=lambda error: type(error).__name__,
)
def test_an_exception_is_raised_again(client: Client, twice: Twice, error: Exception) -> None:
    errors = [error]

    def look_up() -> None:
        raise errors.pop()

    first, second = twice(client.tool(look_up, effect="idempotent"))
    assert isinstance(second, type(error))
    assert (str(first), repr(first)) == (str(second), repr(second))


def test_a_failed_command_keeps_its_output(client: Client, twice: Twice) -> None:
    def build() -> None:
        subprocess.run(
            ["sh", "-c", "echo $$; echo no >&2; exit 3"], capture_output=True, check=True
        )

    first, second = twice(client.tool(build, effect="idempotent"))
    assert (second.returncode, second.stdout, second.stderr) == (3, first.stdout, b"no\n")


def test_an_errors_data_is_restored_or_refused(client: Client, twice: Twice) -> None:
    error, order = CodedError(code=7), Order(price=Decimal("1.50"), placed=datetime(2026, 1, 2))
    vars(error).update(order=order, nothing=None, connection=object(), page="x" * 2**23)

    def look_up() -> None:
        raise error

    _, replayed = twice(client.tool(look_up, effect="idempotent"))
    assert (isinstance(replayed, CodedError), replayed.order, replayed.nothing) == (
        True,
        order,
        None,
    )
    for name in ("connection", "page"):
        with pytest.raises(AttributeError, match=f"'{name}' could not be stored"):
            getattr(replayed, name)


def test_an_errors_credentials_are_not_stored(
    client: Client, twice: Twice, caplog: pytest.LogCaptureFixture
) -> None:
    headers, problems = {"Authorization": "Bearer hunter2"}, {"password": "too short"}
    request = httpx.Request("GET", "http://127.0.0.1", headers=headers)
    error, output = ValueError(problems), 'a\0\ud800 ["token", 1]'
    vars(error).update(request=request, sent={"headers": headers}, pairs=[*headers.items()])
    vars(error).update(api_key="hunter2", problems=problems, output=output)
    assert "hunter2" not in exceptions.record(error, __name__)[1]

    def look_up() -> None:
        raise error

    _, replayed = twice(client.tool(look_up, effect="idempotent"))
    assert (replayed.problems, replayed.args, replayed.output) == (problems, (problems,), output)
    assert getattr(replayed, "sent", None) is None
    assert "'sent' could not be stored" in caplog.text


def test_an_error_that_0_8_0_recorded_is_rebuilt() -> None:
    described = '{"classes": [["builtins", "KeyError"]], "repr": "KeyError(7)", "args": [7]}'
    error = exceptions.rebuild("7", described, __name__)
    assert (type(error), error.args) == (KeyError, (7,))


@pytest.mark.parametrize(
    ("error", "status"),
    [
        (CodedError(code=7), "DONE"),
        (ZeroDivisionError(), "DONE"),
        (NoEffect("closed"), "DONE"),
        (KeyError("a"), "AWAITING_APPROVAL"),
        (ValueError("not a receipt"), "AWAITING_APPROVAL"),
        (ConnectionRefusedError(), "AWAITING_APPROVAL"),
    ],
    ids=[
        "the tool's class",
        "a subclass of the SDK's",
        "NoEffect",
        "another class",
        "ValueError",
        "refused",
    ],
)
def test_a_call_is_corrected_without_a_question_after_a_listed_error(
    admin: Admin, agent: Agent, monkeypatch: pytest.MonkeyPatch, error: Exception, status: str
) -> None:
    monkeypatch.setenv("DEVART_API_URL", admin.api_url)
    monkeypatch.setenv("DEVART_API_KEY", agent.api_key)
    task_id, runs = admin.create_task(agent), []
    with AsyncAgentSDK.from_env(no_effect_errors=[ArithmeticError]).sdk as sdk:

        @sdk.tool(effect="once", no_effect_errors=[CodedError])
        def book(dollars: int) -> None:
            runs.append(dollars)
            if dollars == 1:
                raise error

        def handle(_: Task) -> None:
            with pytest.raises(type(error)):
                book(1)
            book(2)

        sdk.run(handle, 1)
    assert (admin.task(task_id)["status"], runs) == (status, [1, 2] if status == "DONE" else [1])


def test_an_sdk_refuses_a_listed_error_that_is_no_class() -> None:
    names: Any = ["CodedError"]
    with pytest.raises(TypeError, match="no_effect_errors must be a list of exception classes"):
        AgentSDK("http://127.0.0.1:1", "dva_key", no_effect_errors=names)


def test_an_exception_is_not_replayed_after_a_reported_failure(
    admin: Admin, agent: Agent, client: Client
) -> None:
    divisors = [1, 0]
    divide: Callable[[], int] = client.tool(
        lambda: 1 // divisors.pop(), name="divide", effect="idempotent"
    )
    task_id = admin.create_task(agent)
    client.run(lambda _: divide(), 2)
    assert (admin.task(task_id)["result"], admin.task(task_id)["retry_count"]) == (1, 1)


@pytest.mark.parametrize("value", [object(), "x" * 2**23], ids=["not JSON", "too large"])
def test_a_result_that_cannot_be_saved_is_returned_once_and_never_replaced(
    client: Client, twice: Twice, value: object
) -> None:
    values = [value]
    first, second = twice(client.tool(lambda: values.pop(0), name="send", effect="once"))
    assert first is value
    assert isinstance(second, StepRefused)
    assert re.fullmatch("tool send cannot be replayed: .*replay=False", str(second))


def test_a_tool_that_is_not_replayed_runs_in_every_attempt(client: Client, twice: Twice) -> None:
    values = [object(), (1, Decimal(2))]
    assert twice(client.tool(values[::-1].pop, replay=False, effect="idempotent")) == values


def test_arguments_can_be_bytes_and_are_refused_over_the_limit(
    client: Client, twice: Twice
) -> None:
    assert twice(lambda: client.tool(len, effect="idempotent")(b"\xff" * 2**20)) == [2**20, 2**20]
    assert "at most 8 MiB" in str(
        twice(lambda: client.tool(len, effect="idempotent")("x" * 2**23))[0]
    )


def test_what_ran_inside_a_replayed_call_is_not_taken_for_a_later_call(
    client: Client, twice: Twice
) -> None:
    numbers = iter(range(9))
    draw = client.tool(numbers.__next__, name="draw", effect="idempotent")

    def both() -> list[int]:
        return [draw(), client.step("draw", effect="pure")(numbers.__next__)]

    seen = twice(
        lambda: [
            client.step("outer", effect="idempotent")(draw),
            *client.tool(both, effect="idempotent")(),
            *both(),
        ]
    )
    assert seen == [[0, 1, 2, 3, 4]] * 2


class Closing(BaseModel):
    account: int
    close_account: bool = Field(default=True, alias="close")


class Batch(BaseModel):
    first: Closing
    lock: Any = Field(default_factory=threading.Lock)


def test_defaults_are_sent_only_if_the_arguments_omit_them(api: StandIn) -> None:
    api.script("tool-calls", *[json_answer(verdict="run", call_id="c")] * 3)
    api.offer()
    with Client(api.url, "dva_key") as client:
        [task] = client.claim()
        close: Callable[[object], int] = client.tool(
            lambda it: 1, name="close", task=task, effect="idempotent"
        )
        close(Closing(account=7, close=False))
        close([Closing(account=7)])
        close(Batch(first=Closing(account=7)))
    assert [(it["arguments"], it.get("full_arguments")) for it in api.asked("tool-calls")] == [
        ('{"it":{"account":7,"close":false}}', None),
        ('{"it":[{"account":7}]}', '{"it":[{"account":7,"close":true}]}'),
        ('{"it":{"first":{"account":7}}}', '{"it":{"first":{"account":7,"close":true}}}'),
    ]


@pytest.mark.parametrize(
    ("on_reject", "by_code", "raises"),
    [(None, True, True), (None, False, False), ("return", True, False), ("raise", False, True)],
)
def test_a_rejection_raises_unless_a_model_or_the_option_expects_text(
    api: StandIn, on_reject: str | None, by_code: bool, raises: bool
) -> None:
    api.script("tool-calls", json_answer(verdict="rejected", error="No.", by_code=by_code))
    api.offer()
    with Client(api.url, "dva_key") as client:
        [task] = client.claim()
        tool = client.tool(repr, task=task, approval=True, on_reject=on_reject)
        with pytest.raises(ToolRejected, match="No") if raises else contextlib.nullcontext():
            assert tool(1) == "Error: No."


def test_calls_are_matched_by_arguments_and_number(client: Client, twice: Twice) -> None:
    numbers = iter(range(9))
    draw: Callable[..., int] = client.tool(
        lambda deck, size=1: next(numbers), name="draw", effect="idempotent"
    )
    attempts: list[Callable[[], list[int]]] = [
        lambda: [draw("a"), draw("a"), draw("b")],
        lambda: [draw("b"), draw(size=1, deck="a"), draw("a", 1), draw("a")],
    ]
    assert twice(lambda: list(attempts.pop(0)())) == [[0, 1, 2], [2, 0, 1, 3]]


def test_a_thread_without_a_task_is_refused(client: Client, twice: Twice) -> None:
    with ThreadPoolExecutor() as threads, OpenAI(**client.gateway()) as model:
        tool, _ = twice(lambda: threads.submit(client.tool(len, effect="idempotent"), "a").result())
        call, _ = twice(lambda: threads.submit(model.models.list).result())
    assert "task=task" in str(tool)
    assert "task=task" in str(call)


def test_outside_a_task_only_a_call_that_needs_approval_is_refused(client: Client) -> None:
    def refund(order: str, amount: int = 500) -> int:
        """Refund an order."""
        return amount

    tool = client.tool(approval=lambda amount: amount > 100)(refund)
    assert (inspect.signature(tool), tool.__doc__) == (inspect.signature(refund), refund.__doc__)
    assert tool("a", 5) == 5
    with pytest.raises(RuntimeError, match="needs approval"):
        tool("a")


@pytest.mark.parametrize(
    "options",
    [
        {"name": "a/b"},
        {"effect": "twice"},
        {"approval": "yes"},
        {"approval": asyncio.sleep},
        {"wait": -1},
        {"wait": 86_401},
        {"replay": False, "effect": "once"},
        {"replay": False, "approval": True},
        {"no_effect_errors": CodedError},
        {"no_effect_errors": ["CodedError"]},
        {"no_effect_errors": [CodedError(code=7)]},
        {"no_effect_errors": [Order]},
    ],
)
def test_an_invalid_option_is_named(client: Client, options: dict[str, Any]) -> None:
    with pytest.raises((TypeError, ValueError), match=f"{next(iter(options))} must"):
        client.tool(len, **{"effect": "pure", **options})


@pytest.mark.parametrize("options", [{}, {"approval": False}, {"replay": False}])
def test_a_tool_must_state_its_effect(options: dict[str, Any]) -> None:
    sdk, explained = Rehearsal().sdk, 'tool len must state its effect.*"pure".*"idempotent".*"once"'
    with pytest.raises(TypeError, match=explained):
        sdk.tool(len, **options)
    with pytest.raises(TypeError, match=explained):
        sdk.tool(**options)(len)


@pytest.mark.parametrize("raises", [False, True])
@pytest.mark.parametrize("cause", ["budget", "approval"])
def test_a_waiting_task_ends_quietly_although_its_handler_goes_on(
    admin: Admin,
    agent: Agent,
    client: Client,
    caplog: pytest.LogCaptureFixture,
    cause: str,
    raises: bool,
) -> None:
    tight = admin.add_model(budget_usd=Decimal("0.001"))["name"]
    ran: list[object] = []

    def handle(_: Task) -> str:
        with contextlib.suppress(BaseException):
            if cause == "budget":
                model.chat.completions.create(model=tight, messages=HELLO)
            client.tool(ran.append, approval=True)("email")
        with contextlib.suppress(BaseException):
            client.tool(ran.append, effect="idempotent")("another")
        with contextlib.suppress(BaseException):
            ran.append(model.chat.completions.create(model="mock", messages=HELLO))
        if raises:
            raise RuntimeError("the framework gave up")
        return "done"

    task_id = admin.create_task(agent)
    with OpenAI(**client.gateway()) as model:
        client.run(handle, 1)
    assert (admin.task(task_id)["status"], ran, caplog.messages) == ("AWAITING_APPROVAL", [], [])
    admin.cancel(task_id)


def test_a_paused_task_does_not_complete_without_its_tool(
    admin: Admin, agent: Agent, client: Client, short_pauses: None
) -> None:
    sent: list[int] = []

    def handle(task: Task) -> None:
        if task.attempt == 1:
            admin.pause(task.id, "a review")
        with contextlib.suppress(Exception):
            client.tool(sent.append, effect="once")(task.attempt)

    task_id = admin.create_task(agent)
    client.run(handle, 1)
    assert admin.task(task_id)["status"] != "DONE"
    admin.resume(task_id)
    client.run(handle, 1)
    assert (sent, admin.task(task_id)["retry_count"]) == ([2], 0)


def test_clients_that_are_built_once_bill_each_task(
    admin: Admin, agent: Agent, client: Client
) -> None:
    both = threading.Barrier(2, timeout=60)

    def handle(_: Task) -> None:
        both.wait()
        openai.chat.completions.create(model="mock", messages=HELLO)
        anthropic.messages.create(model="mock", messages=HELLO, max_tokens=100)

    tasks = [admin.create_task(agent) for _ in range(2)]
    with OpenAI(**client.gateway()) as openai, Anthropic(**client.gateway()) as anthropic:
        client.run(handle, 2, concurrency=2)
    assert [len(admin.model_calls(task_id)) for task_id in tasks] == [2, 2]


@pytest.mark.parametrize("bound", [False, True])
def test_a_client_from_an_earlier_task_works_or_fails_at_once(
    admin: Admin, agent: Agent, client: Client, bound: bool
) -> None:
    models: list[OpenAI] = []

    def handle(task: Task) -> None:
        if not models:
            models.append(OpenAI(**client.gateway(task if bound else None)))
        models[0].chat.completions.create(model="mock", messages=HELLO)

    _, second = [admin.create_task(agent, max_retries=0) for _ in range(2)]
    client.run(handle, 2)
    models[0].close()
    assert admin.task(second)["status"] == ("FAILED" if bound else "DONE")
    assert ("key of an earlier task" in str(admin.task(second)["last_error"])) is bound


def test_the_harness_approves_rejects_and_crashes() -> None:
    harness = Rehearsal(
        people=lambda it: "reject" if "eve" in it["action"] else "approve", crash_after=("send",)
    )

    @harness.async_sdk.tool(approval=True)
    async def send(to: str) -> str:
        return to

    async def handle(_: Task) -> str:
        with pytest.raises(ToolRejected):
            await send("eve")
        return await send("ada")

    assert harness.run(handle) == "ada"
    assert (harness.tool_calls, harness.attempts) == ([("send", {"to": "ada"})], 4)


def test_an_approval_inside_a_step_is_refused(admin: Admin, agent: Agent, client: Client) -> None:
    tool = client.tool(len, approval=True)
    task_id = admin.create_task(agent)
    client.run(lambda _: client.step("outer", effect="idempotent")(lambda: tool("a")), 1)
    assert admin.task(task_id)["status"] == "FAILED"
    assert "outside of steps" in admin.task(task_id)["last_error"]


class Email(BaseModel):
    to: str
    id: UUID = Field(default_factory=uuid4)


class SentEmail(Email):
    server: str


def test_generated_defaults_make_no_new_call_and_subclasses_lose_no_field(
    client: Client, twice: Twice
) -> None:
    sent = []

    @client.tool(effect="once")
    def send(emails: list[Email]) -> Email:
        sent.extend(emails)
        return SentEmail(to=emails[0].to, server="smtp")

    first, second = twice(lambda: send([Email(to="a")]))
    assert (len(sent), first.server, first) == (1, "smtp", second)


def test_a_task_is_not_done_if_a_call_could_not_ask_for_approval(
    admin: Admin, agent: Agent, client: Client
) -> None:
    @client.tool(approval=True)
    def send() -> None: ...

    def outer() -> None:
        with contextlib.suppress(Exception):
            send()

    task_id = admin.create_task(agent, max_retries=0)
    client.run(lambda _: client.step("outer", effect="idempotent")(outer), 1)
    assert admin.task(task_id)["status"] == "FAILED"
