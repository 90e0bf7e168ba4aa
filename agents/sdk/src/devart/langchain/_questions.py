"""Asking the task's customer about an interrupt."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Mapping
from typing import Any

from langgraph.types import Interrupt

from devart._core.errors import TaskFailed
from devart.client import Client


def ask(client: Client, interrupt: Interrupt, key: str) -> Any:
    """Return the value with which to resume an interrupt."""

    def text_of(value: object) -> str:
        if isinstance(value, str):
            return value
        form = client.json_form(value, "interrupt", any_keys=True)
        return json.dumps(form, default=str, ensure_ascii=False)

    def answer(text: str, schema: Any, number: int = 0) -> Any:
        # An answer holds only for the text that the customer saw.
        digest = hashlib.sha256(ascii(text).encode()).hexdigest()
        return client.ask(text, key=f"{key} {number} {digest}", schema=schema)

    value = interrupt.value
    if isinstance(value, Mapping) and value.keys() >= {"action_requests", "review_configs"}:
        texts = [f"Allow {it['name']} {text_of(it['args'])}?" for it in value["action_requests"]]
        allowed = [answer(text, {"type": "boolean"}, n) for n, text in enumerate(texts)]
        return {"decisions": [{"type": "approve" if it is True else "reject"} for it in allowed]}
    if (found := answer(text_of(value), interrupt.response_schema or {})) is None:
        raise TaskFailed(
            f"the question {text_of(value)[:200]!r} expired or was declined. To continue without "
            "an answer, pass answer= to devart.langchain.invoke",
            retryable=False,
        )
    return found
