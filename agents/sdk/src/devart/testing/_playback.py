"""Responding to one run of a handler from a task's record."""

from __future__ import annotations

import json
import re
import threading
import uuid
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import dataclass
from typing import Any
from urllib.parse import unquote, urlsplit

from devart._core import exact_json
from devart._tools.variables import GLOBAL
from devart._transport.transport import BINARY
from devart.testing._comparison import Comparison
from devart.testing._loopback import KEY, listener
from devart.testing._rehearsal import Rehearsal
from devart.testing._rehearsed_turn import ROUTES, RehearsedTurn

_Json = Mapping[str, Any]
_MODEL_PATH = re.compile(r"(?:/v1)*/(chat(?=/)|responses|messages|embeddings)(?:/completions)?")
_GEMINI_PATH = re.compile(
    r"(?:/v1|/v1beta)*/models/(.+):(?:(generate|streamGenerate)|embed|batchEmbed)Contents?"
)
# The gateway ignores the same fields when it replays a call.
_NOT_COMPARED = {
    "stream",
    "stream_options",
    "metadata",
    "user",
    "prompt_cache_key",
    "prompt_cache_retention",
    "cache_control",
    "safety_identifier",
}
# A record has nothing about these, so they succeed as in a `Rehearsal`.
_SIMULATED = re.compile(
    r"/api/(events|tasks|tasks/dispatch|charges/.+|approvals/[^/]+/(use|finish)"
    r"|tasks/[^/]+/(logs|steps/[^/]+/(complete|fail)))"
)


class RecordMismatch(AssertionError):
    """A handler did not make the calls that its task's record has."""


@dataclass(eq=False)
class _Entry:
    kind: str
    label: str
    request: _Json
    row: _Json


