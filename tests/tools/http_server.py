"""An MCP server over HTTP that logs to FOLDER/calls. Usage: http_server.py FOLDER PORT.

It is at /mcp/, to which /mcp redirects. Its tool's argument `restart` makes it forget its sessions,
and names the way in which it then refuses them.
"""

import json
import sys
import threading
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

FOLDER, PORT = Path(sys.argv[1]), int(sys.argv[2])
REDIRECTS = {
    "/mcp": (307, "/mcp/"),
    "/moved": (301, "/mcp/"),
    "/loop": (308, "/loop"),
    "/away": (307, f"http://localhost:{PORT}/mcp/"),
}
NO_SESSION = {"code": -32000, "message": "Bad Request: No valid session ID provided"}
FORGOTTEN: dict[str, str] = {}


def log(*entry: object) -> None:
    """Record a call or a cancellation."""
    with (FOLDER / "calls").open("a") as calls:
        calls.write(json.dumps(entry) + "\n")


class Handler(BaseHTTPRequestHandler):
    """One request."""

    def send(self, status: int, body: str | dict[str, Any] = "", **headers: str) -> None:
        """Respond with text or a JSON-RPC message."""
        if isinstance(body, dict):
            body = json.dumps({"jsonrpc": "2.0", **body})
            headers["content_type"] = "application/json"
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        self.wfile.write(body.encode())

    def turn_away(self, request_id: object) -> bool:
        """Respond to a request for another path or for a forgotten session."""
        style = FORGOTTEN.get(self.headers["mcp-session-id"])
        if self.path in REDIRECTS:
            self.send(REDIRECTS[self.path][0], location=REDIRECTS[self.path][1])
        elif style in ("400", "404"):
            self.send(int(style), str(NO_SESSION["message"]))
        elif style:
            ids = {"null id": None, "same id": request_id}
            self.send(400, {"error": NO_SESSION, **({"id": ids[style]} if style in ids else {})})
        return self.path in REDIRECTS or style is not None

    def do_GET(self) -> None:
        """Refuse to open or resume a stream."""
        if "last-event-id" not in self.headers or not self.turn_away(None):
            self.send(405)

    def do_POST(self) -> None:
        """Handle a message."""
        message = json.loads(self.rfile.read(int(self.headers["content-length"])))
        method, request_id = message["method"], message.get("id")
        if self.turn_away(request_id):
            return
        result: dict[str, Any] = {}
        if method == "initialize":
            result = {
                "protocolVersion": "2025-11-25",
                "capabilities": {"tools": {}},
                "serverInfo": {"name": "remote", "version": "1"},
                "instructions": f"You are {self.headers['authorization']}.",
            }
            self.send(200, {"id": request_id, "result": result}, mcp_session_id=uuid.uuid4().hex)
        elif method == "tools/call":
            self.call(request_id, message["params"]["arguments"])
        elif request_id is None:
            if method == "notifications/cancelled":
                log("cancelled", message["params"]["requestId"])
            self.send(202)
        else:
            if method == "tools/list":
                result = {"tools": [{"name": "send", "inputSchema": {"type": "object"}}]}
            self.send(200, {"id": request_id, "result": result})

    def call(self, request_id: int, arguments: dict[str, Any]) -> None:
        """Run the tool, which never returns without arguments."""
        if "limited" in arguments:
            self.send(429, "Slow down")
            return
        log("send", request_id)
        if not arguments:
            threading.Event().wait()
        if "restart" in arguments:
            FORGOTTEN[self.headers["mcp-session-id"]] = arguments["restart"]
        if "cut" in arguments:
            self.send(200, "id: 1\nretry: 10\ndata:\n\n", content_type="text/event-stream")
        elif "fail" in arguments:
            self.send(200, {"id": request_id, "error": NO_SESSION})
        elif "crash" in arguments:
            self.send(500, {"id": None, "error": {"code": -32603, "message": "Out of memory"}})
        else:
            content = [{"type": "text", "text": "sent"}]
            self.send(200, {"id": request_id, "result": {"content": content}})


ThreadingHTTPServer.request_queue_size = 64
ThreadingHTTPServer(("127.0.0.1", PORT), Handler).serve_forever()
