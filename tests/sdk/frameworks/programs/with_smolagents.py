"""The test agent in smolagents."""

# Only `make test-real` installs this framework.
# mypy: disable-error-code="import-not-found"

from back_end import fail_once, instructions, look_up, prompt, send_email
from openai import OpenAI
from PIL import Image
from smolagents import OpenAIModel, ToolCallingAgent, tool

from devart import AgentSDK, Task

sdk = AgentSDK.from_env()


@sdk.tool(approval=True)
def refund(case: str, label: str, text: str) -> str:
    """Refund an order.

    Args:
        case: the case.
        label: the order.
        text: the reason.
    """
    return send_email(case, label, text)


def await_reply(case: str, text: str) -> str:
    """Wait for the customer.

    Args:
        case: the case.
        text: the reason.
    """
    return str(sdk.wait_for_event("reply", case))


def delegate(case: str, text: str) -> str:
    """Ask another agent.

    Args:
        case: the case.
        text: the reason.
    """
    return str(ToolCallingAgent(wrapped, model, verbosity_level=-1).run(case))


def photo(case: str) -> Image.Image:
    """Take a photo.

    Args:
        case: the case.
    """
    look_up(case, "photo", "")
    return Image.new("RGB", (8, 8), "red")


model = OpenAIModel("counted", client=OpenAI(**sdk.gateway()))
wrapped = [
    tool(sdk.tool(look_up, effect="idempotent")),
    tool(sdk.tool(send_email, effect="once")),
    tool(refund),
]
wrapped += [
    tool(sdk.tool(await_reply, effect="idempotent")),
    tool(sdk.tool(delegate, effect="idempotent")),
    tool(sdk.tool(photo, effect="idempotent")),
]
unwrapped = [tool(look_up), tool(send_email)]


def handle(task: Task) -> object:
    """Run an agent as the payload says. It holds the conversation, so tasks cannot share it."""
    tools = unwrapped if task.payload.get("unwrapped") else wrapped
    stream = bool(task.payload.get("stream"))
    agent = ToolCallingAgent(
        tools, model, instructions=instructions(task), stream_outputs=stream, verbosity_level=-1
    )
    result = str(agent.run(prompt(task)))
    fail_once(task)
    return result


sdk.start_consuming(handle, prefetch=8)
