"""The test agent in Pydantic AI."""

from typing import Any

import back_end
from back_end import send_email
from openai import AsyncOpenAI
from pydantic_ai import Agent, ModelRetry, RunContext
from pydantic_ai.models.openai import OpenAIChatModel
from pydantic_ai.providers.openai import OpenAIProvider

from devart import AgentSDK, Task

sdk = AgentSDK.from_env()


def look_up(case: str, label: str) -> dict[str, Any]:
    """Look up an order."""
    try:
        return back_end.look_up(case, label)
    except LookupError as error:
        raise ModelRetry(str(error)) from error


@sdk.tool(approval=True)
def refund(context: RunContext[Any], case: str, label: str) -> str:
    """Refund an order."""
    return send_email(case, label)


provider = OpenAIProvider(openai_client=AsyncOpenAI(**sdk.gateway()))
model = OpenAIChatModel("counted", provider=provider)
tools: list[Any] = [sdk.tool(look_up), sdk.tool(send_email, effect="once"), refund]
wrapped = Agent(model, tools=tools)
unwrapped = Agent(model, tools=[look_up, send_email])


async def handle(task: Task) -> object:
    """Run the agent as the payload says."""
    agent = unwrapped if task.payload.get("unwrapped") else wrapped
    if not task.payload.get("stream"):
        return (await agent.run(task.payload["prompt"])).output
    async with agent.run_stream(task.payload["prompt"]) as result:
        return await result.get_output()


sdk.start_consuming(handle, prefetch=8)
