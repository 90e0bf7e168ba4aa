//! `devart webhook`: the endpoints that receive a project's events.

use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use clap::{Args, Subcommand};
use devart_common::output::one_line;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::ids::GivenId;
use crate::remote::{Remote, without_nulls};
use crate::table::{Column, Format, plain, print_json};

const PATH: &str = "/api/webhook-endpoints";

/// Long enough for a batch in flight, followed by the test's own request.
const TEST_TIMEOUT: Duration = Duration::from_secs(40);

const ENDPOINTS: &[Column] = &[
    ("ID", "id"),
    ("URL", "url"),
    ("EVENTS", "events"),
    ("FORMAT", "format"),
    ("STATUS", "status"),
];
const MESSAGES: &[Column] = &[
    ("MESSAGE", "message"),
    ("EVENT", "type"),
    ("CREATED", "created_at"),
    ("STATUS", "status"),
    ("LAST RESPONSE", "response"),
];

/// The subcommands of `devart webhook`.
#[derive(Debug, Subcommand)]
pub enum Webhook {
    /// Add an endpoint, and print its signing secret once
    Add {
        /// The URL that events are posted to
        url: String,
        /// An event type such as task.done or 'approval.*'; repeatable [default: all events, or all
        /// alerts for Slack]
        #[arg(long = "event", value_name = "TYPE")]
        events: Option<Vec<String>>,
        /// The request body: slack is for the URL of a Slack incoming webhook
        #[arg(long, value_parser = ["json", "slack"], default_value = "json")]
        format: String,
        #[command(flatten)]
        output: Format,
    },
    /// List the endpoints
    List(Format),
    /// Change an endpoint's URL or events
    Set {
        #[command(flatten)]
        endpoint: Endpoint,
        /// The new URL
        #[arg(long, required_unless_present = "events")]
        url: Option<String>,
        /// An event type; repeatable. Replaces the current list
        #[arg(long = "event", value_name = "TYPE")]
        events: Option<Vec<String>>,
    },
    /// Send a test event, and print the response
    Test(Endpoint),
    /// List an endpoint's messages and their latest deliveries
    Deliveries {
        #[command(flatten)]
        endpoint: Endpoint,
        /// Only pending and failed messages
        #[arg(long)]
        undelivered: bool,
        /// How many messages to list
        #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u32).range(1..))]
        limit: u32,
        #[command(flatten)]
        output: Format,
    },
    /// Send messages again
    Resend {
        /// Message ids, which receivers see as the header webhook-id
        #[arg(required = true)]
        messages: Vec<Uuid>,
    },
    /// Resume sending to an endpoint
    Enable(Endpoint),
    /// Stop sending to an endpoint; it misses events until it is enabled
    Disable(Endpoint),
    /// Print a new signing secret; the previous one also signs for 24 hours
    Rotate(Endpoint),
    /// Delete an endpoint
    Remove(Endpoint),
}

/// The argument that identifies an endpoint.
#[derive(Debug, Args)]
pub struct Endpoint {
    /// The endpoint's id, or its last 8 characters
    id: GivenId,
}

impl Endpoint {
    async fn path(&self, remote: &Remote) -> Result<String> {
        let given = self.id.to_string().to_lowercase();
        let ids: Vec<Uuid> = endpoints(remote)
            .await?
            .iter()
            .map(|it| plain(&it["id"]))
            .filter(|id| id.ends_with(&given))
            .filter_map(|id| id.parse().ok())
            .collect();
        Ok(format!(
            "{PATH}/{}",
            self.id.only(&ids, "webhook endpoint")?
        ))
    }

    async fn change(&self, remote: &Remote, changes: Value) -> Result<()> {
        let changed = remote
            .put(&self.path(remote).await?, &without_nulls(changes))
            .await?;
        Format { json: false }.list(vec![changed], ENDPOINTS, "");
        Ok(())
    }
}

