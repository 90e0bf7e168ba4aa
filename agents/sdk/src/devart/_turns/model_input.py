"""A conversation as input items of the Responses API."""

from __future__ import annotations

import base64
import json
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from devart._core import exact_json
from devart._core.json_form import json_form
from devart._core.text import storable
from devart._turns.files import TaskFile

_Json = Mapping[str, Any]

# A file that a provider refuses would fail every later turn too.
_MEDIA = re.compile(r"image/(png|jpeg|gif|webp)|application/pdf")
_TEXT = re.compile(r"text/.*|application/(.*\+)?(json|xml)")
_MAX_BYTES = {"media": 16 * 1024 * 1024, "text": 256 * 1024}
_MAX_FAILED_CHARACTERS = 10_000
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
        return [*items, self._user_message(message, files, only_names=False)]

    def _earlier_message(self, turn: _Json) -> _Json:
        self._room = dict(_MAX_BYTES)
        text = turn["message"]
        parts = [
            (self._attachment if it["is_shown"] else _mention)(TaskFile.from_json(it))
            for it in turn["files"]
        ]
        return {"role": "user", "content": [*parts, _input_text(text)] if parts else text}

    def of_transcripts(
        self, turns: Sequence[_Json], message: str, files: Sequence[TaskFile]
    ) -> list[Any]:
        """Return the items of whole `turns`, which are newest first, and then the new message.

        This is the prompt of the SDK of 0.7. Any change would keep the calls of a turn that began
        with it from being replayed.
        """
        # Newest first, so that the oldest files are left out.
        items = [self._user_message(message, files, only_names=False)]
        for turn in turns:
            inputs = [TaskFile.from_json(it) for it in turn["files"]]
            # The provider may have refused a failed turn's input, and would refuse it again.
            text, has_failed = turn["message"], turn["output"]["status"] == "FAILED"
            if has_failed and len(text) > _MAX_FAILED_CHARACTERS:
                text = f"{text[:_MAX_FAILED_CHARACTERS]} [shortened]"
            items[:0] = [self._user_message(text, inputs, only_names=has_failed), *_answer(turn)]
        return items

    def _user_message(self, text: str, files: Sequence[TaskFile], *, only_names: bool) -> _Json:
        parts = map(_mention if only_names else self._attachment, files)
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


def _answer(turn: _Json) -> Iterator[_Json]:
    """Yield a turn's calls and text. Calls that it did not stream come first."""
    shown = _shown(turn["chunks"])
    records = {it["call_id"]: it for it in turn["tool_calls"] if it["call_id"]}
    streamed = {it["call_id"] for it in shown if isinstance(it, dict)}
    parts = [it for it in turn["tool_calls"] if it["call_id"] not in streamed] + shown
    result = turn["output"]["result"]
    if result is not None and not any(isinstance(it, str) for it in shown):
        parts.append(_as_text(result))
    for number, part in enumerate([*parts, turn.get("note") or ""]):
        if isinstance(part, str):
            if part.strip():
                yield {"role": "assistant", "content": storable(part)}
            continue
        call = part if part["outcome"] == "succeeded" else records.get(part["call_id"], part)
        yield from _call_items(turn, number, call)


def _shown(chunks: Sequence[Any]) -> list[Any]:
    """Return the texts of a stream, and its AI SDK tool calls in the form of recorded ones."""
    parts: list[Any] = []
    calls: dict[str, dict[str, Any]] = {}
    step_start = 0
    for chunk in chunks:
        match chunk:
            case str(text) | {"type": "text-delta", "delta": str(text)}:
                if len(parts) > step_start and isinstance(parts[-1], str):
                    parts[-1] += text
                else:
                    parts.append(text)
            case {"type": "start-step"}:
                step_start = len(parts)
            case {"type": "reset-step"}:
                del parts[step_start:]
            case {"providerExecuted": True} | {"preliminary": True}:
                pass
            case {"type": "tool-input-available", "toolCallId": str(key), "toolName": str(tool)}:
                arguments = _as_json(chunk.get("input") or {})
                calls[key] = {"call_id": key, "tool": tool, "arguments": arguments}
                calls[key]["outcome"] = "unknown"
                parts.append(calls[key])
            case {"type": "tool-output-available", "toolCallId": str(key)} if key in calls:
                calls[key] |= {"outcome": "succeeded", "result": _as_json(chunk.get("output"))}
            case {"type": "tool-output-error", "toolCallId": str(key)} if key in calls:
                calls[key] |= {"outcome": "failed", "error": chunk.get("errorText")}
    return parts


def _output(call: _Json) -> str:
    if call["outcome"] != "succeeded":
        return storable(f"{_OUTCOMES[call['outcome']]} {call.get('error') or ''}".strip())
    result: str = call.get("result") or "null"
    return storable(json.loads(result)) if result.startswith('"') else result


def _as_text(value: object) -> str:
    return value if isinstance(value, str) else _as_json(value)


def _as_json(value: object) -> str:
    return exact_json.encode(json_form(value, escape=True)).decode()
