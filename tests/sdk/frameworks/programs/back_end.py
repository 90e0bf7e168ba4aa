"""The functions that every framework gets as tools, its context and its prompts."""

import json
import os
import threading
import time
import urllib.request
from dataclasses import dataclass, field
from typing import Any

PNG = b"\x89PNG\r\n\x1a\n" + bytes(range(256)) * 3600


@dataclass
class Customer:
    """A value that a tool puts into the context."""

    name: str


@dataclass
class Context:
    """A run's state, beside a client and a lock."""

    customer: Customer | None = None
    client: Any = field(default_factory=urllib.request.OpenerDirector)
    lock: Any = field(default_factory=threading.Lock)

    def identify(self, case: str) -> str:
        """Set the customer."""
        with self.lock:
            self.customer = Customer("Ada")
        return send_email(case, "identify", "")


def instructions(task: Any) -> str:
    """Return the system prompt that a task asks for."""
    parts = {"release": os.environ["RELEASE"], "time": time.time()}
    return f"Help the customer. {parts.get(task.payload.get('system'), '')}"


def prompt(task: Any) -> str:
    """Return the user's message."""
    return f"{task.payload['prompt']} {time.time() if task.payload.get('dated') else ''}"


def memory_file(task: Any) -> str:
    """Return the path of a database that outlives the agent."""
    return f"{os.environ['MEMORY']}/{task.id}.db"


def fail_once(task: Any) -> None:
    """Fail a first attempt, for frameworks that let no tool's exception reach the handler."""
    if task.payload.get("fails") and task.attempt == 1:
        raise ConnectionError("the back end is down")


def look_up(case: str, label: str, text: str) -> dict[str, Any]:
    """Look up an order.

    Args:
        case: the case.
        label: the order.
        text: the reason.
    """
    body = json.dumps({"case": case, "label": label, "text": text}).encode()
    with urllib.request.urlopen(os.environ["WORLD_URL"] + "/tool", body) as response:
        result: dict[str, Any] = json.load(response)
    if label == "broken":
        raise LookupError(f"no such order (request {result['request_id']})")
    if result.get("is_down"):
        raise ConnectionError("the back end is down")
    return result


def send_email(case: str, label: str, text: str) -> str:
    """Send an email.

    Args:
        case: the case.
        label: the subject.
        text: the body.
    """
    return str(look_up(case, label, text))
