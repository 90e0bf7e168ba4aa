"""The test agent in Pydantic AI."""

from typing import Any

import back_end
from back_end import PNG, Context, instructions, prompt, send_email
from openai import AsyncOpenAI
from pydantic_ai import Agent, BinaryContent, ModelRetry, RunContext, ToolReturn
from pydantic_ai.models.openai import OpenAIChatModel
from pydantic_ai.providers.openai import OpenAIProvider

from devart import AgentSDK, Task

sdk = AgentSDK.from_env()


def look_up(case: str, label: str, text: str) -> dict[str, Any]:
    """Look up an order."""
    try:
        return back_end.look_up(case, label, text)
    except LookupError as error:
        raise ModelRetry(str(error)) from error


@sdk.tool(approval=True)
def refund(context: RunContext[Any], case: str, label: str, text: str) -> str:
    """Refund an order."""
    return f"refund to {context.deps.customer}: {send_email(case, label, text)}"


def identify(context: RunContext[Context], case: str) -> str:
    """Find the customer."""
    return context.deps.identify(case)


def photo(case: str) -> Any:
    """Take a photo."""
    look_up(case, "photo", "")
    return ToolReturn("A photo", content=[BinaryContent(PNG, media_type="image/png")])


async def delegate(context: RunContext[Any], case: str, text: str) -> str:
    """Ask another agent."""
    return (await wrapped.run(case, deps=context.deps)).output


def await_reply(case: str, text: str) -> str:
    """Wait for the customer."""
    return str(sdk.wait_for_event("reply", case))


provider = OpenAIProvider(openai_client=AsyncOpenAI(**sdk.gateway()))
model = OpenAIChatModel("counted", provider=provider)
plain: list[Any] = [look_up, identify, photo, await_reply, delegate]
tools: list[Any] = [
    *map(sdk.tool(effect="idempotent"), plain),
    sdk.tool(send_email, effect="once"),
    refund,
]
wrapped: Agent[Any, str] = Agent(model, tools=tools)
unwrapped = Agent(model, tools=[look_up, send_email])


async def handle(task: Task) -> object:
    """Run the agent as the payload says."""
    agent = unwrapped if task.payload.get("unwrapped") else wrapped
    options: Any = {"deps": Context(), "instructions": instructions(task)}
    if not task.payload.get("stream"):
        return (await agent.run(prompt(task), **options)).output
    async with agent.run_stream(prompt(task), **options) as result:
        return await result.get_output()


sdk.start_consuming(handle, prefetch=8)
