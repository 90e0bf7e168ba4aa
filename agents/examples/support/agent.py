"""A support agent with tools, written as a plain loop."""

from __future__ import annotations

import json
import logging
import os
from collections.abc import Callable
from datetime import UTC, datetime
from typing import Any

from openai import OpenAI

from devart import AgentSDK, Task, TaskFailed

MODEL = os.environ.get("DEVART_MODEL") or "mock"
PROMPT = os.environ.get("SUPPORT_PROMPT") or "You are a support agent."
MAX_TURNS = 10

log = logging.getLogger("support")
sdk = AgentSDK.from_env()
client = OpenAI(**sdk.gateway())


@sdk.tool(approval=True)
def send_email(to: str, text: str) -> str:
    """Send an email to a customer."""
    log.info("sent an email to %s", to)
    return f"Sent {len(text)} characters."


@sdk.tool(effect="once")
def issue_refund(dollars: int) -> str:
    """Refund an amount to the customer."""
    log.info("refunded $%d", dollars)
    return f"Refunded ${dollars}."


@sdk.tool(effect="idempotent")
def close_ticket(ticket: int) -> str:
    """Close a support ticket."""
    log.info("closed ticket %d", ticket)
    return f"Ticket {ticket} is closed."


def describe(tool: Callable[..., str], **types: str) -> Any:
    """Return a tool's definition for the model."""
    properties = {name: {"type": kind} for name, kind in types.items()}
    parameters = {"type": "object", "properties": properties, "required": list(types)}
    function = {"name": tool.__name__, "description": tool.__doc__, "parameters": parameters}
    return {"type": "function", **function}


TOOLS: dict[str, Callable[..., str]] = {
    "send_email": send_email,
    "issue_refund": issue_refund,
    "close_ticket": close_ticket,
}
DEFINITIONS = [
    describe(send_email, to="string", text="string"),
    describe(issue_refund, dollars="integer"),
    describe(close_ticket, ticket="integer"),
]


def run_tool(call: Any) -> dict[str, str]:
    """Run one of the model's calls, and return the item with its result."""
    output = TOOLS[call.name](**json.loads(call.arguments))
    return {"type": "function_call_output", "call_id": call.call_id, "output": output}


def handle(task: Task) -> str:
    """Call the model and its tools until it replies with text."""
    items: list[Any] = [
        {"role": "system", "content": f"{PROMPT} It is {datetime.now(UTC)}."},
        {"role": "user", "content": f"{task.title}\n{task.description or ''}"},
    ]
    for _ in range(MAX_TURNS):
        response = client.responses.create(model=MODEL, input=items, tools=DEFINITIONS)
        calls = [item for item in response.output if item.type == "function_call"]
        if not calls:
            return response.output_text
        # The whole output: a function call must come back with its reasoning item.
        items += [*response.output, *map(run_tool, calls)]
    raise TaskFailed(f"the model did not finish in {MAX_TURNS} turns", retryable=False)


if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(name)s: %(message)s")
    with sdk:
        sdk.start_consuming(handle)
