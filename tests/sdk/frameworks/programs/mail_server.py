"""An MCP server with one irreversible tool."""

from back_end import send_email
from mcp.server.mcpserver import MCPServer

server = MCPServer("mail")
server.add_tool(send_email, name="post")
server.run()
