"""A conversation as input items of the Responses API."""

from __future__ import annotations

import base64
import json
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from devart._core.text import storable
from devart._turns.files import TaskFile

_Json = Mapping[str, Any]

# A file that a provider refuses would fail every later turn too.
_MEDIA = re.compile(r"image/(png|jpeg|gif|webp)|application/pdf")
_TEXT = re.compile(r"text/.*|application/(.*\+)?(json|xml)")
_MAX_BYTES = {"media": 16 * 1024 * 1024, "text": 256 * 1024}
_OUTCOMES = {
    "failed": "The call failed.",
    "not_run": "The call did not run.",
    "unknown": "The turn ended before the call had a result. It may have taken effect.",
}


class ModelInput:
    """Builds the items of one prompt."""

    def __init__(self, download: Callable[[TaskFile], bytes]) -> None:
        self._download = download
        self._room = dict(_MAX_BYTES)

    def of(
        self, history: _Json, message: str, files: Sequence[TaskFile], reasoning: bool | None
    ) -> list[Any]:
        """Return the items of a shortened history, and then the new message."""
        items: list[_Json] = []
        if history["note"]:
            items.append({"role": "user", "content": history["note"]})
        if reasoning is None:
            # Only the recorded responses count: OpenAI refuses reasoning as plain text.
            reasoning = any(it["has_plain_reasoning"] for it in history["turns"])
        for turn in history["turns"]:
            items.append(self._earlier_message(turn))
            if any(it["type"] != "reasoning" for it in turn["parts"]):
                items += _steps(turn, has_reasoning=reasoning)
            elif turn["note"]:
                # As the assistant's, it might need reasoning, and no response may show that yet.
                items.append({"role": "user", "content": turn["note"]})
        self._room = dict(_MAX_BYTES)
        return [*items, self._user_message(message, files)]

    def _earlier_message(self, turn: _Json) -> _Json:
        self._room = dict(_MAX_BYTES)
        text = turn["message"]
        parts = [
            (self._attachment if it["is_shown"] else _mention)(TaskFile.from_json(it))
            for it in turn["files"]
        ]
        return {"role": "user", "content": [*parts, _input_text(text)] if parts else text}

    def _user_message(self, text: str, files: Sequence[TaskFile]) -> _Json:
        parts = map(self._attachment, files)
        return {"role": "user", "content": [*parts, _input_text(text)] if files else text}

    def _attachment(self, file: TaskFile) -> _Json:
        media_type = file.content_type.partition(";")[0].strip().lower()
        is_text = _TEXT.fullmatch(media_type)
        kind = "text" if is_text else "media"
        if not (is_text or _MEDIA.fullmatch(media_type)) or not 0 < file.size <= self._room[kind]:
            return _mention(file)
        self._room[kind] -= file.size
        content = self._download(file)
        if is_text:
            return _input_text(f"[File {file.name}]\n{content.decode('utf-8-sig', 'replace')}")
        url = f"data:{media_type};base64,{base64.b64encode(content).decode()}"
        if media_type == "application/pdf":
            return {"type": "input_file", "filename": file.name, "file_data": url}
        return {"type": "input_image", "image_url": url, "detail": "auto"}


def _mention(file: TaskFile) -> _Json:
    about = f"{file.name} ({file.content_type}, {file.size} bytes)"
    return _input_text(f"[The file {about} is attached, but not shown.]")


def _input_text(text: str) -> _Json:
    return {"type": "input_text", "text": storable(text)}


def _steps(turn: _Json, *, has_reasoning: bool) -> Iterator[_Json]:
    """Yield a short turn's answer, with one step for each call."""
    parts = [*turn["parts"], {"type": "text", "text": turn["note"] or ""}]
    step: list[_Json] = []
    thoughts = ""
    for number, part in enumerate(parts):
        if part["type"] == "reasoning":
            thoughts += part["text"]
        elif part["type"] == "call":
            step += _call_items(turn, number, part)
        elif part["text"].strip():
            step.append({"role": "assistant", "content": part["text"]})
        if step and (part["type"] == "call" or part is parts[-1]):
            if has_reasoning:
                content = [{"type": "reasoning_text", "text": thoughts or "[Not recorded.]"}]
                item_id = f"rs_{turn['task_id'][-12:]}_{number}"
                yield {"type": "reasoning", "id": item_id, "summary": [], "content": content}
            yield from step
            step, thoughts = [], ""


def _call_items(turn: _Json, number: int, call: _Json) -> Iterator[_Json]:
    call_id = f"call_{turn['task_id'][-12:]}_{number}"
    name = re.sub(r"[^\w-]", "_", call["tool"], flags=re.ASCII)[:64]
    arguments = call["arguments"]
    yield {"type": "function_call", "call_id": call_id, "name": name, "arguments": arguments}
    yield {"type": "function_call_output", "call_id": call_id, "output": _output(call)}


def _output(call: _Json) -> str:
    if call["outcome"] != "succeeded":
        return storable(f"{_OUTCOMES[call['outcome']]} {call.get('error') or ''}".strip())
    result: str = call.get("result") or "null"
    return storable(json.loads(result)) if result.startswith('"') else result
