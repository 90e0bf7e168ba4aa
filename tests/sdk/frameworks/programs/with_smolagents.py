"""The test agent in smolagents."""

# Only `make test-real` installs this framework.
# mypy: disable-error-code="import-not-found"

from back_end import look_up, send_email
from openai import OpenAI
from smolagents import OpenAIModel, ToolCallingAgent, tool

from devart import AgentSDK, Task

sdk = AgentSDK.from_env()


@sdk.tool(approval=True)
def refund(case: str, label: str) -> str:
    """Refund an order.

    Args:
        case: the case.
        label: the order.
    """
    return send_email(case, label)


model = OpenAIModel("counted", client=OpenAI(**sdk.gateway()))
wrapped = [tool(sdk.tool(look_up)), tool(sdk.tool(send_email, effect="once")), tool(refund)]
unwrapped = [tool(look_up), tool(send_email)]


def handle(task: Task) -> object:
    """Run an agent as the payload says. It holds the conversation, so tasks cannot share it."""
    tools = unwrapped if task.payload.get("unwrapped") else wrapped
    stream = bool(task.payload.get("stream"))
    agent = ToolCallingAgent(tools, model, stream_outputs=stream, verbosity_level=-1)
    return str(agent.run(task.payload["prompt"]))


sdk.start_consuming(handle, prefetch=8)
