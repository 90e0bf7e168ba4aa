"""The functions that every framework gets as tools."""

import json
import os
import urllib.request
from typing import Any


def look_up(case: str, label: str) -> dict[str, Any]:
    """Look up an order.

    Args:
        case: the case.
        label: the order.
    """
    body = json.dumps({"case": case, "label": label}).encode()
    with urllib.request.urlopen(os.environ["WORLD_URL"] + "/tool", body) as response:
        result: dict[str, Any] = json.load(response)
    if label == "broken":
        raise LookupError(f"no such order (request {result['request_id']})")
    return result


def send_email(case: str, label: str) -> str:
    """Send an email.

    Args:
        case: the case.
        label: the subject.
    """
    return str(look_up(case, label))
