"""The test agent in the OpenAI Agents SDK, with `AsyncAgentSDK`."""

import asyncio
import base64
from contextlib import AsyncExitStack, closing
from typing import Any

from agents import (
    Agent,
    OpenAIChatCompletionsModel,
    RunContextWrapper,
    Runner,
    SQLiteSession,
    ToolOutputImage,
    function_tool,
)
from agents.mcp import MCPServer, MCPServerStreamableHttp
from back_end import PNG, Context, instructions, look_up, memory_file, prompt, send_email
from openai import AsyncOpenAI
from session_recipe import rewind  # type: ignore[import-not-found]  # from the guide

from devart import AsyncAgentSDK, Task

sdk = AsyncAgentSDK.from_env()
IMAGE = ToolOutputImage(image_url=f"data:image/png;base64,{base64.b64encode(PNG).decode()}")


@sdk.tool(approval=True)
async def refund(ctx: RunContextWrapper[Context], case: str, label: str, text: str) -> str:
    """Refund an order."""
    receipt = await asyncio.to_thread(send_email, case, label, text)
    return f"refund to {ctx.context.customer}: {receipt}"


def identify(ctx: RunContextWrapper[Context], case: str) -> str:
    """Find the customer."""
    return ctx.context.identify(case)


def photo(case: str) -> Any:
    """Take a photo."""
    look_up(case, "photo", "")
    return IMAGE


async def await_reply(case: str, text: str) -> str:
    """Wait for the customer."""
    return str(await sdk.wait_for_event("reply", case))


async def delegate(ctx: RunContextWrapper[Context], case: str, text: str) -> str:
    """Ask another agent."""
    agent = wrapped.clone(mcp_servers=[servers["mail"]])
    return str((await Runner.run(agent, case, context=ctx.context)).final_output)


def show_error(_: object, error: Exception) -> str:
    """Give the model an exception's text, which it does not see by default."""
    if isinstance(error, ConnectionError):
        raise error
    return str(error)


def build(*tools: Any) -> Agent:
    """Return an agent with these tools."""
    model = OpenAIChatCompletionsModel("counted", AsyncOpenAI(**sdk.gateway()))
    show_errors = function_tool(failure_error_function=show_error)
    return Agent(name="support", model=model, tools=[show_errors(it) for it in tools])


plain: list[Any] = [look_up, identify, photo, await_reply, delegate]
wrapped: Agent = build(
    *map(sdk.tool(effect="idempotent"), plain), sdk.tool(send_email, effect="once"), refund
)
unwrapped = build(look_up, send_email)
servers: dict[str, MCPServer] = {}


async def remember(agent: Agent, task: Task) -> object:
    """Run the agent with a session."""
    with closing(SQLiteSession("ada", memory_file(task))) as session:
        if task.payload["memory"] == "recipe":
            await rewind(sdk, session)
        run = await Runner.run(agent, prompt(task), context=Context(), session=session)
        return run.final_output


async def handle(task: Task) -> object:
    """Run the agent as the payload says."""
    agent = unwrapped if task.payload.get("unwrapped") else wrapped
    remote = [servers[name] for name in task.payload.get("servers", ())]
    agent = agent.clone(instructions=instructions(task), mcp_servers=remote)
    if task.payload.get("memory"):
        return await remember(agent, task)
    if label := task.payload.get("beside"):
        slow = asyncio.to_thread(
            sdk.tool(look_up, effect="idempotent"), task.payload["prompt"], label, ""
        )
        return (await asyncio.gather(slow, Runner.run(agent, prompt(task))))[1].final_output
    if not task.payload.get("stream"):
        run = await Runner.run(agent, prompt(task), context=Context())
        outputs = [it.output for it in run.new_items if it.type == "tool_call_output_item"]
        return "has the image" if IMAGE in outputs else run.final_output
    result = Runner.run_streamed(agent, prompt(task), context=Context())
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
