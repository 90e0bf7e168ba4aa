"""Reading and validating the file that `devart task export` writes."""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from devart._core import exact_json

# Each field's allowed types and values. A field that allows None may be missing.
_Fields = Mapping[str, tuple[object, ...]]
_TASK: _Fields = {
    "id": (str,),
    "title": (str,),
    "description": (str, None),
    "payload": (object,),
    "result": (object, None),
}
_LISTS: Mapping[str, _Fields] = {
    "model_calls": {
        "number": (int,),
        "route": ("chat", "responses", "messages", "embeddings", "generate_content"),
        "request": (dict,),
        "response": (dict,),
        "stream": (str, None),
    },
    "tool_calls": {
        "server": (str, None),
        "tool": (str,),
        "arguments": (str,),
        "occurrence": (int,),
        "outcome": ("succeeded", "failed", "rejected", "unknown"),
        "result": (str, None),
        "error": (str, None),
        "extra": (str, None),
    },
    "steps": {"key": (str,), "effect": (str,), "result": (object,)},
    "approvals": {
        "key": (str,),
        "action": (str, dict),
        "decision": ("approve", "reject", "revise", "expire"),
        "note": (str, None),
    },
}
_NAMES: Mapping[object, str] = {
    str: "a string",
    int: "an integer",
    dict: "an object",
    list: "a list",
    None: "null",
}


def read_record(path: Path) -> dict[str, Any]:
    """Return a valid record. The JSON decoder detects UTF-8, UTF-16 and byte order marks."""
    try:
        return _validate(_decode(path.read_bytes()))
    except ValueError as error:
        raise ValueError(
            f"cannot read the record {path}: {error}. "
            "Export it again with `devart task export ID --output FILE`"
        ) from None


def _decode(content: bytes) -> Any:
    if not content.strip():
        raise ValueError("the file is empty")
    try:
        return exact_json.decode(content)
    except UnicodeDecodeError as error:
        raise ValueError(f"it is not UTF-8 or UTF-16 text at byte {error.start}") from None
    except json.JSONDecodeError as error:
        is_cut = error.msg.startswith("Unterminated") or not error.doc[error.pos :].strip()
        cause = "the JSON is truncated" if is_cut else "it is not valid JSON"
        raise ValueError(f"{cause} ({error})") from None


def _validate(record: Any) -> dict[str, Any]:
    if not isinstance(record, dict) or record.get("format") != "devart-task-record":
        raise ValueError("its format is not devart-task-record")
    if (version := record.get("version")) != 1:
        raise ValueError(f"it has version {version!r}, and this SDK reads only version 1")
    _check(record, {"task": (dict,), **dict.fromkeys(_LISTS, (list,))}, "")
    _check(record, {"history": (list, None), "files": (list, None)}, "")
    _check(record, {"model_histories": (dict, None)}, "")
    _check(record["task"], _TASK, "task.")
    for name, fields in _LISTS.items():
        for index, item in enumerate(record[name]):
            if not isinstance(item, dict):
                raise ValueError(f"{name}[{index}] must be an object")
            _check(item, fields, f"{name}[{index}].")
    for index, call in enumerate(record["tool_calls"]):
        _check_tool_call(call, f"tool_calls[{index}].")
    for index, step in enumerate(record["steps"]):
        if step["effect"] == "wait":
            _check(step, {"result": (dict,)}, f"steps[{index}].")
    return record


def _check_tool_call(call: dict[str, Any], where: str) -> None:
    if call["server"] is None and call["outcome"] in ("failed", "rejected"):
        _check(call, {"error": (str,)}, where)
    if call["outcome"] == "succeeded" and call["extra"] is None:
        _check(call, {"result": (str,)}, where)
    for name in ("arguments", "result", "extra"):
        try:
            if call[name] is not None:
                exact_json.decode(call[name].encode())
        except ValueError as error:
            raise ValueError(f"{where}{name} is not JSON text ({error})") from None


def _check(item: dict[str, Any], fields: _Fields, where: str) -> None:
    for name, allowed in fields.items():
        if name not in item and None not in allowed:
            raise ValueError(f"{where}{name} is missing")
        value = item.setdefault(name, None)
        if not any(
            isinstance(value, it) if isinstance(it, type) else value == it for it in allowed
        ):
            expected = " or ".join(_NAMES.get(it, str(it)) for it in allowed)
            raise ValueError(f"{where}{name} must be {expected}")
