"""DBOS's side of the SDK line of `peers`: prints when each workflow started, in microseconds."""

import os
import sys
import threading
import time

from dbos import DBOS  # type: ignore[import-not-found]  # only in the environment of the peers

CONCURRENCY = 32
TIMEOUT_SECONDS = 120

started_us: list[int] = []
started = threading.Semaphore(0)


def handle() -> None:
    """Record the time."""
    started_us.append(time.monotonic_ns() // 1000)
    started.release()


def work(workflows: int) -> None:
    """Run this many workflows of the queue."""
    DBOS(
        config={
            "name": "bench",
            "system_database_url": os.environ["DATABASE_URL"],
            "sys_db_pool_size": CONCURRENCY,
            "log_level": "WARNING",
        }
    )
    DBOS.workflow(name="bench")(handle)
    DBOS.launch()
    try:
        DBOS.register_queue("bench", worker_concurrency=CONCURRENCY, polling_interval_sec=0.01)
        for _ in range(workflows):
            if not started.acquire(timeout=TIMEOUT_SECONDS):
                raise TimeoutError(f"DBOS started no workflow for {TIMEOUT_SECONDS} s")
    finally:
        DBOS.destroy()


if __name__ == "__main__":
    work(int(sys.argv[1]))
    print(*started_us)
