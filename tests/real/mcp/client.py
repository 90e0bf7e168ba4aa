"""The official Python client, with and without the handshake of the 2025 revisions."""

import asyncio
import os

import httpx2
from mcp import Client
from mcp.client.streamable_http import streamable_http_client


async def check(mode: str, revision: str) -> None:
    """Connect in this mode, expect this revision, and use the tools of a task."""
    headers = {"Authorization": f"Bearer {os.environ['DEVART_TASK_TOKEN']}"}
    async with httpx2.AsyncClient(headers=headers, trust_env=False) as http:
        transport = streamable_http_client(os.environ["DEVART_MCP_URL"], http_client=http)
        async with Client(transport, mode=mode) as client:
            assert client.protocol_version == revision, client.protocol_version
            tools = {tool.name: tool for tool in (await client.list_tools()).tools}
            assert tools["create_child_task"].input_schema["required"] == ["title"]
            child = await client.call_tool(
                "create_child_task", {"title": mode, "payload": {"n": 0.5}}
            )
            assert child.structured_content["payload"] == {"n": 0.5}, child
            budget = await client.call_tool("get_budget")
            assert "budgets" in budget.structured_content, budget
            refused = await client.call_tool("get_task", {"task_id": "none"})
            assert refused.is_error, refused
            assert refused.content[0].type == "text", refused
            assert "UUID" in refused.content[0].text, refused


asyncio.run(check("auto", "2026-07-28"))
asyncio.run(check("legacy", "2025-11-25"))
