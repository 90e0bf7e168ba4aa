"""The shop's handlers in the OpenAI Agents SDK. A task's payload names one."""

import asyncio
import uuid
from functools import partial
from typing import Any

from agents import Agent, MaxTurnsExceeded, Runner
from agents.mcp import MCPServerStreamableHttp
from openai import InternalServerError
from pydantic import BaseModel
from shop_back_end import (
    MESSAGE,
    TASK,
    act,
    call,
    crash_once,
    is_first_attempt,
    now,
    option,
    unpaid_invoices,
)
from shop_tools import TOOLS, Context, Order, Run, agent_with, build, invoice_of, sdk

from devart import Task, TaskStopped

mail = MCPServerStreamableHttp(sdk.mcp_server("mail"), client_session_timeout_seconds=60)


class Billing(BaseModel):
    """A context that is a Pydantic model."""

    invoice: str


def request_id() -> str:
    """Return a fresh id if the payload asks for one."""
    return uuid.uuid4().hex if option("request_id") else ""


def payer(invoice: str) -> Agent:
    """Return the agent for an invoice. The option `tool` says how its tool learns the invoice."""

    def pay_invoice(invoice: str, text: str) -> str:
        return act(invoice)

    def pay_from_context(ctx: Run) -> str:
        return act(invoice_of(ctx))

    def pay_from_closure() -> str:
        return act(invoice)

    extra = f"The invoice is {invoice}." if option("place") == "system" else ""
    if option("tool") == "server":
        return build({}, f"Use post. {extra}").clone(mcp_servers=[mail])
    tools: dict[str, Any] = {}
    if option("place") == "result":
        tools["invoice_of"] = sdk.tool(invoice_of, effect=option("read", "idempotent"))
    kinds: dict[str, Any] = {"context": pay_from_context, "closure": pay_from_closure}
    pay = kinds.get(option("tool"), pay_invoice)
    tools[pay.__name__] = sdk.tool(pay, effect="once", approval=option("approval", False))
    behavior = option("behavior", "run_llm_again")
    return build(tools, extra).clone(tool_use_behavior=behavior)


async def pay(invoice: str) -> None:
    """Run an agent for an invoice. The option `place` says where the model sees it."""
    kinds: dict[str, Any] = {"dict": dict, "pydantic": Billing}
    has_context = option("tool") == "context" or option("place") == "result"
    fields = {"invoice": invoice, "request_id": request_id()}
    context = kinds.get(option("context"), Context)(**fields) if has_context else None
    message = f"Pay {invoice if option('place') == 'message' else 'the invoice'}."
    await Runner.run(payer(invoice), message, context=context)


async def pay_each() -> None:
    """Pay the unpaid invoices one after another."""
    for invoice in unpaid_invoices():
        await pay(invoice)


async def pay_side_by_side() -> None:
    """Pay the unpaid invoices in concurrent runs."""
    await asyncio.gather(*map(pay, unpaid_invoices()))


async def pay_in_one_run() -> None:
    """Pay the unpaid invoices with parallel tool calls."""
    invoices = ", ".join(unpaid_invoices())
    await Runner.run(payer(f"{invoices}, all at once"), "Pay the invoices.")


async def converse() -> object:
    """Run one agent with the option `tools`, or with `new_tools` after the first attempt."""
    tools = option("tools") if is_first_attempt() else option("new_tools", option("tools"))
    context = Context(request_id=request_id())
    message = f"{option('message', MESSAGE)} {now() if option('dated') else ''}"
    agent = agent_with(*tools, name="billing")
    if option("through") == "handoff":
        agent = build({}, "Use transfer_to_billing.").clone(handoffs=[agent])
    elif option("through") == "tool":
        agent = build({}, "Use billing.").clone(tools=[agent.as_tool("billing", "Ask billing.")])
    try:
        run = await Runner.run(agent, message, context=context, max_turns=option("max_turns", 10))
    except (InternalServerError, MaxTurnsExceeded):
        if option("hint") == "system":
            agent = agent.clone(instructions=f"{agent.instructions} Be brief.")
        elif option("hint"):
            message += " Be brief."
        run = await Runner.run(agent, message, context=context)
    crash_once()
    return run.final_output


async def in_step() -> None:
    """Run the handler `inner` inside a step."""
    await sdk.step("work", effect="idempotent")(HANDLERS[option("inner")])


