"""A tool server with OAuth, in which each account has its own notes. It keeps all in memory."""

import secrets
from collections import defaultdict

from fastmcp import FastMCP
from fastmcp.server.auth.providers.in_memory import InMemoryOAuthProvider
from fastmcp.server.dependencies import get_access_token
from mcp.server.auth.provider import (
    AuthorizationCode,
    AuthorizationParams,
    RefreshToken,
    construct_redirect_uri,
)
from mcp.server.auth.settings import ClientRegistrationOptions
from mcp.shared.auth import OAuthClientInformationFull as Client
from mcp.shared.auth import OAuthToken
from starlette.datastructures import URL, QueryParams
from starlette.requests import Request
from starlette.responses import HTMLResponse, RedirectResponse, Response

PAGE = """<!doctype html><html lang="en"><title>Notes</title><h1>Let devart use your notes?</h1>
<form method="post"><label>Name <input name="name" required autofocus></label>
<button>Allow</button> <button name="deny" value="1" formnovalidate>Deny</button></form></html>"""


class Accounts(InMemoryOAuthProvider):
    """An authorization server whose sign-in asks only for a name."""

    def __init__(self, url: str, resource_url: str | None = None) -> None:
        super().__init__(
            base_url=url,
            resource_base_url=resource_url,
            client_registration_options=ClientRegistrationOptions(enabled=True),
        )
        self.sign_ins: dict[str, tuple[Client, AuthorizationParams]] = {}
        self.names: dict[str | None, str] = {}
        """The account of each code and token."""

    async def authorize(self, client: Client, params: AuthorizationParams) -> str:
        """Return the URL of the sign-in page."""
        key = secrets.token_hex()
        self.sign_ins[key] = client, params
        return f"{self.base_url}sign-in/{key}"

    async def sign_in(self, request: Request) -> Response:
        """Show the page, or send the browser back with a code."""
        if request.method == "GET":
            return HTMLResponse(PAGE)
        form = await request.form()
        client, params = self.sign_ins.pop(request.path_params["key"])
        if "deny" in form:
            uri = str(params.redirect_uri)
            back = construct_redirect_uri(uri, error="access_denied", state=params.state)
        else:
            back = await super().authorize(client, params)
            self.names[QueryParams(URL(back).query)["code"]] = str(form["name"])
        return RedirectResponse(back, 303)

    async def exchange_authorization_code(
        self, client: Client, authorization_code: AuthorizationCode
    ) -> OAuthToken:
        """Issue the first tokens of an account."""
        token = await super().exchange_authorization_code(client, authorization_code)
        return self._issued(token, authorization_code.code)

    async def exchange_refresh_token(
        self, client: Client, refresh_token: RefreshToken, scopes: list[str]
    ) -> OAuthToken:
        """Replace both tokens."""
        token = await super().exchange_refresh_token(client, refresh_token, scopes)
        return self._issued(token, refresh_token.token)

    def _issued(self, token: OAuthToken, instead_of: str) -> OAuthToken:
        name = self.names[instead_of]
        self.names[token.access_token] = self.names[token.refresh_token] = name
        return token

    def caller(self) -> str:
        """Return the account of the current request."""
        token = get_access_token()
        assert token, "fastmcp refuses a request without a token"
        return self.names[token.token]


def create_server(accounts: Accounts) -> FastMCP:
    """Return the server with its two tools."""
    server = FastMCP("notes", auth=accounts)
    server.custom_route("/sign-in/{key}", ["GET", "POST"])(accounts.sign_in)
    notes: dict[str, list[str]] = defaultdict(list)

    @server.tool(annotations={"readOnlyHint": True})
    def list_notes() -> str:
        """List the account's notes."""
        name = accounts.caller()
        return f"The notes of {name}: {', '.join(notes[name]) or 'none yet'}."

    @server.tool
    def add_note(text: str) -> str:
        """Add a note."""
        notes[accounts.caller()].append(text)
        return "Added."

    return server


if __name__ == "__main__":
    create_server(Accounts("http://127.0.0.1:3101")).run("http", port=3101, show_banner=False)
