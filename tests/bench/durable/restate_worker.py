"""Restate's server, a Python service and their client. Run it without a network: see compare.py."""

# These are only in the environment of the peers.
# mypy: disable-error-code="import-not-found, untyped-decorator"

import asyncio
import http.client
import json
import logging
import os
import subprocess
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from functools import partial

import restate
from hypercorn.asyncio import serve as serve_asgi
from hypercorn.config import Config
from load import Order, serve

INGRESS, ADMIN, SERVICE = 8080, 9070, 9080
START_SECONDS = 120

at_once = restate.InvocationRetryPolicy(
    initial_interval=timedelta(milliseconds=1), max_interval=timedelta(milliseconds=1)
)
service = restate.Service("bench", invocation_retry_policy=at_once)
attempts: dict[str, int] = {}


@service.handler()
async def handle(context: restate.Context, fields: dict[str, int]) -> None:
    """Do the work of an order."""

    async def text() -> str:
        return "x" * fields["size"]

    for number in range(fields["count"]):
        await context.run_typed(f"step {number}", text)
    name = context.request().id
    attempts[name] = attempts.get(name, 0) + 1
    if attempts[name] <= fields["replays"]:
        raise RuntimeError("to be replayed")


def post(port: int, path: str, body: object) -> bool:
    """Return whether a request succeeded."""
    connection = http.client.HTTPConnection("127.0.0.1", port)
    try:
        connection.request("POST", path, json.dumps(body), {"Content-Type": "application/json"})
        return connection.getresponse().status < http.HTTPStatus.MULTIPLE_CHOICES
    except ConnectionError:
        return False
    finally:
        connection.close()


def run(order: Order) -> None:
    """Run an order's invocations."""
    invoke = partial(post, INGRESS, "/bench/handle")
    with ThreadPoolExecutor(order.at_once) as threads:
        if not all(threads.map(invoke, [order._asdict()] * order.tasks)):
            raise RuntimeError("an invocation failed")


def start_service() -> None:
    """Serve the handler in a thread, and register it once the server is up."""
    config = Config.from_mapping(bind=f"127.0.0.1:{SERVICE}", loglevel="ERROR")
    served = serve_asgi(restate.app([service]), config, shutdown_trigger=asyncio.Future)
    threading.Thread(target=asyncio.run, args=[served], daemon=True).start()
    deadline = time.monotonic() + START_SECONDS
    while not post(ADMIN, "/deployments", {"uri": f"http://127.0.0.1:{SERVICE}"}):
        if time.monotonic() > deadline:
            raise TimeoutError("Restate did not start")
        time.sleep(0.5)


if __name__ == "__main__":
    logging.disable()
    settings = {
        "RESTATE_DISABLE_TELEMETRY": "true",
        "RESTATE_LOG_FILTER": "error",
        "RESTATE_DEFAULT_NUM_PARTITIONS": "1",
    }
    with (
        tempfile.TemporaryDirectory() as folder,
        subprocess.Popen(
            [os.environ["RESTATE_SERVER"]], cwd=folder, env=settings, stdout=subprocess.DEVNULL
        ) as server,
    ):
        try:
            start_service()
            serve(run)
        finally:
            server.kill()
