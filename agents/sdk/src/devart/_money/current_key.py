"""Credentials for model and MCP clients that look up the current task at each request."""

from __future__ import annotations

import contextlib
import importlib
from collections.abc import Callable, Generator, Iterator, Mapping
from typing import Any

import httpx

from devart._core.task_in_hand import task_in_hand
from devart._core.threads import InThread


class CurrentKey(str):
    """An `api_key` that the `openai` package calls for each request. Others read it as text."""

    lookup: Callable[[], str]

    def __call__(self) -> str:
        """Return the current task's key."""
        return _AwaitableKey(self.lookup())

    def __deepcopy__(self, _: object) -> CurrentKey:
        return self

    def __reduce__(self) -> tuple[type[str], tuple[str]]:
        return str, (str(self),)


class _AwaitableKey(str):
    """`OpenAI` uses a key function's result as it is, and `AsyncOpenAI` awaits it."""

    def __await__(self) -> Generator[None, None, str]:
        yield from ()
        return str(self)


class CurrentHeaders(Mapping[str, str]):
    """`default_headers` with the current task's key, for clients that take no key function."""

    def __init__(self, find: Callable[[], str]) -> None:
        self._find = find

    def __getitem__(self, name: str) -> str:
        if name != "X-Api-Key":
            raise KeyError(name)
        # Some clients read their headers at construction, when there is no task yet.
        return "no-task" if task_in_hand() is None else self._find()

    def __iter__(self) -> Iterator[str]:
        return iter(["X-Api-Key"])

    def __len__(self) -> int:
        return 1


def header_auth(lookup: Callable[[bytes], Mapping[str, str]], in_thread: InThread) -> Any:
    """Return an `Auth` that finds each request's headers from its body.

    Version 1 of the `mcp` package needs that of httpx, and version 2 that of httpx2.
    """
    bases: list[type] = [httpx.Auth]
    with contextlib.suppress(ImportError):
        bases.append(importlib.import_module("httpx2").Auth)

    class GatewayAuth(*dict.fromkeys(bases)):  # type: ignore[misc]
        def sync_auth_flow(self, request: httpx.Request) -> Any:
            request.headers.update(lookup(request.read()))
            yield request

        async def async_auth_flow(self, request: httpx.Request) -> Any:
            body = await request.aread()
            request.headers.update(await in_thread(lambda: lookup(body)))
            yield request

    return GatewayAuth()