async def hear(reply: str) -> str:
    """Show a reply to the customer, and return an answer that quotes it."""
    return f"Yes to: {reply}"


async def chat() -> object:
    """Talk for three turns, and return the messages. The customer answers in a step, or `ask`."""
    messages: list[Any] = [{"role": "user", "content": MESSAGE}]
    for turn in range(3):
        reply = (await Runner.run(build({}, option("extra", "")), messages)).final_output
        if option("in_step"):
            answer = await sdk.step("hear", effect="idempotent", numbered=True)(
                partial(hear, reply)
            )
        else:
            answer = await sdk.ask(reply, key=option("key"))
        messages += [{"role": "assistant", "content": reply}, {"role": "user", "content": answer}]
        if turn == 1:
            crash_once()
    return [it["content"] for it in messages[1:]]


async def book_by_code() -> object:
    """Call a tool that no model asked for."""
    return repr(TOOLS["book"]())


async def change_context() -> object:
    """Run a tool that changes the context, which the next attempt loads from the options."""
    loaded = option("loads")[0 if is_first_attempt() else 1]
    orders = [Order(number) for number in loaded.get("orders", ())]
    context = Context(balance=loaded.get("balance", 0), orders=orders)
    await Runner.run(agent_with(option("tool"), "send_receipt"), MESSAGE, context=context)
    shipped = [it.number for it in context.orders if it.status == "shipped"]
    return {"balance": context.balance, "shipped": shipped}


@sdk.tool(approval=True)
async def send_reply(text: str) -> str:
    """Send a text to the customer."""
    return act("send_reply")


async def write_after_check() -> str:
    """Send a writer's text. The new release asks a fraud checker first."""
    if not is_first_attempt():
        verdict = await Runner.run(build({}, "Say OK unless this is fraud."), MESSAGE)
        if verdict.final_output != "OK":
            return "refused"
    text = (await Runner.run(build({}, "Write a reply."), MESSAGE)).final_output
    await send_reply(text)
    return "sent"


async def skip_first_agent() -> None:
    """Run a first agent unless its work is done, and then a second one."""
    if "refund" not in call("read")["done"]:
        await Runner.run(agent_with("refund"), option("message") or MESSAGE, context=Context())
    await Runner.run(agent_with("send_receipt"), MESSAGE, context=Context())


async def create_sender(text: str, key: str | None = None) -> None:
    """Create a child task that sends an email."""
    await sdk.create_task(
        "Send the email",
        parent=TASK.get(),
        description=text,
        payload={"handler": "send", "prompt": option("prompt")},
        required_capabilities=[option("capability")],
        key=key,
    )


async def send() -> None:
    """Send a child task's email."""
    act("ada@example.org")


async def delegate() -> None:
    """Have a child task send a writer's text."""
    writer = build({}, "Write a reply.")
    text = (await Runner.run(writer, f"{MESSAGE} {now() if option('dated') else ''}")).final_output
    await create_sender(f"{text} {now() if option('dated_child') else ''}", option("key"))
    await sdk.wait_for_children()
    # The child may have finished before the wait began.
    if TASK.get().attempt == 1:
        raise TaskStopped


async def remind_twice() -> None:
    """Create the same child in two steps, with a wait between them."""
    for name in ("first", "second"):
        await sdk.step(name, effect="idempotent")(partial(create_sender, "A reminder"))
        await sdk.wait_for_children()


async def send_after_event() -> None:
    """Write a text, wait, and send it in a `once` step."""
    await Runner.run(build({}, "Write a reply."), MESSAGE)
    await sdk.wait_for_event("go", TASK.get().id)
    await sdk.step("send", effect="once")(send)


HANDLERS: dict[str, Any] = {
    it.__name__: it
    for it in (
        *(pay_each, pay_side_by_side, pay_in_one_run, converse, in_step, change_context),
        *(write_after_check, skip_first_agent, send, delegate, remind_twice, send_after_event),
        *(chat, book_by_code),
    )
}


async def handle(task: Task) -> object:
    """Run the handler that the payload names."""
    TASK.set(task)
    return await HANDLERS[option("handler")]()


async def main() -> None:
    """Connect to the tool server once, before the first task."""
    async with mail:
        await sdk.start_consuming(handle, prefetch=8)


asyncio.run(main())
