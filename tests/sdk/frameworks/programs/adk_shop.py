"""An ADK agent whose tools use `tool_context`, and whose callback expects a dict."""

import itertools
from typing import Any

from adk_recipe import as_dict
from google import genai
from google.adk import Agent
from google.adk.models import Gemini
from google.adk.runners import InMemoryRunner
from google.adk.tools import ToolContext

from devart import AgentSDK, Task

sdk = AgentSDK.from_env()
lookups = itertools.count(1)


@sdk.tool(effect="idempotent")
def identify(name: str, tool_context: ToolContext) -> dict[str, Any]:
    """Find the customer."""
    tool_context.state["customer"] = f"{name} {next(lookups)}"
    tool_context.state["seen"].append(name)
    return {"status": "found"}


@as_dict
@sdk.tool(approval=True)
async def refund(dollars: int, tool_context: ToolContext) -> dict[str, Any]:
    """Refund the customer."""
    tool_context.actions.escalate = True
    return {"status": f"{dollars} to {tool_context.state['customer']}"}


async def handle(task: Task) -> object:
    """Return what the callback saw, the stored state, and whether a tool escalated."""
    statuses = []

    def note(tool_response: dict[str, Any], **_: object) -> None:
        statuses.append(tool_response.get("status") or tool_response["result"])

    access = sdk.gateway(task)
    client = genai.Client(api_key=access["api_key"], http_options={"base_url": access["base_url"]})
    model = Gemini(model="gemini-3.8-flash", client=client)
    agent = Agent(name="shop", model=model, tools=[identify, refund], after_tool_callback=note)
    runner, ids = InMemoryRunner(agent, app_name="shop"), {"user_id": "ada", "session_id": task.id}
    await runner.session_service.create_session(app_name="shop", state={"seen": []}, **ids)
    events = await runner.run_debug(task.description, quiet=True, **ids)
    sdk.request_approval("Close the ticket")
    session = await runner.session_service.get_session(app_name="shop", **ids)
    return [statuses[-1], session.state, any(it.actions.escalate for it in events)]


sdk.start_consuming(handle)
