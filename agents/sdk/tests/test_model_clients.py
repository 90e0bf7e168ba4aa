"""`spend` and steps with the real openai, anthropic and pydantic packages."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable
from decimal import Decimal
from typing import Any

import anthropic
import httpx
import openai
import provider
import pydantic
import pytest
from admin import Admin, Agent, money
from flaky_server import Answer
from openai.types.chat import ChatCompletion
from stand_in import StandIn, json_answer

from devart import Client, Task, TaskFailed, json_form
from devart.testing import Rehearsal

Call = Callable[[StandIn], Any]
_each_route = pytest.mark.parametrize(
    "call", [provider.chat, provider.responses, provider.messages]
)


def _reject(api: StandIn, status: int) -> None:
    for route in ("completions", "responses", "messages"):
        api.script(route, Answer(status, b'{"error": {"message": "no"}}'))


@_each_route
def test_each_kind_of_token_is_billed_once_at_its_price(
    admin: Admin, client: Client, service_id: str, api: StandIn, call: Call
) -> None:
    admin.set_price(service_id, "cached_input_token", Decimal("0.000001"))
    admin.set_price(service_id, "reasoning_token", Decimal("0.0001"))
    with client.spend(service_id, estimate="0.2") as spend:
        spend.settle(usage=call(api).usage)
    assert admin.money(service_id) == money("0.0115")  # 0.006 + 0.0004 + 0.0021 + 0.003


@_each_route
def test_kinds_without_a_price_are_billed_as_input_and_output(
    admin: Admin, agent: Agent, client: Client, service_id: str, api: StandIn, call: Call
) -> None:
    def handle(_: Task) -> None:
        with client.spend(service_id, estimate="0.2") as spend:
            spend.settle(usage=call(api).usage)
        with (
            client.step("ask", effect="pure") as step,
            client.spend(service_id, estimate="0.2") as spend,
        ):
            assert not step.done
            response = call(api)
            step.save(response, spend, usage=response.usage)

    task_id = admin.create_task(agent)
    client.run(handle, 1)
    assert admin.task(task_id)["status"] == "DONE"
    assert admin.money(service_id) == money("0.026")  # twice 0.01 + 0.003


def test_cache_writes_are_billed_by_lifetime(
    admin: Admin, client: Client, service_id: str, api: StandIn
) -> None:
    admin.set_price(service_id, "cache_write_token", Decimal("0.0001"))
    admin.set_price(service_id, "cache_write_1h_token", Decimal("0.001"))
    lifetimes = {"ephemeral_5m_input_tokens": 20, "ephemeral_1h_input_tokens": 10}
    message = provider.messages(
        api,
        input_tokens=1,
        output_tokens=0,
        cache_creation_input_tokens=30,
        cache_creation=lifetimes,
    )
    with client.spend(service_id, estimate="0.2") as spend:
        assert spend.settle(usage=message.usage).charged_usd == Decimal("0.01201")


def test_writes_to_the_12_hour_cache_are_billed_at_their_price(
    admin: Admin, client: Client, service_id: str
) -> None:
    admin.set_price(service_id, "cache_write_token", Decimal("0.0001"))
    admin.set_price(service_id, "cache_write_12h_token", Decimal("0.001"))
    lifetimes = {"ttl_30m_tokens": 20, "ttl_12h_tokens": 10}
    details = {"cache_write_tokens": 30, "cache_write_tokens_details": lifetimes}
    usage = {"input_tokens": 31, "output_tokens": 0, "input_tokens_details": details}
    with client.spend(service_id, estimate="0.2") as spend:
        assert spend.settle(usage=usage).charged_usd == Decimal("0.01201")


def test_usage_as_json_is_read_and_units_with_the_same_names_are_kept(
    admin: Admin, client: Client, service_id: str, api: StandIn
) -> None:
    with client.spend(service_id, estimate="0.2") as spend:
        usage = json_form(provider.chat(api).usage)
        assert spend.settle(usage=usage).charged_usd == Decimal("0.013")
    admin.set_price(service_id, "input_tokens", Decimal("0.01"))
    with client.spend(service_id, estimate="0.2") as spend:
        assert spend.settle(usage={"input_tokens": 2}).charged_usd == Decimal("0.02")


@pytest.mark.parametrize("call", [provider.chat, provider.messages])
@pytest.mark.parametrize(
    ("status", "spent", "task_status"),
    [
        (401, "0", "FAILED"),
        (400, "0", "FAILED"),
        (429, "0", "SCHEDULED"),
        (500, "0.2", "SCHEDULED"),
    ],
)
def test_a_4xx_releases_the_hold_and_only_what_may_pass_is_retried(  # noqa: PLR0913, PLR0917
    admin: Admin, agent: Agent, client: Client, service_id: str, api: StandIn, call: Call,
    status: int, spent: str, task_status: str,
) -> None:  # fmt: skip
    def handle(_: Task) -> None:
        with client.spend(service_id, estimate="0.2") as spend:
            spend.settle(usage=call(api).usage)

    _reject(api, status)
    task_id = admin.create_task(agent)
    client.run(handle, 1)
    assert (admin.money(service_id), admin.task(task_id)["status"]) == (money(spent), task_status)


def test_a_4xx_of_a_plain_http_client_releases_the_hold_in_a_coroutine(
    admin: Admin, client: Client, service_id: str, api: StandIn
) -> None:
    async def call() -> None:
        async with client.spend(service_id, estimate="0.2"), httpx.AsyncClient() as http:
            (await http.post(f"{api.url}/completions")).raise_for_status()

    _reject(api, 403)
    with pytest.raises(httpx.HTTPStatusError):
        asyncio.run(call())
    assert admin.money(service_id) == money("0")


@pytest.mark.parametrize(
    ("before", "spent"),
    [(lambda spend: spend.settle("0.1"), "0.1"), (lambda spend: spend.extend("0.1"), "0.3")],
)
def test_a_4xx_after_a_served_call_keeps_its_cost(
    admin: Admin, client: Client, service_id: str, api: StandIn, before: Call, spent: str
) -> None:
    def call() -> None:
        with client.spend(service_id, estimate="0.2") as spend:
            before(spend)  # type: ignore[arg-type]
            provider.messages(api)

    _reject(api, 400)
    with pytest.raises(anthropic.BadRequestError):
        call()
    assert admin.money(service_id) == money(spent)


@pytest.mark.parametrize("reads", [True, False])
def test_a_fallback_that_the_handler_ignores_is_an_error(
    admin: Admin, agent: Agent, client: Client, service_id: str, reads: bool
) -> None:
    expensive = admin.create_service(Decimal("0.01"), substitute=service_id)

    def handle(_: object) -> None:
        with contextlib.suppress(TaskFailed), client.spend(expensive, estimate="0.2") as spend:
            assert not reads or spend.service_id == service_id
            spend.settle("0.1")

    task_id = admin.create_task(agent)
    client.run(handle, 1)
    task = admin.task(task_id)
    assert task["status"] == ("DONE" if reads else "FAILED")
    assert ("never read spend.service_id" in str(task["last_error"])) != reads
    assert admin.money(service_id) == money("0.1")


class _Order(pydantic.BaseModel):
    item_id: int = pydantic.Field(alias="itemId")
    price: Decimal


def test_models_are_results_of_tasks(
    admin: Admin, agent: Agent, client: Client, api: StandIn
) -> None:
    task_id = admin.create_task(agent)
    client.run(lambda _: [provider.chat(api), _Order(itemId=1, price=Decimal("0.1"))], 1)
    completion, order = admin.task(task_id)["result"]
    assert completion["choices"][0]["message"]["content"] == "Hi"
    assert _Order.model_validate(order) == _Order(itemId=1, price=Decimal("0.1"))


def test_a_json_hook_has_the_first_say_about_a_model() -> None:
    def refuse(_: object) -> None:
        raise TypeError

    order = _Order(itemId=1, price=Decimal(2))
    assert json_form(order, hook=lambda _: "mine") == "mine"
    assert json_form(order, hook=refuse) == {"itemId": 1, "price": "2"}


@pytest.mark.parametrize("read", [None, ChatCompletion.model_validate])
def test_a_completion_is_the_same_result_on_replay(api: StandIn, read: Any) -> None:
    rehearsal, results = Rehearsal(), []

    def handle(_: Task) -> None:
        results.append(
            rehearsal.sdk.step("ask", effect="pure", read=read)(lambda: provider.chat(api))
        )
        rehearsal.sdk.wait_for_event("later")

    rehearsal.run(handle)
    first, replayed = results
    assert first == replayed
    assert isinstance(replayed, ChatCompletion)
    assert len(api.asked("completions")) == 1


@pytest.mark.parametrize("kind", ["sdk", "async_sdk"])
def test_a_step_awaits_what_its_function_returns_also_on_replay(api: StandIn, kind: str) -> None:
    rehearsal, results = Rehearsal(), []
    api.script("completions", Answer(500), json_answer(**provider.CHAT))

    async def handle(_: Task) -> None:
        sdk = getattr(rehearsal, kind)
        async with openai.AsyncOpenAI(base_url=api.url, api_key="key", max_retries=0) as client:
            create = client.chat.completions.create
            if rehearsal.attempts == 1:
                with pytest.raises(openai.InternalServerError):
                    await sdk.step("fails", effect="pure")(lambda: create(model="m", messages=[]))
            results.append(
                await sdk.step("ask", effect="pure")(lambda: create(model="m", messages=[]))
            )
        assert await sdk.step("nothing", effect="pure")(lambda: asyncio.sleep(0)) is None
        await rehearsal.async_sdk.wait_for_event("later")

    rehearsal.run(handle)
    assert [result.id for result in results] == ["chatcmpl-1"] * 2
    assert len(api.asked("completions")) == 2
