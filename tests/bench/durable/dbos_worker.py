"""DBOS's Python worker. It starts workflows directly, which is faster than through a queue."""

# DBOS is only in the environment of the peers.
# mypy: disable-error-code="import-not-found, untyped-decorator"

import asyncio
import contextlib
import os
import uuid
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from dbos import DBOS, SetWorkflowID
from load import Model, Order, serve

replays_left: dict[str, int] = {}


@DBOS.step()
def text(size: int) -> str:
    """Return a result of this size."""
    return "x" * size


@DBOS.step()
async def async_text() -> str:
    """Return an empty result."""
    return ""


@DBOS.step()
def ask(model: Model) -> str:
    """Call the provider, without a gateway."""
    return model.ask("none")


@DBOS.workflow()
def handle(order: Order) -> None:
    """Do the work of an order."""
    with contextlib.closing(Model(os.environ["PROVIDER_URL"])) as model:
        for _ in range(order.count):
            if order.work == "turn":
                ask(model)
            text(order.size)
    if replays_left[DBOS.workflow_id] > 0:
        replays_left[DBOS.workflow_id] -= 1
        # From a thread, since a call in the workflow would be a step and be replayed too.
        with ThreadPoolExecutor(1) as thread:
            thread.submit(DBOS.cancel_workflow, DBOS.workflow_id).result()
        text(0)


@DBOS.workflow()
async def handle_async(count: int) -> None:
    """Run steps on an event loop."""
    for _ in range(count):
        await async_text()


def run_task(order: Order, _: int) -> None:
    """Run one workflow to its end."""
    if order.work == "async_step":
        asyncio.run(handle_async(order.count))
        return
    replays_left[name := str(uuid.uuid4())] = order.replays
    with SetWorkflowID(name):
        workflow = DBOS.start_workflow(handle, order)
    for _ in range(order.replays):
        with contextlib.suppress(Exception):  # It was cancelled.
            workflow.get_result()
        workflow = DBOS.resume_workflow(name)
    workflow.get_result()


def run(order: Order) -> None:
    """Run an order's workflows."""
    with ThreadPoolExecutor(order.at_once) as threads:
        list(threads.map(partial(run_task, order), range(order.tasks)))


if __name__ == "__main__":
    url = os.environ["DATABASE_URL"]
    DBOS(
        config={
            "name": "bench",
            "system_database_url": url,
            "sys_db_pool_size": 32,
            "log_level": "ERROR",
        }
    )
    DBOS.launch()
    try:
        serve(run)
    finally:
        DBOS.destroy()
