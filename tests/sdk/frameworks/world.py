"""A scripted model provider and the back end of the tools. Both count their calls.

Like a real provider, it never words a call the same way twice, and refuses a broken conversation.
"""

from __future__ import annotations

import json
import re
import threading
import uuid
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

Call = tuple[str, dict[str, Any]]


class OutageError(Exception):
    """Makes the provider respond with a 500."""


@dataclass
class Case:
    """One task's script, and what was done for it.

    Attributes:
        turns: the tool calls of each turn, by label. A last turn replies with text.
        varies: whether results contain a request id.
        hooks: by label, a function that runs during the first such call.
        requests: the model calls that were paid.
        runs: how often each tool call ran, by label.
        texts: the free text that each call last ran with.
    """

    turns: list[list[str]]
    varies: bool = True
    hooks: dict[str, Callable[[], object]] = field(default_factory=dict)
    id: str = field(default_factory=lambda: f"case-{uuid.uuid4().hex}")
    requests: list[Any] = field(default_factory=list)
    runs: Counter[str] = field(default_factory=Counter)
    texts: dict[str, str] = field(default_factory=dict)

    def call(self, label: str) -> Call:
        """Return the tool and the arguments that a label stands for."""
        if "@" in label:
            return "send_email", {"to": label}
        if label == "time":
            return "get_current_time", {"timezone": "UTC"}
        if label in ("identify", "photo", "promote", "search", "status"):
            return label, {"case": self.id}
        text = f"Wording number {len(self.requests)}."
        if label == "await_reply":
            return label, {"case": self.id, "text": text}
        if label.startswith("case-"):
            return "delegate", {"case": label, "text": text}
        tool = {"email": "send_email", "refund": "refund", "post": "post"}.get(label, "look_up")
        return tool, {"case": self.id, "label": label, "text": text}

    def run_tool(self, label: str, text: str) -> dict[str, Any]:
        """Count a tool call and return its result."""
        self.runs[label] += 1
        self.texts[label] = text
        self.hooks.pop(label, lambda: None)()
        if label == "long":
            return {"page": "A long page. " * 12_000}
        if label == "flaky":
            return {"is_down": self.runs[label] == 1}
        return {"weight": 1.5, "request_id": uuid.uuid4().hex if self.varies else "fixed"}

    def reply(self, request: Any) -> dict[str, Any]:
        """Count a model call and return the assistant's message."""
        self.requests.append(request)
        turn = sum(message["role"] == "assistant" for message in request["messages"])
        # smolagents keeps only the error of a turn whose tool raised.
        turn += json.dumps(request["messages"]).count("Now let's retry")
        offered = {tool["function"]["name"] for tool in request["tools"]}
        if turn < len(self.turns):
            calls = [self.call(label) for label in self.turns[turn]]
        elif "final_answer" in offered:
            calls = [("final_answer", {"answer": self.id})]
        else:
            return {"role": "assistant", "content": self.id}
        tool_calls = [
            {
                **({"index": index} if request.get("stream") else {}),
                "id": f"call_{uuid.uuid4().hex}",
                "type": "function",
                "function": {"name": name, "arguments": json.dumps(arguments)},
            }
            for index, (name, arguments) in enumerate(calls)
        ]
        return {"role": "assistant", "content": None, "tool_calls": tool_calls}


def _refusal(messages: list[Any]) -> str | None:
    unanswered: set[str] = set()
    for message in [*messages, {"role": "assistant"}]:
        if message["role"] == "tool":
            if message["tool_call_id"] not in unanswered:
                return "A tool message must respond to a preceding message with 'tool_calls'."
            unanswered.remove(message["tool_call_id"])
        elif unanswered:
            return "An assistant message with 'tool_calls' must be followed by tool messages."
        else:
            unanswered = {call["id"] for call in message.get("tool_calls") or ()}
    return None


class World(ThreadingHTTPServer):
    """Serves chat completions and `/tool` for its cases."""

    request_queue_size = 64

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.cases: dict[str, Case] = {}
        threading.Thread(target=self.serve_forever, daemon=True).start()


class _Handler(BaseHTTPRequestHandler):
    server: World

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        case = self.server.cases[re.findall(r"case-[0-9a-f]{32}", body)[0]]
        request = json.loads(body)
        if self.path == "/tool":
            self._send(json.dumps(case.run_tool(request["label"], request["text"])))
        elif refusal := _refusal(request["messages"]):
            error = {"message": refusal, "type": "invalid_request_error", "param": "messages"}
            self._send(json.dumps({"error": error}), status=400)
        else:
            try:
                self._complete(case.reply(request), len(body) // 3, bool(request.get("stream")))
            except OutageError:
                error = {"message": "The server had an error.", "type": "server_error"}
                self._send(json.dumps({"error": error}), status=500)

    def _complete(self, message: dict[str, Any], tokens: int, streamed: bool) -> None:
        head = {"id": f"chatcmpl-{uuid.uuid4().hex}", "created": 1, "model": "counted"}
        usage = {"prompt_tokens": tokens, "completion_tokens": 20, "total_tokens": tokens + 20}
        end = {"index": 0, "finish_reason": "tool_calls" if "tool_calls" in message else "stop"}
        if not streamed:
            body = {"choices": [{**end, "message": message}], "usage": usage}
            self._send(json.dumps({**head, "object": "chat.completion", **body}))
            return
        chunks: list[dict[str, Any]] = [
            {"choices": [{"index": 0, "delta": message, "finish_reason": None}]},
            {"choices": [{**end, "delta": {}}]},
            {"choices": [], "usage": usage},
        ]
        events = [json.dumps({**head, "object": "chat.completion.chunk", **it}) for it in chunks]
        self._send("".join(f"data: {it}\n\n" for it in [*events, "[DONE]"]), "text/event-stream")

    def _send(self, text: str, content_type: str = "application/json", status: int = 200) -> None:
        with suppress(ConnectionError):  # The agent may have been killed.
            self.send_response(status)
            self.send_header("Content-Type", content_type)
            self.send_header("Content-Length", str(len(text)))
            self.end_headers()
            self.wfile.write(text.encode())

    def log_message(self, *_: object) -> None:
        pass
