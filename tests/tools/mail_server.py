"""An MCP server over stdio that logs each call to FOLDER/calls. Usage: mail_server.py FOLDER.

It does not start while FOLDER/down exists, and holds its responses while FOLDER/hold exists.
"""

import json
import os
import sys
import threading
import time
import uuid
from pathlib import Path
from typing import Any

FOLDER = Path(sys.argv[1])
OUTPUT = threading.Lock()
TOOLS = [
    {"name": name, "inputSchema": {"type": "object"}, "annotations": {"readOnlyHint": read_only}}
    for name, read_only in [("look_up", True), ("send_email", False), ("delete_all", False)]
]


def call(name: str, arguments: dict[str, Any]) -> dict[str, Any]:
    """Return a result that differs each time, or misbehave as the arguments ask."""
    with (FOLDER / "calls").open("a") as calls:
        calls.write(json.dumps([name, arguments]) + "\n")
    while (FOLDER / "hold").exists():
        time.sleep(0.02)
    if arguments.get("exit"):
        os._exit(1)
    text = str(uuid.uuid4()) + "x" * arguments.get("size", 0) + arguments.get("echo", "")
    if arguments.get("environment"):
        text = json.dumps(dict(os.environ))
        sys.stderr.write(text + "\n")
    content = {"type": "text", "text": text, "annotations": {"priority": 0.5}}
    return {"content": [content], "isError": "fail" in arguments}


def respond(request: dict[str, Any]) -> None:
    """Write the response to one request."""
    params = request.get("params", {})
    if request["method"] == "initialize":
        result: dict[str, Any] = {
            "protocolVersion": "2025-06-18",
            "capabilities": {"tools": {}},
            "serverInfo": {"name": "mail", "version": "1"},
        }
    elif request["method"] == "tools/list":
        result = {"tools": TOOLS}
    else:
        result = call(params["name"], params["arguments"])
    with OUTPUT:
        sys.stdout.write(json.dumps({"jsonrpc": "2.0", "id": request["id"], "result": result}))
        sys.stdout.write("\n")
        sys.stdout.flush()


if (FOLDER / "down").exists():
    sys.exit("The mail server is down.")
for message in map(json.loads, sys.stdin):
    if "id" in message:
        threading.Thread(target=respond, args=(message,), daemon=True).start()
