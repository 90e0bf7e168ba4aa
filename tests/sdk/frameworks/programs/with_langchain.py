"""The test agent in LangChain."""

# Only `make test-real` installs this framework.
# mypy: disable-error-code="import-not-found"

from typing import Any

from back_end import look_up, send_email
from langchain.agents import create_agent
from langchain.agents.middleware import ToolRetryMiddleware
from langchain.tools import ToolRuntime
from langchain_core.runnables import RunnableConfig
from langchain_openai import ChatOpenAI

from devart import AgentSDK, Task

sdk = AgentSDK.from_env()


@sdk.tool(approval=True)
def refund(case: str, label: str, runtime: ToolRuntime, config: RunnableConfig) -> str:
    """Refund an order."""
    return send_email(case, label)


def build(*tools: Any, task: Task | None = None) -> Any:
    """Return an agent with these tools."""
    options: Any = sdk.gateway(task)
    model = ChatOpenAI(model="counted", **options)
    return create_agent(model, tools, middleware=[ToolRetryMiddleware(max_retries=0)])


marked = [sdk.tool(look_up), sdk.tool(send_email, effect="once"), refund]
wrapped = build(*marked)
unwrapped = build(look_up, send_email)


async def stream(agent: Any, state: Any) -> object:
    """Stream tokens on the event loop."""
    async for mode, item in agent.astream(state, stream_mode=["messages", "values"]):
        state = item if mode == "values" else state
    return state["messages"][-1].content


def handle(task: Task) -> object:
    """Run the agent as the payload says."""
    agent = unwrapped if task.payload.get("unwrapped") else wrapped
    state = {"messages": [("user", task.payload["prompt"])]}
    if task.payload.get("stream"):
        return stream(build(*marked, task=task), state)
    return agent.invoke(state)["messages"][-1].content


sdk.start_consuming(handle, prefetch=8)
