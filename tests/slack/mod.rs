//! Slack, through the real `devart-notify` and a mock workspace.

mod alerts;
mod approvals;
mod proposals;
mod setup;

use anyhow::{Result, ensure};
use devart_mocks::slack::{APP_TOKEN, BOT_TOKEN, CHANNELS, MockSlack};
use serde_json::{Value, json};

use crate::support::cli::Folder;
use crate::support::notify::{self, Bridge};
use crate::support::projects::Project;
use crate::support::python::python;
use crate::support::statements::{sql, until};
use crate::support::wait::eventually;
use crate::support::{Caller, Database, run_sql};

const ASK: &str = "select devart.create_task('deploy', needs_approval => true)";

/// Starts the bridge, with the first channel for the project `default`.
async fn connect(db: &Database) -> Result<(MockSlack, Bridge)> {
    let slack = MockSlack::start().await?;
    let variables = [
        ("SLACK_API_URL", slack.url.as_str()),
        ("SLACK_BOT_TOKEN", BOT_TOKEN),
        ("SLACK_APP_TOKEN", APP_TOKEN),
    ];
    let bridge = notify::start(&db.bridge_url("notify"), &variables).await?;
    until(db, "select is_enabled from devart.slack_status()").await;
    sql(db, "select devart.set_slack_channel('C0123456789')").await?;
    Ok((slack, bridge))
}

async fn link_command(db: &Database, caller: Caller) -> Result<String> {
    let query = sqlx::query_scalar("select 'link ' || code from devart.create_slack_link_code()");
    Ok(query.fetch_one(&mut db.session_as(caller).await?).await?)
}

async fn link(db: &Database, slack: &mut MockSlack, user: &str, caller: Caller) -> Result<()> {
    let reply = slack
        .command(user, &link_command(db, caller).await?)
        .await?;
    ensure!(reply.starts_with("Linked to "), "{reply}");
    Ok(())
}

/// Waits for a message whose blocks contain this text.
async fn message(slack: &MockSlack, text: &str) -> Value {
    eventually(text, async || {
        let mut messages = slack.seen().messages.into_iter();
        messages.find(|it| it["blocks"].to_string().contains(text))
    })
    .await
}

fn button(message: &Value, label: &str) -> Option<Value> {
    let buttons = message["blocks"].as_array()?.last()?["elements"].as_array()?;
    buttons
        .iter()
        .find(|it| it["text"]["text"] == label)
        .cloned()
}

async fn validate_with_sdk(bodies: &[Value]) -> Result<()> {
    let folder = Folder::new()?;
    let file = folder.write("bodies.json", json!(bodies).to_string())?;
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/slack/validate_blocks.py");
    let output = python("sdk")?.arg(script).arg(file).output().await?;
    ensure!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    Ok(())
}
