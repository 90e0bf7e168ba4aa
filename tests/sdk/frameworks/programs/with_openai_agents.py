"""The test agent in the OpenAI Agents SDK, with `AsyncAgentSDK`."""

import asyncio
from contextlib import AsyncExitStack
from typing import Any

from agents import Agent, OpenAIChatCompletionsModel, RunContextWrapper, Runner, function_tool
from agents.mcp import MCPServer, MCPServerStreamableHttp
from back_end import look_up, send_email
from openai import AsyncOpenAI

from devart import AsyncAgentSDK, Task

sdk = AsyncAgentSDK.from_env()


@sdk.tool(approval=True)
async def refund(context: RunContextWrapper[None], case: str, label: str) -> str:
    """Refund an order."""
    return await asyncio.to_thread(send_email, case, label)


def build(*tools: Any) -> Agent:
    """Return an agent with these tools."""
    model = OpenAIChatCompletionsModel("counted", AsyncOpenAI(**sdk.gateway()))
    # By default the model does not see an exception's text.
    show_errors = function_tool(failure_error_function=lambda _, error: str(error))
    return Agent(name="support", model=model, tools=[show_errors(it) for it in tools])


wrapped = build(sdk.tool(look_up), sdk.tool(send_email, effect="once"), refund)
unwrapped = build(look_up, send_email)
servers: dict[str, MCPServer] = {}


async def handle(task: Task) -> object:
    """Run the agent as the payload says."""
    agent = unwrapped if task.payload.get("unwrapped") else wrapped
    if name := task.payload.get("server"):
        agent = agent.clone(mcp_servers=[servers[name]])
    if not task.payload.get("stream"):
        return (await Runner.run(agent, task.payload["prompt"])).final_output
    result = Runner.run_streamed(agent, task.payload["prompt"])
    async for _ in result.stream_events():
        pass
    return result.final_output


async def main() -> None:
    """Connect to the tool servers once, before the first task."""
    async with AsyncExitStack() as stack:
        for name in ("time", "mail"):
            server = MCPServerStreamableHttp(
                sdk.mcp_server(name), client_session_timeout_seconds=60
            )
            servers[name] = await stack.enter_async_context(server)
        await sdk.start_consuming(handle, prefetch=8)


asyncio.run(main())
