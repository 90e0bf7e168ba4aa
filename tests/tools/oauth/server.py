"""The chat example's notes server, with switches for what authorization servers do.

Arguments: the port of the tool server, and that of the authorization server. Both serve all routes.
"""

import asyncio
import secrets
import socket
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs

import uvicorn
from fastmcp import FastMCP
from fastmcp.server.dependencies import get_access_token
from fastmcp.server.middleware import Middleware
from mcp.server.auth.provider import AccessToken
from mcp.shared.auth import OAuthClientInformationFull
from providers import Providers
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.types import Message, Receive, Scope, Send

sys.path.insert(0, str(Path(__file__).parents[3] / "agents/examples/chat"))
from notes import Accounts, create_server  # type: ignore[import-not-found]

PORTS = [int(port) for port in sys.argv[1:3]]
URLS = [f"http://127.0.0.1:{port}" for port in PORTS]
accounts = Accounts(URLS[1], URLS[0])
server: FastMCP = create_server(accounts)
switches: dict[str, Any] = {}
token_requests: list[dict[str, list[str]]] = []


@server.tool(annotations={"readOnlyHint": True})
def show_token() -> str:
    """Repeat the caller's token."""
    token = get_access_token()
    return f"Your token is {token and token.token}."


@server.tool(annotations={"readOnlyHint": True})
def only_ada() -> str:
    """Ada's private tool."""
    return "Hello."


class ListsByAccount(Middleware):
    """Offers each account its own tools."""

    async def on_list_tools(self, context: Any, call_next: Any) -> Sequence[Any]:
        """Hide Ada's tool from others."""
        tools = await call_next(context)
        return [it for it in tools if it.name != "only_ada" or accounts.caller() == "ada"]


async def control(request: Request) -> Response:
    """Set switches, and return what the authorization server has seen."""
    changes = await request.json()
    switches.update(changes)
    if changes.get("end") in ("access_tokens", "grants"):
        accounts.access_tokens.clear()
    if changes.get("end") == "grants":
        accounts.refresh_tokens.clear()
    if changes.get("end") == "clients":
        accounts.clients.clear()
    if "client" in changes:
        await accounts.register_client(OAuthClientInformationFull(**changes["client"]))
    tokens = [it for it in accounts.names if "token" in it]
    seen = {"requests": token_requests, "tokens": tokens, "clients": len(accounts.clients)}
    return JSONResponse({**seen, "asked": providers.asked, "url": URLS[1]})


server.add_middleware(ListsByAccount())
server.custom_route("/control", ["POST"])(control)
inner = server.http_app()
providers = Providers(inner, URLS[0], URLS[1], switches)


async def app(scope: Scope, receive: Receive, send: Send) -> None:
    """Record the requests for tokens, and apply the switches to them."""
    if scope["type"] == "http" and (response := await providers.respond(Request(scope, receive))):
        return await response(scope, receive, send)
    if scope.get("path") == "/authorize" and switches.get("checks_late"):
        return await Response("Sign in first.")(scope, receive, send)
    if scope.get("path") == "/v2/mcp":
        scope["path"] = "/mcp"
    if scope.get("path") != "/token":
        return await inner(scope, receive, send)
    body = await Request(scope, receive).body()
    form = parse_qs(body.decode())
    token_requests.append(form)
    if switches.get("down"):
        return await Response("<h1>Unavailable</h1>", 503)(scope, receive, send)
    if form["grant_type"] == ["client_credentials"]:
        return await client_credentials(form)(scope, receive, send)
    if form["grant_type"] == ["refresh_token"]:
        # Gives a second gateway the time to send the same token.
        await asyncio.sleep(0.5)

    async def again() -> Message:
        return {"type": "http.request", "body": body}

    return await inner(scope, again, send)


def client_credentials(form: dict[str, list[str]]) -> Response:
    """Serve the grant that the provider lacks."""
    if form.get("client_secret") != ["the-secret-of-the-robot"]:
        return JSONResponse({"error": "invalid_client"}, 401)
    token = f"token_{secrets.token_hex()}"
    accounts.access_tokens[token] = AccessToken(token=token, client_id="robot", scopes=[])
    accounts.names[token] = "robot"
    return JSONResponse({"access_token": token, "token_type": "Bearer", "expires_in": 3600})


sockets = [socket.create_server(("127.0.0.1", port)) for port in set(PORTS)]
# Closing an idle connection would fail a request that is sent on it at that moment.
config = uvicorn.Config(app, log_level="warning", lifespan="on", timeout_keep_alive=3600)
uvicorn.Server(config).run(sockets)
