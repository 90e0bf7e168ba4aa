//! The MCP endpoint. The official clients and the conformance suite are in `tests/real/mcp`.

mod assistants;
mod roles;
mod users;
