"""A remote behind a password, on which a deployment's git bridge and runner publish a change."""

# mypy: allow-untyped-calls
import base64
import email
import json
import os
import re
import subprocess
import threading
import uuid
from collections.abc import Callable
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from guide import eventually
from support import ROOT, Scratch, run

LOGIN = f"devart:{uuid.uuid4().hex}"
CREATE = """
git init -q -b main work && cd work && mkdir .github
echo old.example.org >address
echo 'verify: {address: grep -x example.org address}' >.github/devart.yml
git add . && git -c user.name=test -c user.email=test@example.org commit -qm first
git clone -q --bare . ../acme/shop.git
"""


class Backend(BaseHTTPRequestHandler):
    """Passes requests to `git http-backend`."""

    root: Path

    def do_GET(self) -> None:
        """Answer a request."""
        if self.headers["authorization"] != f"Basic {base64.b64encode(LOGIN.encode()).decode()}":
            self.send_response(HTTPStatus.UNAUTHORIZED)
            self.send_header("www-authenticate", "Basic")
            self.end_headers()
            return
        path, _, query = self.path.partition("?")
        env = {
            "PATH": os.environ["PATH"],
            "GIT_PROJECT_ROOT": str(self.root),
            "GIT_HTTP_EXPORT_ALL": "1",
            "REMOTE_USER": "devart",
            "REQUEST_METHOD": self.command,
            "PATH_INFO": path,
            "QUERY_STRING": query,
            "CONTENT_TYPE": self.headers.get("content-type", ""),
            "GIT_PROTOCOL": self.headers.get("git-protocol", ""),
        }
        request = self.rfile.read(int(self.headers.get("content-length", 0)))
        output = subprocess.check_output(["git", "http-backend"], input=request, env=env)
        head, _, body = output.partition(b"\r\n\r\n")
        self.send_response(HTTPStatus.OK)
        self.send_header("content-type", email.message_from_bytes(head)["content-type"])
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        """Print no requests."""

    def do_POST(self) -> None:
        """Answer a fetch or a push."""
        self.do_GET()


class Remote:
    """The repository acme/shop, served on an address of this machine."""

    def __init__(self, scratch: Scratch, address: str) -> None:
        """Start the server, which ends with the scratch directory."""
        Backend.root = scratch.path / "remote"
        Backend.root.mkdir()
        run("sh", "-ec", CREATE, cwd=Backend.root)
        server = scratch.enter_context(ThreadingHTTPServer((address, 0), Backend))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.host = f"http://{address}:{server.server_port}"
        self.settings = {"GIT_BRIDGE_HOSTS": self.host, "GIT_BRIDGE_INTERVAL_MS": "200"}

    def files(self) -> dict[str, str]:
        """Return the bridge's files for /etc/devart/git, with the settings of its guide."""
        guide = (ROOT / "docs/operations/git-bridge.md").read_text()
        [config] = re.findall(r"^\[credential].*?(?=^```)", guide, re.MULTILINE | re.DOTALL)
        return {"config": config, "credentials": self.host.replace("//", f"//{LOGIN}@") + "\n"}

    def publish_a_change(self, cli: Callable[..., str], vote: str = "") -> None:
        """Follow guides/folders.md. `cli` takes devart's arguments, and its `input`."""

        def wait_for(state: str) -> None:
            def is_reached() -> bool:
                shown = cli("campaign status move --json")
                states = re.findall(r'"shown_state": *"(\w+)"', shown)
                assert not {"failed", "needs_attention"} & set(states), shown
                return states == [state]

            eventually(f"the change is {state}", is_reached)

        cli(f"repo add {self.host}/acme/shop.git")
        cli("repo rules set acme/shop --event work --capability coding --assignable")
        assign = "assign --repo acme/shop --name move --script /dev/stdin --pr-title Move"
        cli(assign, input="sed -i s/old.// address")
        wait_for("needs_approval")
        [group] = json.loads(cli("campaign diff move --json"))
        cli(f"campaign approve move {group['id']} {vote}")
        wait_for("on_branch")
        git = ["git", "-C", Backend.root / "acme/shop.git"]
        branch = run(*git, "branch", "--list", "devart/*")
        assert run(*git, "show", f"{branch}:address") == "example.org"
        assert run(*git, "show", "main:address") == "old.example.org"
        run(*git, "update-ref", "refs/heads/main", branch)
        wait_for("merged")
