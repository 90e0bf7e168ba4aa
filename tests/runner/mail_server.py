"""An MCP server on standard input. Its tool `send` adds a line to the file `sent` in a folder.

While the file `hold` exists there, the call does not return.
"""

import json
import sys
import time
import uuid
from pathlib import Path
from typing import Any

_FOLDER = Path(sys.argv[1])


def _send() -> str:
    with (_FOLDER / "sent").open("a") as sent:
        sent.write("sent\n")
    while (_FOLDER / "hold").exists():
        time.sleep(0.05)
    return f"receipt-{uuid.uuid4()}"


def _respond(method: str) -> dict[str, Any]:
    if method == "initialize":
        server = {"serverInfo": {"name": "mail", "version": "1"}, "capabilities": {"tools": {}}}
        return {"result": {"protocolVersion": "2025-06-18", **server}}
    if method == "tools/list":
        schema = {"type": "object", "properties": {}}
        return {"result": {"tools": [{"name": "send", "inputSchema": schema}]}}
    if method == "tools/call":
        return {"result": {"content": [{"type": "text", "text": _send()}]}}
    return {"error": {"code": -32601, "message": "Method not found"}}


for line in sys.stdin:
    request = json.loads(line)
    if "id" in request:
        response = {"jsonrpc": "2.0", "id": request["id"], **_respond(request["method"])}
        sys.stdout.write(json.dumps(response) + "\n")
        sys.stdout.flush()
