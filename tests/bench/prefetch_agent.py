"""devart's side of the SDK line of `peers`: prints when each task started, in microseconds."""

import os
import sys
import time

from devart import AgentSDK, Task

started_us: list[int] = []


def handle(_task: Task) -> None:
    """Record the time."""
    started_us.append(time.monotonic_ns() // 1000)


if __name__ == "__main__":
    with AgentSDK(os.environ["DEVART_API_URL"], os.environ["DEVART_API_KEY"]) as sdk:
        sdk.start_consuming(handle, prefetch=32, max_tasks=int(sys.argv[1]))
    print(*started_us)
