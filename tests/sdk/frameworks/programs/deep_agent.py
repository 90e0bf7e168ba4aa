"""A deep agent with a sub-agent, a checkpointer and a workspace."""

from typing import Any

from back_end import look_up, memory_file
from deepagents.backends import FilesystemBackend
from langchain_openai import ChatOpenAI
from langgraph.checkpoint.sqlite import SqliteSaver
from langgraph.checkpoint.sqlite.aio import AsyncSqliteSaver

from devart import AgentSDK, Task
from devart.langchain import RecordTools, ainvoke, invoke

sdk = AgentSDK.from_env()
CONFIG = {"configurable": {"thread_id": "ada"}}


def build(task: Task, saver: Any) -> Any:
    """Return the agent."""

    def check(label: str) -> str:
        """Check an order."""
        look_up(task.title, label, "")
        return f"Checked {label}"

    def pay(label: str) -> str:
        """Pay somebody."""
        look_up(task.title, label, "")
        return f"Paid {label}"

    effects = {"check": {"effect": "pure"}, "pay": {"effect": "once"}}
    return RecordTools(sdk, effects).create_deep_agent(
        ChatOpenAI(model="counted", **sdk.gateway(task)),
        [check, pay],
        subagents=[{"name": "clerk", "description": "Pays.", "system_prompt": "Pay."}],
        interrupt_on={"pay": True},
        backend=FilesystemBackend(sdk.workspace(), virtual_mode=True),
        checkpointer=saver,
    )


def result(state: Any) -> object:
    """Return the answer, the conversation's length and the file."""
    notes = (sdk.workspace() / "notes").read_text()
    return {"answer": state["messages"][-1].text, "length": len(state["messages"]), "notes": notes}


async def awaited(task: Task, state: Any, answer: Any) -> object:
    """Run the agent on the event loop."""
    async with AsyncSqliteSaver.from_conn_string(memory_file(task)) as saver:
        return result(await ainvoke(sdk, build(task, saver), state, CONFIG, answer=answer))


def pay_only_ada(interrupt: Any, _: str) -> object:
    """Decide without a wait."""
    [action] = interrupt.value["action_requests"]
    return {"decisions": [{"type": "approve" if action["args"]["label"] == "Ada" else "reject"}]}


def handle(task: Task) -> object:
    """Run the agent as the payload says."""
    state = {"messages": [("user", task.payload["prompt"])]}
    answer = pay_only_ada if task.payload["calm"] else None
    if task.payload["is_async"]:
        return awaited(task, state, answer)
    with SqliteSaver.from_conn_string(memory_file(task)) as saver:
        return result(invoke(sdk, build(task, saver), state, CONFIG, answer=answer))


sdk.start_consuming(handle)
