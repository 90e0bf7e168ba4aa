//! `devart tool`: the tools of the gateway's MCP servers, and the rules for them.

mod connection;

use anyhow::{Context, Result};
use clap::{Args, Subcommand};
use devart_common::output::one_line;
use serde_json::{Value, json};

use super::share::Share;
use crate::remote::Remote;
use crate::table::{Column, Format, plain};

const TOOLS: &[Column] = &[
    ("SERVER", "server"),
    ("TOOL", "name"),
    ("EFFECT", "effect"),
    ("ACTION", "action"),
    ("RULE", "rule"),
];
const RULES: &[Column] = &[("PATTERN", "pattern"), ("ACTION", "action")];

/// The subcommands of `devart tool`.
#[derive(Debug, Subcommand)]
pub enum Tool {
    /// List the tools, each with the action that applies
    List(Format),
    /// List the rules
    Rules(Format),
    /// Let matching tools run without approval
    Allow(Pattern),
    /// Require approval for each call of matching tools
    Ask(Pattern),
    /// Hide matching tools and refuse their calls
    Deny(Pattern),
    /// Remove a rule
    Reset(Pattern),
    /// Choose which projects can use a tool server
    Share(Share),
    /// Connect your account, or the project's, at a server that uses OAuth
    Connect(connection::Connect),
    /// Remove a connection and its tokens
    Disconnect(connection::Disconnect),
    /// List the connections, with their owners and states
    Connections(connection::List),
}

/// A pattern that selects tools.
#[derive(Debug, Args)]
pub struct Pattern {
    /// SERVER/TOOL, in which * matches any text, such as 'github/create_*'
    pattern: String,
}

/// Runs the command through the API.
pub async fn run(command: Tool) -> Result<()> {
    match command {
        Tool::List(format) => list(format).await,
        Tool::Rules(format) => {
            let catalog = Remote::to_read().await?.get("/api/tools").await?;
            let advice = "No rules. Read-only tools are allowed, and all others need approval.";
            format.list(items(&catalog, "rules"), RULES, advice);
            Ok(())
        }
        Tool::Allow(it) => set(&it.pattern, "allow").await,
        Tool::Ask(it) => set(&it.pattern, "ask").await,
        Tool::Deny(it) => set(&it.pattern, "deny").await,
        Tool::Reset(it) => reset(&it.pattern).await,
        Tool::Share(share) => share.run(&Remote::to_change().await?, "mcp:").await,
        Tool::Connect(it) => it.run().await,
        Tool::Disconnect(it) => it.run().await,
        Tool::Connections(it) => it.run().await,
    }
}

async fn list(format: Format) -> Result<()> {
    let catalog = Remote::to_read().await?.get("/api/tools").await?;
    let advice = match items(&catalog, "servers").is_empty() {
        true => "No tools. Set GATEWAY_MCP_CONFIG to a file that lists your MCP servers.",
        false => "No tools.",
    };
    format.list(items(&catalog, "tools"), TOOLS, advice);
    if format.json {
        return Ok(());
    }
    for server in items(&catalog, "servers") {
        let name = plain(&server["name"]);
        if server["is_online"] == false {
            say!("The server {name} is offline: no running gateway has it in GATEWAY_MCP_CONFIG.");
        } else if let Some(error) = server["last_error"].as_str() {
            say!("The server {name} is unavailable: {}", one_line(error));
        } else if server["account"].is_string()
            && !items(&catalog, "tools")
                .iter()
                .any(|it| it["server"] == name)
        {
            say!("The tools of {name} appear once an agent has used a connected account.");
        }
    }
    Ok(())
}

async fn set(pattern: &str, action: &str) -> Result<()> {
    let remote = Remote::to_change().await?;
    let rule = json!({"pattern": pattern, "action": action});
    remote.put("/api/tool-rules", &rule).await?;
    let mut tools = items(&remote.get("/api/tools").await?, "tools");
    tools.retain(|tool| tool["rule"] == pattern);
    say!("Saved the rule.");
    let advice = "It applies to no tool at present. See `devart tool list`.";
    Format { json: false }.list(tools, TOOLS, advice);
    Ok(())
}

async fn reset(pattern: &str) -> Result<()> {
    let remote = Remote::to_change().await?;
    let rules = items(&remote.get("/api/tools").await?, "rules");
    let rule = rules.iter().find(|rule| rule["pattern"] == pattern);
    let rule = rule
        .with_context(|| format!("No rule has the pattern {pattern}. See `devart tool rules`."))?;
    remote
        .delete(&format!("/api/tool-rules/{}", plain(&rule["id"])))
        .await?;
    say!("Removed the rule.");
    Ok(())
}

fn items(catalog: &Value, list: &str) -> Vec<Value> {
    catalog[list].as_array().cloned().unwrap_or_default()
}
