"""A model that knows only what the request says, and never words a text the same way twice.

It calls the tools that the system prompt lists after "Use", each for every invoice or address that
the request mentions, and tries again after a failure.
"""

from __future__ import annotations

import json
import re
import secrets
import string
import uuid
from typing import Any

from world import Call

INVOICE = r"INV-\d+"
ADDRESS = r"\w+@example\.org"
_ITEMS = {"invoice": INVOICE, "label": INVOICE, "to": ADDRESS}


def respond(request: Any) -> dict[str, Any]:
    """Return the assistant's message."""
    system = request["messages"][0]["content"]
    if "fraud" in system:
        return {"role": "assistant", "content": "OK"}
    made = _made_calls(request["messages"])
    calls = [it for it in _wanted_calls(request) if _identity(it) not in made]
    if not calls:
        return {"role": "assistant", "content": _wording()}
    tool_calls = [
        {
            "id": f"call_{uuid.uuid4().hex}",
            "type": "function",
            "function": {"name": name, "arguments": json.dumps(arguments)},
        }
        for name, arguments in (calls if "at once" in system else calls[:1])
    ]
    return {"role": "assistant", "content": None, "tool_calls": tool_calls}


def _wording() -> str:
    return "It is taken care of, " + "".join(secrets.choice(string.ascii_lowercase) for _ in "word")


def _identity(call: Call) -> tuple[str, list[str]]:
    return call[0], [call[1][name] for name in _ITEMS if name in call[1]]


def _made_calls(messages: list[Any]) -> list[tuple[str, list[str]]]:
    failed = {it.get("tool_call_id") for it in messages if str(it["content"]).startswith("Failed")}
    return [
        _identity((call["function"]["name"], json.loads(call["function"]["arguments"])))
        for message in messages
        for call in message.get("tool_calls") or ()
        if call["id"] not in failed
    ]


def _wanted_calls(request: Any) -> list[Call]:
    text = "\n".join(str(it["content"]) for it in request["messages"])
    offered = {it["function"]["name"]: it["function"] for it in request.get("tools", ())}
    known = {
        "case": re.findall(r"case-\w+", text)[0],
        "dollars": int([0, *re.findall(r"(\d+) dollars", text)][-1]),
        "input": f"{request['messages'][1]['content']} {_wording()}",
    }
    calls: list[Call] = []
    for tool in re.findall(r"Use (\w+)", request["messages"][0]["content"]):
        names = offered[tool]["parameters"].get("properties", {})
        arguments = {name: known.get(name, _wording()) for name in names}
        if item := next((name for name in names if name in _ITEMS), None):
            values = dict.fromkeys(re.findall(_ITEMS[item], text))
            calls += [(tool, {**arguments, item: value}) for value in values]
        else:
            calls.append((tool, arguments))
    return calls
