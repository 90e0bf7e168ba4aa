"""A devart agent that reviews pull requests. Start it as the README says."""

from __future__ import annotations

import argparse
import logging
import os
import sys
from typing import Any

from model import Model
from parts import Parts
from purse import Purse
from reviewer import Reviewer

from devart import AgentSDK, DevartError, Task

_log = logging.getLogger("code_review")


def main() -> int:
    """Run the agent; return the exit status."""
    options = _parse_options()
    logging.basicConfig(
        level=logging.INFO, format="%(asctime)s %(levelname)s %(name)s: %(message)s"
    )
    # devart's own log says all of it.
    for library in ("httpx", "httpx2", "aiormq", "aio_pika"):
        logging.getLogger(library).setLevel(logging.CRITICAL)
    try:
        with AgentSDK.from_env() as sdk:
            purse = Purse(sdk, os.environ.get("DEVART_SERVICE_ID") or None)
            reviewer = Reviewer(sdk, purse, _model(sdk))
            parts = Parts(sdk, purse, reviewer)

            def handle(task: Task) -> dict[str, Any]:
                is_part = isinstance(task.payload, dict) and "part" in task.payload
                return parts.handle(task) if is_part else reviewer.handle(task)

            taken = sdk.start_consuming(
                handle, int(os.environ.get("DEVART_PREFETCH") or 1), options.max_tasks
            )
    except (DevartError, ValueError) as error:
        _log.error("the agent cannot work: %s", error)
        return 1
    _log.info("stopped after %d task(s)", taken)
    return 0


def _model(sdk: AgentSDK) -> Model | None:
    if name := os.environ.get("DEVART_MODEL"):
        return Model(sdk, name)
    _log.warning("DEVART_MODEL is not set: reviewing by rules only. See `devart model list`.")
    return None


def _parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description="Reviews pull requests.")
    parser.add_argument(
        "--max-tasks", type=int, metavar="N", help="stop after N tasks (default: go on)"
    )
    return parser.parse_args()


if __name__ == "__main__":
    sys.exit(main())
