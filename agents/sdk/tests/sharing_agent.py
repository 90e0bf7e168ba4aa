"""Runs four tasks at a time, and prints each step's result as soon as its handler has it."""

import sys
import threading
import uuid

from devart import AgentSDK, Task

sdk = AgentSDK.from_env()
printing = threading.Lock()


def handle(task: Task) -> None:
    for number in range(25):
        result = sdk.step(str(number), effect="pure")(lambda: uuid.uuid4().hex)
        with printing:
            sys.stdout.write(f"{task.id} {number} {result}\n")
            sys.stdout.flush()


sdk.start_consuming(handle, prefetch=4)
