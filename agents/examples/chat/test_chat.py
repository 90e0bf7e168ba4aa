"""The agent against a running stack, with DEVART_API_URL and DEVART_ADMIN_TOKEN set."""

from __future__ import annotations

import importlib
import os
import uuid
from collections.abc import Iterator
from typing import Any

import httpx
import pytest

from devart import Devart, TaskHandle

NAME = f"chat-{uuid.uuid4()}"


@pytest.fixture(scope="module")
def agent() -> Iterator[Any]:
    registered = httpx.post(
        f"{os.environ['DEVART_API_URL']}/api/agents/register",
        headers={"Authorization": f"Bearer {os.environ['DEVART_ADMIN_TOKEN']}"},
        json={"name": NAME, "capabilities": [NAME]},
        timeout=60,
    )
    os.environ.update(DEVART_API_KEY=registered.json()["api_key"], MOCK_DELAY_MS="0")
    agent = importlib.import_module("agent")
    with agent.sdk, agent.client:
        yield agent


def reply(agent: Any, task: TaskHandle, *answers: object) -> str:
    text, left = "", list(answers)
    agent.sdk.run(agent.handle, max_tasks=1)
    for event in task.stream():
        if event.type == "chunk":
            text += event.data
        elif event.type == "question":
            task.answer(event.data, left.pop(0))
            agent.sdk.run(agent.handle, max_tasks=1)
    assert (text, left) == (task.result(), [])
    return text


@pytest.mark.parametrize("confirms", [True, False])
def test_the_customer_decides_the_refund(
    agent: Any, capsys: pytest.CaptureFixture[str], confirms: bool
) -> None:
    chat: Any = {"capability": NAME, "conversation": str(uuid.uuid4()), "max_retries": 0}
    with Devart(os.environ["DEVART_API_URL"], os.environ["DEVART_ADMIN_TOKEN"]) as app:
        task = app.tasks.create("A refund, please", files={"receipt.txt": "One kettle"}, **chat)
        text = reply(agent, task, "A-1001", confirms)
        assert text.count("One kettle") == 1
        assert ("A-1001 is refunded" in text) == confirms
        assert capsys.readouterr().out == "Refunded order A-1001\n" * confirms
        assert [it.name for it in task.files()] == ["refund.txt"] * confirms
        assert "A refund, please" in reply(agent, app.tasks.create("Thanks", **chat))
