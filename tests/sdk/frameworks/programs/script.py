"""An agent without the SDK, for `devart agent run`. Its first attempt dies in `look_up`."""

import asyncio
import json
import os
import signal
from contextlib import AsyncExitStack
from pathlib import Path

from agents import Agent, OpenAIChatCompletionsModel, Runner, function_tool, set_tracing_disabled
from agents.mcp import MCPServerStreamableHttp
from openai import AsyncOpenAI

task = json.loads(Path(os.environ["DEVART_TASK_FILE"]).read_text())


@function_tool
def look_up(case: str, label: str, text: str) -> str:
    """Look up an order."""
    if task["attempt"] == 1:
        os.kill(os.getpid(), signal.SIGKILL)
    return "found"


async def main() -> None:
    """Run the agent with the runner's tool servers."""
    model = OpenAIChatCompletionsModel("counted", AsyncOpenAI())
    agent = Agent(name="support", model=model, tools=[look_up])
    headers = {"Authorization": f"Bearer {os.environ['DEVART_GATEWAY_KEY']}"}
    async with AsyncExitStack() as stack:
        for url in json.loads(os.environ["DEVART_TOOLS"]).values():
            server = MCPServerStreamableHttp(
                {"url": url, "headers": headers, "timeout": 60}, client_session_timeout_seconds=60
            )
            agent.mcp_servers.append(await stack.enter_async_context(server))
        await Runner.run(agent, task["payload"]["prompt"])


set_tracing_disabled(True)
asyncio.run(main())
