"""The test agent in LangChain, whose agents are LangGraph graphs."""

# Only `make test-real` installs this framework.
# mypy: disable-error-code="import-not-found"

import base64
from typing import Any

from back_end import PNG, Context, Customer, instructions, look_up, memory_file, prompt, send_email
from checkpoint_recipe import run_or_resume
from langchain.agents import AgentState, create_agent
from langchain.agents.middleware import ToolRetryMiddleware
from langchain.messages import ToolMessage
from langchain.tools import ToolRuntime, tool
from langchain_core.runnables import RunnableConfig
from langchain_openai import ChatOpenAI
from langgraph.checkpoint.sqlite import SqliteSaver
from langgraph.types import Command

from devart import AgentSDK, Task

sdk = AgentSDK.from_env()


@sdk.tool(approval=True)
def refund(
    case: str, label: str, text: str, runtime: ToolRuntime[Context], config: RunnableConfig
) -> str:
    """Refund an order."""
    return f"refund to {runtime.context.customer}: {send_email(case, label, text)}"


def identify(case: str, runtime: ToolRuntime[Context]) -> Any:
    """Find the customer."""
    return runtime.context.identify(case)


def photo(case: str) -> Any:
    """Take a photo."""
    look_up(case, "photo", "")
    return [{"type": "image", "base64": base64.b64encode(PNG).decode(), "mime_type": "image/png"}]


def promote(case: str, runtime: ToolRuntime[Context]) -> Any:
    """Change the graph's state, and pass the conversation on as a handoff does."""
    message = ToolMessage(send_email(case, "promote", ""), tool_call_id=runtime.tool_call_id)
    return Command(update={"tier": "gold", "messages": [*runtime.state["messages"], message]})


def search(case: str) -> Any:
    """Return content and an artifact."""
    return send_email(case, "search", ""), Customer("Ada")


def status(case: str) -> Any:
    """Return a status that changes."""
    return look_up(case, "status", "")


def delegate(case: str, text: str) -> Any:
    """Ask another agent."""
    state = create_agent(model, wrapped).invoke({"messages": [("user", case)]}, context=Context())
    return state["messages"][-1].content


def await_reply(case: str, text: str) -> str:
    """Wait for the customer."""
    return str(sdk.wait_for_event("reply", case))


class State(AgentState):  # type: ignore[misc]
    """The graph's state."""

    tier: str


model = ChatOpenAI(model="counted", **sdk.gateway())
plain: list[Any] = [look_up, identify, photo, promote, status, await_reply, delegate]
wrapped: list[Any] = [
    *map(sdk.tool(effect="idempotent"), plain),
    sdk.tool(send_email, effect="once"),
    refund,
]
wrapped.append(tool(sdk.tool(search, effect="idempotent"), response_format="content_and_artifact"))


def build(task: Task, model: Any, checkpointer: Any = None) -> Any:
    """Return the agent that a task asks for."""
    return create_agent(
        model,
        [look_up, send_email] if task.payload.get("unwrapped") else wrapped,
        system_prompt=instructions(task),
        middleware=[] if task.payload.get("fails") else [ToolRetryMiddleware(max_retries=0)],
        state_schema=State,
        checkpointer=checkpointer,
    )


def remember(task: Task, state: Any) -> object:
    """Run the agent with a checkpointer."""
    with SqliteSaver.from_conn_string(memory_file(task)) as saver:
        agent = build(task, model, saver)
        if task.payload["memory"] == "recipe":
            state = run_or_resume(agent, task, "ada", state, context=Context())
        else:
            state = agent.invoke(state, {"configurable": {"thread_id": "ada"}}, context=Context())
        return state["messages"][-1].content


async def stream(agent: Any, state: Any) -> object:
    """Stream tokens on the event loop."""
    async for mode, item in agent.astream(
        state, context=Context(), stream_mode=["messages", "values"]
    ):
        state = item if mode == "values" else state
    return state["messages"][-1].content


def handle(task: Task) -> object:
    """Run the agent as the payload says."""
    state: Any = {"messages": [("user", prompt(task))]}
    if task.payload.get("memory"):
        return remember(task, state)
    if task.payload.get("stream"):
        return stream(build(task, ChatOpenAI(model="counted", **sdk.gateway(task))), state)
    state = build(task, model).invoke(state, context=Context())
    if task.payload.get("state"):
        return [state["tier"], repr(state["messages"][4].artifact)]
    return state["messages"][-1].content


sdk.start_consuming(handle, prefetch=8)
