"""Makes the CALLS through the gateway with the official Python client, and prints the results."""

import asyncio
import json
import os
import sys
from typing import Any

import httpx2
from mcp import Client
from mcp.client.streamable_http import streamable_http_client


async def call(server: str, tool: str, arguments: dict[str, Any]) -> dict[str, Any]:
    """List the server's tools, and call one."""
    headers, mode = {"Authorization": f"Bearer {os.environ['KEY']}"}, os.environ["MODE"]
    url = f"{os.environ['GATEWAY_URL']}/mcp/{server}"
    async with (
        httpx2.AsyncClient(headers=headers, trust_env=False, timeout=120) as http,
        Client(streamable_http_client(url, http_client=http), mode=mode) as client,
    ):
        assert client.protocol_version.startswith("2026" if mode == "auto" else "2025")
        assert tool in [it.name for it in (await client.list_tools()).tools]
        return (await client.call_tool(tool, arguments)).model_dump(mode="json", by_alias=True)


json.dump([asyncio.run(call(*it)) for it in json.loads(os.environ["CALLS"])], sys.stdout)
