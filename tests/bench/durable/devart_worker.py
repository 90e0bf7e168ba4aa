"""devart's Python worker."""

import asyncio
import contextlib
from typing import Any

from load import Model, Order, serve

from devart import AgentSDK, AsyncAgentSDK, Devart, Task

application = Devart.from_env()
sdk = AgentSDK.from_env()
async_sdk = AsyncAgentSDK.from_env()


@sdk.tool(effect="pure")
def look_up(number: int) -> int:
    """Do nothing."""
    return number


@sdk.tool(effect="once")
def send(number: int) -> int:
    """Do nothing, once."""
    return number


def handle(task: Task) -> None:
    """Do the work of an order."""
    order = Order(**task.payload)
    if order.work == "turn":
        access = sdk.gateway(task)
        with contextlib.closing(Model(access["base_url"])) as model:
            for number in range(order.count):
                model.ask(access["api_key"])
                look_up(number)
    elif order.work == "step":
        for number in range(order.count):
            sdk.step(f"step {number}", effect="pure")(lambda: "x" * order.size)
    else:
        for number in range(order.count):
            (send if order.work == "once_tool" else look_up)(number)
    if task.attempt <= order.replays:
        sdk.give_back(task)


async def handle_async(task: Task) -> None:
    """Run the steps of an order on an event loop."""

    async def work() -> str:
        return ""

    for number in range(task.payload["count"]):
        await async_sdk.step(f"step {number}", effect="pure")(work)


def run(order: Order) -> None:
    """Create an order's tasks, and run them."""
    for _ in range(order.tasks):
        application.tasks.create("bench", payload=order._asdict())
    attempts = order.tasks * (1 + order.replays)
    options: dict[str, Any] = {"prefetch": order.at_once, "max_tasks": attempts}
    if order.work == "async_step":
        asyncio.run(async_sdk.start_consuming(handle_async, **options))
    else:
        sdk.start_consuming(handle, **options)


if __name__ == "__main__":
    serve(run)
