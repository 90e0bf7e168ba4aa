"""The shop's handlers in LangChain. A task's payload names one."""

# Only `make test-real` installs this framework.
# mypy: disable-error-code="import-not-found"

from dataclasses import dataclass
from typing import Any

from back_end import memory_file
from checkpoint_recipe import run_or_resume
from langchain.agents import AgentState, create_agent
from langchain.agents.middleware import ToolRetryMiddleware
from langchain.messages import ToolMessage
from langchain.tools import ToolRuntime, tool
from langchain_openai import ChatOpenAI
from langgraph.checkpoint.sqlite import SqliteSaver
from langgraph.types import Command
from shop_back_end import MESSAGE, TASK, act, crash_once, option, system_prompt, unpaid_invoices

from devart import AgentSDK, Task

sdk = AgentSDK.from_env()
model = ChatOpenAI(model="counted", max_retries=0, **sdk.gateway())


@dataclass
class Context:
    """A run's invoice."""

    invoice: str = ""


class State(AgentState):  # type: ignore[misc]
    """The graph's state."""

    invoice: str


@sdk.tool(effect="once")
def send_email(to: str, text: str, runtime: ToolRuntime[Context]) -> str:
    """Send an email."""
    return act(to)


@sdk.tool(effect="once")
def open_invoice(runtime: ToolRuntime[Context]) -> Any:
    """Put an invoice into the state."""
    message = ToolMessage(act("open_invoice"), tool_call_id=runtime.tool_call_id)
    return Command(update={"invoice": "INV-1041", "messages": [message]})


@sdk.tool(effect="once")
def book() -> tuple[str, dict[str, str]]:
    """Book a seat, and perhaps crash before that is recorded."""
    act("book")
    crash_once()
    return "Booked", {"seat": "1A"}


def pay_this_invoice(runtime: ToolRuntime[Context]) -> str:
    """Pay the invoice."""
    return act(runtime.state.get("invoice") or runtime.context.invoice)


def build(*tools: Any, **options: Any) -> Any:
    """Return an agent that is told to use these tools."""
    prompt = system_prompt(getattr(it, "name", None) or it.__name__ for it in tools)
    return create_agent(model, list(tools), system_prompt=prompt, state_schema=State, **options)


def pay_each() -> None:
    """Run an agent for each unpaid invoice, which is in the context or the state."""
    agent = build(sdk.tool(pay_this_invoice, effect="once", approval=option("approval", False)))
    for invoice in unpaid_invoices():
        message = f"Pay {invoice if option('place') == 'message' else 'the invoice'}."
        state = {"invoice": invoice} if option("tool") == "state" else {}
        context = Context("" if state else invoice)
        agent.invoke({"messages": [("user", message)], **state}, context=context)


def retry_the_tool() -> None:
    """Send an email, with middleware that calls a failed tool again."""
    agent = build(send_email, middleware=[ToolRetryMiddleware(initial_delay=0, jitter=False)])
    agent.invoke({"messages": [("user", MESSAGE)]}, context=Context())
    crash_once()


def retry_the_run() -> None:
    """Send an email, and start over after any error."""
    agent = build(send_email).with_retry(wait_exponential_jitter=False)
    agent.invoke({"messages": [("user", MESSAGE)]}, context=Context())
    crash_once()


def book_with_artifact() -> None:
    """Book a seat with a tool whose result LangChain requires to be a pair."""
    agent = build(tool(book, response_format="content_and_artifact"))
    agent.invoke({"messages": [("user", MESSAGE)]})


def resume() -> object:
    """Change the state, send an email and pay, with a checkpointer if the payload asks for one."""
    tools = open_invoice, send_email, sdk.tool(pay_this_invoice, approval=True)
    state = {"messages": [("user", MESSAGE)]}
    if not option("checkpointer"):
        return build(*tools).invoke(state, context=Context())["invoice"]
    with SqliteSaver.from_conn_string(memory_file(TASK.get())) as saver:
        agent = build(*tools, checkpointer=saver)
        return run_or_resume(agent, TASK.get(), "ada", state, context=Context())["invoice"]


HANDLERS = {
    it.__name__: it for it in (pay_each, retry_the_tool, retry_the_run, book_with_artifact, resume)
}


def handle(task: Task) -> object:
    """Run the handler that the payload names."""
    TASK.set(task)
    return HANDLERS[option("handler")]()


sdk.start_consuming(handle, prefetch=8)
