//! `devart slack`: the project's channel, and the link to the user's Slack account.

use anyhow::Result;
use clap::Subcommand;
use serde_json::json;

use crate::remote::Remote;
use crate::table::plain;

/// The subcommands of `devart slack`.
#[derive(Debug, Subcommand)]
pub enum Slack {
    /// Show the project's channel, and whether your account is linked
    Status,
    /// Send the project's alerts and approval requests to a channel
    Connect {
        /// The channel's ID, such as C0123456789
        channel: String,
    },
    /// Stop sending the project's alerts and approval requests to Slack
    Disconnect,
    /// Print the command that links your Slack account
    Link,
    /// Unlink your Slack account
    Unlink,
}

/// Runs the command through the API.
pub async fn run(command: Slack) -> Result<()> {
    let remote = match command {
        Slack::Status => Remote::to_read().await?,
        _ => Remote::to_change().await?,
    };
    let status = remote.get("/api/slack").await?;
    match command {
        Slack::Status => {
            say!("Channel: {}", status["channel"].as_str().unwrap_or("none"));
            let link = if status["is_linked"] == true {
                "linked"
            } else {
                "not linked"
            };
            say!("Your account: {link}");
        }
        Slack::Connect { channel } => {
            remote
                .put("/api/slack/channel", &json!({"channel": channel}))
                .await?;
            say!("Connected {channel}. If the app is not in it yet, send /invite @devart there.");
        }
        Slack::Disconnect if status["channel"].is_null() => {
            say!("Nothing changed: the project has no Slack channel.");
        }
        Slack::Disconnect => {
            remote.delete("/api/slack/channel").await?;
            say!("Disconnected the project from Slack.");
        }
        Slack::Link => {
            let code = plain(&remote.post_empty("/api/me/slack-link").await?["code"]);
            say!("Within ten minutes, send this in Slack: /devart link {code}");
        }
        Slack::Unlink if status["is_linked"] == false => {
            say!("Nothing changed: your Slack account is not linked.");
        }
        Slack::Unlink => {
            remote.delete("/api/me/slack-link").await?;
            say!("Unlinked your Slack account.");
        }
    }
    if status["is_enabled"] == false {
        warn!("Slack is not set up: devart-notify needs SLACK_BOT_TOKEN and SLACK_APP_TOKEN.");
    }
    Ok(())
}
