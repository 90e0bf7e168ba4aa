"""Fronts for the notes server's accounts that behave like real authorization servers."""

from dataclasses import dataclass
from typing import Any
from urllib.parse import parse_qsl

import httpx
from starlette.datastructures import QueryParams
from starlette.requests import Request
from starlette.responses import JSONResponse, RedirectResponse, Response
from starlette.types import ASGIApp


@dataclass
class Provider:
    """The paths of a provider. The tool server gives `named` as its authorization server."""

    named: str
    issuer: str
    authorize: str


PROVIDERS = {
    "google": Provider("/google", "/google", "/o/oauth2/v2/auth"),
    "entra": Provider(
        "/organizations/v2.0", "/{tenantid}/v2.0", "/organizations/oauth2/v2.0/authorize"
    ),
    # A custom domain, whose metadata has the issuer of the common one.
    "salesforce": Provider("/my-domain", "/salesforce", "/services/oauth2/authorize"),
    # It is at the tool server's origin, and claims the issuer of another.
    "impostor": Provider("/impostor", "/salesforce", "/impostor/authorize"),
    # Its consent page is on another origin, and its callback has no `iss`.
    "elsewhere": Provider("/elsewhere", "/elsewhere", "/elsewhere/authorize"),
}


class Providers:
    """Serves all providers. The switch `provider` chooses the one that the tool server names."""

    def __init__(self, accounts: ASGIApp, own_url: str, url: str, switches: dict[str, Any]) -> None:
        self._accounts = httpx.AsyncClient(transport=httpx.ASGITransport(accounts), base_url=url)
        self._own_url, self._url, self._switches = own_url, url, switches
        self._consent = QueryParams()
        self.asked: list[str] = []
        """The provider of each request for tokens."""

    async def respond(self, request: Request) -> Response | None:
        """Return the response, or None for a path that is not a provider's."""
        path, chosen = request.url.path, self._switches.get("provider")
        if chosen and path.startswith("/.well-known/oauth-protected-resource"):
            named = self._origin(chosen) + PROVIDERS[chosen].named
            return JSONResponse({"resource": self._own_url, "authorization_servers": [named]})
        for name, provider in PROVIDERS.items():
            known_at = path.removesuffix("/.well-known/openid-configuration")
            if known_at != path and known_at in (provider.named, provider.issuer):
                return JSONResponse(self._metadata(name))
            if path == provider.authorize:
                return await self._authorize(name, request.query_params)
            if path == f"/{name}/token":
                return await self._token(name, request)
        return None

    def _origin(self, name: str) -> str:
        return self._own_url if name == "impostor" else self._url

    def _metadata(self, name: str) -> dict[str, object]:
        page = self._own_url if name == "elsewhere" else self._origin(name)
        return {
            "issuer": self._url + PROVIDERS[name].issuer,
            "authorization_endpoint": page + PROVIDERS[name].authorize,
            "token_endpoint": f"{self._origin(name)}/{name}/token",
            "registration_endpoint": f"{self._url}/register",
            "scopes_supported": ["openid"] if name == "google" else ["openid", "offline_access"],
        }

    async def _authorize(self, name: str, query: QueryParams) -> Response:
        self._consent = query
        if name == "entra" and query.get("prompt") == "consent":
            return Response("AADSTS90094: Need admin approval.", 403)
        response = await self._accounts.get(f"/authorize?{query}")
        return RedirectResponse(response.headers["location"])

    async def _token(self, name: str, request: Request) -> Response:
        self.asked.append(name)
        form = dict(parse_qsl((await request.body()).decode()))
        is_refresh = form["grant_type"] == "refresh_token"
        if is_refresh and name == "entra" and "notes" not in form.get("scope", ""):
            return _invalid("AADSTS90009: Application is requesting a token for itself.")
        if is_refresh and name == "salesforce" and "scope" in form:
            return _invalid("scope parameter not supported")
        headers = {key: value for key, value in request.headers.items() if key == "authorization"}
        response = await self._accounts.post("/token", data=form, headers=headers)
        tokens = response.json()
        if response.is_success and name == "entra":
            tokens |= {"expires_in": "3599", "scope": "notes"}
        elif response.is_success and name == "salesforce":
            del tokens["expires_in"]
        elif response.is_success and name == "google" and not is_refresh:
            # The account has consented before.
            asked = self._consent.get("access_type"), self._consent.get("prompt")
            if asked != ("offline", "consent"):
                del tokens["refresh_token"]
        return JSONResponse(tokens, response.status_code)


def _invalid(description: str) -> Response:
    return JSONResponse({"error": "invalid_request", "error_description": description}, 400)
