"""Proxy variables of the environment, which must not apply to a server on this machine."""

from __future__ import annotations

import ipaddress
from urllib.parse import urlsplit
from urllib.request import getproxies, proxy_bypass


def is_loopback(url: str) -> bool:
    """Return whether the URL names this machine."""
    host = urlsplit(url).hostname or ""
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost" or host.endswith(".localhost")


def proxy_variables() -> list[str]:
    """Return the names of the proxy variables that are set. Their values may hold passwords."""
    return [f"{kind.upper()}_PROXY" for kind in ("http", "https", "all") if kind in getproxies()]


def proxy_in_the_way(url: str) -> str | None:
    """Return the variable that sends other clients' requests for a loopback URL to a proxy."""
    parts = urlsplit(url)
    if not is_loopback(url) or proxy_bypass(parts.netloc):
        return None
    applying = (f"{parts.scheme.upper()}_PROXY", "ALL_PROXY")
    return next((name for name in proxy_variables() if name in applying), None)


def is_direct(url: str) -> bool:
    """Return whether requests for the URL need neither a proxy nor a password from it."""
    host = urlsplit(url).netloc
    return "@" not in host and (is_loopback(url) or not proxy_variables() or proxy_bypass(host))
