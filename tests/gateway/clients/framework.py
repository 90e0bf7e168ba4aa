"""A Pydantic AI agent with a tool, on each route, streamed and not."""

from __future__ import annotations

import asyncio
import os
from typing import Any

from pydantic_ai import Agent
from pydantic_ai.models import Model
from pydantic_ai.models.anthropic import AnthropicModel
from pydantic_ai.models.openai import OpenAIChatModel, OpenAIResponsesModel
from pydantic_ai.providers.anthropic import AnthropicProvider
from pydantic_ai.providers.openai import OpenAIProvider

ACCESS: dict[str, Any] = {"base_url": os.environ["BASE_URL"], "api_key": os.environ["TASK_TOKEN"]}


async def use(model: Model) -> None:
    """Run an agent twice; each time it calls its tool once."""
    cities = []

    def weather(city: str) -> str:
        cities.append(city)
        return "sunny"

    agent = Agent(model, tools=[weather])
    assert (await agent.run("Weather?")).output.startswith("This is a mock reply.")
    async with agent.run_stream("And tomorrow?") as stream:
        assert (await stream.get_output()).startswith("This is a mock reply.")
    assert cities == ["mock", "mock"]


async def main() -> None:
    """Try every route."""
    await use(OpenAIChatModel("smart", provider=OpenAIProvider(**ACCESS)))
    await use(OpenAIResponsesModel("smart", provider=OpenAIProvider(**ACCESS)))
    await use(AnthropicModel("smart", provider=AnthropicProvider(**ACCESS)))


asyncio.run(main())
