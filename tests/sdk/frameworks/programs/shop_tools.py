"""The shop's tools and agents in the OpenAI Agents SDK."""

import sqlite3
import uuid
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any

from agents import Agent, OpenAIChatCompletionsModel, RunContextWrapper, function_tool
from openai import AsyncOpenAI
from pydantic import BaseModel
from shop_back_end import BookingError, act, call, crash_once, system_prompt

from devart import AsyncAgentSDK

sdk = AsyncAgentSDK.from_env(volatile=["trace_id"], no_effect_errors=[BookingError])
model = OpenAIChatCompletionsModel("counted", AsyncOpenAI(**sdk.gateway(), max_retries=0))


@dataclass
class Order:
    """An item of a list in the context."""

    number: int
    status: str = "open"


@dataclass
class Context:
    """A run's data, beside the time, a volatile field, a client and a connection."""

    invoice: str = ""
    request_id: str = ""
    balance: float = 0
    orders: list[Order] = field(default_factory=list)
    started: datetime = field(default_factory=lambda: datetime.now(UTC))
    trace_id: str = field(default_factory=lambda: uuid.uuid4().hex)
    client: AsyncAgentSDK = sdk
    connection: sqlite3.Connection = field(default_factory=lambda: sqlite3.connect(":memory:"))


class Booking(BaseModel):
    """A tool's typed result."""

    seat: str


Run = RunContextWrapper[Any]


def invoice_of(ctx: Run) -> str:
    """Return the context's invoice."""
    return str(ctx.context["invoice"] if isinstance(ctx.context, dict) else ctx.context.invoice)


def send_email(ctx: Run, to: str, text: str) -> str:
    """Send an email."""
    return act(to)


def add_note(ctx: Run, text: str) -> str:
    """Add a note to the ticket."""
    return act("add_note")


def refund(ctx: Run, dollars: int) -> str:
    """Refund an amount."""
    return act("refund")


def send_receipt(ctx: Run, text: str) -> str:
    """Send a receipt."""
    return act("send_receipt")


def close_ticket(ctx: Run) -> str:
    """Close the ticket."""
    return act("close_ticket")


def refundable() -> str:
    """Return the amount that can be refunded."""
    return f"{0 if 'refund' in call('read')['done'] else 40} dollars"


def charge(ctx: Run) -> str:
    """Lower the balance, and save it."""
    ctx.context.balance -= 10
    return act("charge")


def ship(ctx: Run) -> str:
    """Mark the first order as shipped."""
    ctx.context.orders[0].status = "shipped"
    return act("ship")


def book() -> Booking:
    """Book a seat, and perhaps crash before that is recorded."""
    act("book")
    crash_once()
    return Booking(seat="1A")


TOOLS: dict[str, Any] = {
    "send_email": sdk.tool(send_email, effect="once"),
    "email_customer": sdk.tool(send_email, effect="once", name="email_customer"),
    "approved_email": sdk.tool(send_email, approval=True, name="approved_email"),
    "add_note": sdk.tool(add_note, effect="idempotent"),
    "refund": sdk.tool(refund, effect="once"),
    "send_receipt": sdk.tool(send_receipt, approval=True),
    "close_ticket": sdk.tool(close_ticket, approval=True),
    "refundable": refundable,
    "charge": sdk.tool(charge, effect="once"),
    "ship": sdk.tool(ship, effect="idempotent"),
    "book": sdk.tool(book, effect="once"),
}


def build(tools: dict[str, Any], extra: str = "", name: str = "support") -> Agent:
    """Return an agent that is told to use these tools, and sees their errors."""
    offered: list[Any] = [
        function_tool(it, name_override=key, failure_error_function=lambda _, e: f"Failed: {e}")
        for key, it in tools.items()
    ]
    return Agent(name=name, model=model, tools=offered, instructions=system_prompt(tools, extra))


def agent_with(*names: str, name: str = "support") -> Agent:
    """Return an agent with some of `TOOLS`."""
    return build({it: TOOLS[it] for it in names}, name=name)
