"""The test agent in CrewAI."""

# Only `make test-real` installs this framework.
# mypy: disable-error-code="import-not-found"

import crewai
from back_end import fail_once, instructions, look_up, prompt, send_email
from crewai.tools import tool

from devart import AgentSDK, Task

sdk = AgentSDK.from_env()


@sdk.tool(approval=True)
def refund(case: str, label: str, text: str) -> str:
    """Refund an order."""
    return send_email(case, label, text)


@sdk.tool(effect="idempotent")
def await_reply(case: str, text: str) -> str:
    """Wait for the customer."""
    return str(sdk.wait_for_event("reply", case))


@sdk.tool(effect="idempotent")
def delegate(case: str, text: str) -> str:
    """Ask another agent."""
    return run([sdk.tool(send_email, effect="once"), refund], "Refund.", case)


def run(tools: list[object], backstory: str, description: str, *, stream: bool = False) -> str:
    """Run a crew of one agent."""
    llm = crewai.LLM(
        model="counted",
        provider="openai",
        stream=stream,
        context_window_size=128_000,
        **sdk.gateway(),
    )
    offered = [tool(it) for it in tools]
    agent = crewai.Agent(
        role="Support", goal="Help", backstory=backstory, llm=llm, tools=offered, max_retry_limit=0
    )
    job = crewai.Task(description=description, expected_output="A reply", agent=agent)
    return str(crewai.Crew(agents=[agent], tasks=[job]).kickoff())


def handle(task: Task) -> object:
    """Run a crew as the payload says."""
    tools: list[object] = [look_up, send_email]
    if not task.payload.get("unwrapped"):
        tools = [sdk.tool(look_up, effect="idempotent"), sdk.tool(send_email, effect="once")]
        tools += [refund, await_reply, delegate]
    result = run(tools, instructions(task), prompt(task), stream=bool(task.payload.get("stream")))
    fail_once(task)
    return result


sdk.start_consuming(handle, prefetch=8)