class Playback:
    """Uses each entry of a record once, and refuses every request after the first mismatch.

    Attributes:
        unused: the entries that the handler has not requested.
        failure: the first error, which a framework may have hidden.
    """

    def __init__(
        self,
        record: _Json,
        comparison: Comparison,
        tools: Collection[str],
        steps: Collection[str],
        input_files: Mapping[str, bytes | str],
    ) -> None:
        self._task = record["task"]
        self._turn = RehearsedTurn((record["history"] or [])[::-1], input_files)
        self._histories = record.get("model_histories") or {}
        self.unused = list(_entries(record))
        self.failure: Exception | None = None
        self._comparison = comparison
        self._tools = tools
        self._steps = steps
        self._step_results: dict[str, Any] = {}
        self._naming = "unique" if record.get("unique_names") else "numbered"
        self._decision = "approve"
        self._requested: Counter[str] = Counter()
        self._rehearsal = Rehearsal(people=lambda _: self._decision)
        self._lock = threading.Lock()

    def respond(self, path: str, content: bytes) -> tuple[str, bytes]:
        """Return the content type and body of the response to a request."""
        with self._lock:
            if self.failure is not None:
                raise RecordMismatch(str(self.failure))
            try:
                if path.endswith("/model-history"):
                    return _encoded(self._history(exact_json.decode(content)))
                if ROUTES.fullmatch(path):
                    return _encoded(self._turn.respond(path, {"archive": content}))
                path, body = urlsplit(path).path, exact_json.decode(content or b"{}")
                if match := _MODEL_PATH.fullmatch(path):
                    return self._model(body, match[1])
                if match := _GEMINI_PATH.fullmatch(path):
                    named = {"model": unquote(match[1]), "stream": match[2] == "streamGenerate"}
                    route = "generate_content" if match[2] else "embeddings"
                    return self._model({**body, **named}, route)
                return _encoded(self._api(path, body))
            except Exception as error:
                self.failure = error
                raise

    def _history(self, body: _Json) -> Any:
        if not self._histories:
            return self._turn.respond(f"/api/tasks/{self._task['id']}/model-history", body)
        limits = (body[it] for it in ("max_turns", "max_bytes", "max_media_bytes"))
        options = "/".join("" if it is None else str(it) for it in limits)
        if options not in self._histories:
            raise RecordMismatch("the handler's limits for model_input differ from the record's")
        return self._histories[options]

    def _api(self, path: str, body: _Json) -> Any:
        for pattern, respond in _ROUTES.items():
            if match := re.fullmatch(pattern, path):
                return respond(self, body, *map(unquote, match.groups()))
        if _SIMULATED.fullmatch(path):
            return self._rehearsal._answer(path, body)
        if path == f"/api/tasks/{self._task['id']}":
            # The SDK reads a task's customer from its row.
            return {"status": "IN_PROGRESS", "priority": "MEDIUM", "attempt": 1, **self._task}
        if "/workspaces/" in path:
            raise RecordMismatch(
                "the handler uses a workspace, whose files are not in a record. Test it with "
                "Rehearsal, or debug the task with `devart task fork`"
            )
        if path.startswith("/mcp/"):
            raise RecordMismatch(f"tool servers cannot be replayed, and the handler used {path}")
        raise RecordMismatch(
            f"a record has no response to {path}. Make that request in a step or a wrapped tool"
        )

    def _take(self, kind: str, request: _Json, occurrence: int | None = None) -> _Entry:
        """Use the entry that matches, in any order, or report how the closest one differs."""
        entries = [entry for entry in self.unused if entry.kind == kind]
        if not entries:
            raise RecordMismatch(f"the handler requested {kind}, and the record has none left")
        entries.sort(key=lambda it: (it.request != request, it.row.get("occurrence") != occurrence))
        misses = []
        for entry in entries:
            if not (found := list(self._comparison.differences(entry.request, request))):
                self.unused.remove(entry)
                return entry
            misses.append((entry, found))
        entry, found = min(misses, key=lambda miss: len(miss[1]))
        raise RecordMismatch(f"{entry.label} differs from the record at {found[0]}")

    def _model(self, body: _Json, route: str) -> tuple[str, bytes]:
        entry = self._take(f"a model call ({route})", _compared(body))
        self._requested.update(_called_tools(entry.row["response"]))
        if not body.get("stream"):
            return "application/json", json.dumps(entry.row["response"], default=float).encode()
        if (stream := entry.row["stream"]) is None:
            raise RecordMismatch(f"{entry.label} is streamed, but the recorded call was not")
        if route == "chat" and not (body.get("stream_options") or {}).get("include_usage"):
            # The gateway asked for this chunk. Clients that did not ask expect a choice in each.
            stream = re.sub(r'(?m)^data:(?=.*"usage": ?\{).*"choices": ?\[\].*\s*', "", stream)
        return "text/event-stream", stream.encode()

    def _tool(self, body: _Json) -> Any:
        name = body["tool"]
        call = self._take(f"tool {name}", _arguments(body), body["occurrence"]).row
        is_by_code = self._requested[name] <= 0
        self._requested -= Counter([name])
        if call["outcome"] == "rejected":
            return {"verdict": "rejected", "error": call["error"], "by_code": is_by_code}
        if name in self._tools:
            return {
                "verdict": "run",
                "call_id": str(uuid.uuid4()),
                "occurrence": call["occurrence"],
            }
        if not body.get("replay", True):
            raise RecordMismatch(f"tool {name} has replay=False: add it to tools= to run it")
        if call["outcome"] == "unknown":
            raise RecordMismatch(f"tool {name} has no recorded outcome: add it to tools= to run it")
        outcome = {it: call[it] for it in ("result", "error")}
        return {"verdict": "replay", **outcome, "extra": _without_globals(call["extra"])}

    def _step(self, _: _Json, key: str) -> Any:
        kind = f"step {key}"
        if any(re.fullmatch(rf"{re.escape(it)}(#\d+)?( in .*)?", key) for it in self._steps):
            # A step that failed is not in the record.
            self.unused = [entry for entry in self.unused if entry.kind != kind]
            return {"status": "RUNNING", "tries": 1}
        if key not in self._step_results:  # The SDK requests a `once` step's result twice.
            self._step_results[key] = self._take(kind, {}).row["result"]
        return {"status": "DONE", "tries": 1, "result": self._step_results[key]}

    def _wait(self, body: _Json) -> Any:
        outcome = self._take(f"wait {body['step']}", {}).row["result"]
        if body.get("children") and ("children" not in outcome or outcome.get("is_truncated")):
            raise RecordMismatch("the record does not have the results of all child tasks")
        return {"waiting": False, "outcome": outcome}

    def _approval(self, body: _Json) -> Any:
        row = self._take(f"approval {body['key']}", {"action": body["action"]}).row
        self._decision = row["decision"]
        self._rehearsal._ask(body)  # The first response is PENDING.
        return {**self._rehearsal._ask(body), "note": row["note"]}