/// Runs the command through the API.
pub async fn run(command: Webhook) -> Result<()> {
    // Even reading webhooks requires an admin.
    let remote = &Remote::to_change().await?;
    match command {
        Webhook::Add {
            url,
            events,
            format,
            output,
        } => {
            let new = json!({"url": url, "events": events, "format": format});
            print_added(&remote.post(PATH, &without_nulls(new)).await?, output);
        }
        Webhook::List(output) => {
            let advice = "No webhook endpoints. Add one with `devart webhook add URL`.";
            output.list(endpoints(remote).await?, ENDPOINTS, advice);
        }
        Webhook::Set {
            endpoint,
            url,
            events,
        } => {
            endpoint
                .change(remote, json!({"url": url, "events": events}))
                .await?;
        }
        Webhook::Test(it) => test(remote, &it.path(remote).await?).await?,
        Webhook::Deliveries {
            endpoint,
            undelivered,
            limit,
            output,
        } => {
            let path = endpoint.path(remote).await? + "/messages";
            let filter = json!({"undelivered": undelivered, "limit": limit});
            print_messages(remote.list(&path, &filter).await?, output);
        }
        Webhook::Resend { messages } => {
            for id in messages {
                remote
                    .post_empty(&format!("/api/webhook-messages/{id}/resend"))
                    .await?;
                say!("Queued {id}.");
            }
        }
        Webhook::Enable(it) => it.change(remote, json!({"enabled": true})).await?,
        Webhook::Disable(it) => it.change(remote, json!({"enabled": false})).await?,
        Webhook::Rotate(it) => {
            let path = it.path(remote).await? + "/rotate";
            print_secret(&remote.post_empty(&path).await?);
        }
        Webhook::Remove(it) => {
            remote.delete(&it.path(remote).await?).await?;
            say!("Deleted the endpoint.");
        }
    }
    Ok(())
}

async fn endpoints(remote: &Remote) -> Result<Vec<Value>> {
    let list = remote.get(PATH).await?;
    Ok(list["items"].as_array().cloned().unwrap_or_default())
}

fn print_added(endpoint: &Value, output: Format) {
    if let Some(other) = endpoint["duplicate_of"].as_str() {
        warn!(
            "warning: the endpoint {other} already has this URL, so events that match both arrive \
             twice. To undo: devart webhook remove {}",
            plain(&endpoint["id"])
        );
    }
    if output.json {
        return print_json(endpoint);
    }
    let id = plain(&endpoint["id"]);
    warn!("Added the endpoint. Try it with `devart webhook test {id}`.");
    if endpoint["format"] == "json" {
        print_secret(endpoint);
    }
}

fn print_secret(endpoint: &Value) {
    warn!("The signing secret is shown only once:");
    say!("{}", plain(&endpoint["secret"]));
}

fn print_messages(mut messages: Vec<Value>, output: Format) {
    if !output.json {
        for message in &mut messages {
            // Under this name the id is printed in full.
            message["message"] = message["id"].clone();
            message["response"] = last_response(message).into();
        }
    }
    output.list(messages, MESSAGES, "No messages.");
}

fn last_response(message: &Value) -> String {
    let parts = ["status", "response", "error"].map(|it| plain(&message["deliveries"][0][it]));
    one_line(parts.join(" ").trim())
}

async fn test(remote: &Remote, path: &str) -> Result<()> {
    let queued = remote.post_empty(&format!("{path}/test")).await?;
    // The page that begins with this message, however many newer ones there are.
    let cursor = Uuid::from_u128(Uuid::parse_str(&plain(&queued["id"]))?.as_u128() + 1);
    let path = format!("{path}/messages?limit=1&cursor={cursor}");
    let started = Instant::now();
    while started.elapsed() < TEST_TIMEOUT {
        tokio::time::sleep(Duration::from_millis(200)).await;
        let page = remote.poll(&path).await?;
        let message = &page["items"][0];
        if message["status"] != "pending" {
            let response = last_response(message);
            ensure!(
                message["status"] == "delivered",
                "The test failed: {response}"
            );
            say!("Delivered: {response}");
            return Ok(());
        }
    }
    bail!("The test is still queued. Check that devart-notify is running.")
}
