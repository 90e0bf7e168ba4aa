"""`sdk.gateway` with the real gateway and the real openai and anthropic packages."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable
from decimal import Decimal

import pytest
from admin import Admin, Agent
from anthropic import Anthropic
from openai import AsyncOpenAI, OpenAI

from devart import AsyncAgentSDK, Client, LeaseLost, Task


def _chat(sdk: Client, model: str) -> str | None:
    with OpenAI(**sdk.gateway()) as client:
        reply = client.chat.completions.create(
            model=model, messages=[{"role": "user", "content": "mock:say=Hello"}]
        )
    return reply.choices[0].message.content


def _responses(sdk: Client, model: str) -> str:
    with OpenAI(**sdk.gateway()) as client:
        return client.responses.create(model=model, input="mock:say=Hello").output_text


def _messages(sdk: Client, model: str) -> str:
    with (
        Anthropic(**sdk.gateway()) as client,
        client.messages.stream(
            model=model, max_tokens=2000, messages=[{"role": "user", "content": "mock:say=Hello"}]
        ) as stream,
    ):
        return stream.get_final_text()


def _in_a_step(sdk: Client, model: str) -> str | None:
    return sdk.step("ask", effect="pure")(lambda: _chat(sdk, model))


@pytest.mark.parametrize("call", [_chat, _responses, _messages, _in_a_step])
def test_a_task_that_is_over_budget_waits_and_pays_once(
    admin: Admin, agent: Agent, client: Client, caplog: pytest.LogCaptureFixture,
    call: Callable[[Client, str], object],
) -> None:  # fmt: skip
    tight = admin.add_model(budget_usd=Decimal("0.001"))

    def handle(_: Task) -> list[object]:
        return [_chat(client, "mock"), call(client, tight["name"])]

    task_id = admin.create_task(agent)
    client.run(handle, 1)
    assert admin.task(task_id)["status"] == "AWAITING_APPROVAL"
    assert [it.message for it in caplog.records if it.levelno >= logging.WARNING] == []

    admin.increase_budget(tight["id"], Decimal(1))
    client.run(handle, 1)
    task = admin.task(task_id)
    assert (task["status"], task["retry_count"], task["result"]) == ("DONE", 0, ["Hello"] * 2)
    calls = [(it["replayed"], it["cost_usd"] > 0) for it in admin.model_calls(task_id)]
    assert calls == [(False, True), (False, False), (True, False), (False, True)]


def test_an_async_agent_waits_for_budget_too(admin: Admin, agent: Agent) -> None:
    tight = admin.add_model(budget_usd=Decimal("0.001"))

    async def work() -> None:
        async def handle(task: Task) -> list[object]:
            async with AsyncOpenAI(**await sdk.gateway(task)) as client:
                calls = [client.responses.create(model=tight["name"], input=it) for it in "ab"]
                replies = await asyncio.gather(*calls, return_exceptions=True)
            if errors := [reply for reply in replies if isinstance(reply, Exception)]:
                raise errors[0]
            return list(replies)

        async with AsyncAgentSDK(admin.api_url, agent.api_key) as sdk:
            await sdk.start_consuming(handle, max_tasks=1)

    task_id = admin.create_task(agent)
    asyncio.run(work())
    assert admin.task(task_id)["status"] == "AWAITING_APPROVAL"
    admin.increase_budget(tight["id"], Decimal(1))
    asyncio.run(work())
    task = admin.task(task_id)
    assert (task["status"], task["retry_count"]) == ("DONE", 0)
    assert [reply["object"] for reply in task["result"]] == ["response"] * 2


def test_an_unknown_model_fails_the_task_at_once(
    admin: Admin, agent: Agent, client: Client
) -> None:
    task_id = admin.create_task(agent)
    client.run(lambda _: _chat(client, "no-such-model"), 1)
    task = admin.task(task_id)
    assert (task["status"], task["attempt"]) == ("FAILED", 1)
    assert "devart model add" in task["last_error"].splitlines()[0]


def test_a_paused_task_is_requeued(
    admin: Admin, agent: Agent, client: Client, short_pauses: None
) -> None:
    def handle(task: Task) -> None:
        with OpenAI(**client.gateway(task)) as model:
            admin.pause(task.id, "a look at its prompt")
            model.responses.create(model="mock", input="Hello")

    task_id = admin.create_task(agent)
    client.run(handle, 1)
    task = admin.task(task_id)
    assert (task["retry_count"], task["last_error"], task["lease_expires_at"]) == (0, None, None)
    admin.cancel(task_id)


def test_a_task_that_has_ended_gets_no_key(admin: Admin, agent: Agent, client: Client) -> None:
    admin.create_task(agent)
    [task] = client.claim()
    client.complete(task)
    with pytest.raises(LeaseLost):
        client.gateway(task)