def _without_globals(extra: str | None) -> str | None:
    """Keep a recorded call from changing the test's modules, where later tests would see that."""
    if extra is None or "contexts" not in (members := json.loads(extra)):
        return extra
    kept = {key: it for key, it in members["contexts"].items() if not key.startswith(GLOBAL)}
    return json.dumps({**members, "contexts": kept})


_ROUTES: Mapping[str, Callable[..., Any]] = {
    r"/api/tasks/[^/]+/gateway": lambda _playback, _body: {
        "base_url": listener().url,
        "api_key": KEY,
    },
    r"/api/tasks/[^/]+/tool-calls": Playback._tool,
    r"/api/tasks/[^/]+/tool-calls/[^/]+/(?:finish|yield)": lambda _playback, _body: None,
    r"/api/tasks/[^/]+/step-names": lambda playback, _: {"naming": playback._naming},
    r"/api/tasks/[^/]+/steps/([^/]+)/begin": Playback._step,
    r"/api/tasks/[^/]+/(?:wait|questions)": Playback._wait,
    r"/api/streams": lambda _, body: {"results": [{"code": "ok"} for _ in body["writes"]]},
    r"/api/approvals": Playback._approval,
}


def _encoded(response: object) -> tuple[str, bytes]:
    if isinstance(response, bytes):
        return BINARY, response
    return "application/json", exact_json.encode(response)


def _entries(record: _Json) -> Iterator[_Entry]:
    for call in record["model_calls"]:
        kind, label = f"a model call ({call['route']})", f"model call {call['number']}"
        yield _Entry(kind, label, _compared(call["request"]), call)
    for call in record["tool_calls"]:
        label = f"tool {call['tool']}"
        yield _Entry(label, label, _arguments(call), call)
    for step in record["steps"]:
        label = f"{'wait' if step['effect'] == 'wait' else 'step'} {step['key']}"
        yield _Entry(label, label, {}, step)
    for key, approval in {it["key"]: it for it in record["approvals"]}.items():
        label = f"approval {key}"
        yield _Entry(label, label, {"action": approval["action"]}, approval)


def _called_tools(response: object) -> Iterator[str]:
    """Yield the tool's name for each call in a model's response, in any provider's format."""
    if isinstance(response, list):
        for item in response:
            yield from _called_tools(item)
    elif isinstance(response, dict):
        call = response.get("functionCall", response)
        if "name" in call and (call is not response or call.keys() & {"arguments", "input"}):
            yield call["name"]
        else:
            yield from _called_tools([it for name, it in response.items() if name != "tools"])


def _compared(request: _Json) -> _Json:
    return {
        name: _without_call_ids(value) if name == "contents" else value
        for name, value in request.items()
        if name not in _NOT_COMPARED
    }


def _without_call_ids(value: object, member: str = "") -> object:
    """Remove the ids that Gemini's clients invent for function calls and their results."""
    if isinstance(value, list):
        return [_without_call_ids(item) for item in value]
    if not isinstance(value, dict):
        return value
    if member.startswith("function"):
        return {name: item for name, item in value.items() if name != "id"}
    return {name: _without_call_ids(item, name) for name, item in value.items()}


def _arguments(call: _Json) -> _Json:
    return {"arguments": exact_json.decode(call["arguments"].encode())}
