//! GitHub, as far as it delivers webhooks.

use anyhow::Result;
use devart_stack::bridges::BRIDGES;
use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;

use super::api::Api;
use super::http::{Answer, send};

/// A delivery as GitHub documents it.
pub const PAYLOAD: &str = include_str!("../../dev/demo/src/pull_request.opened.json");

/// Makes each running task the turn of an issue.
pub const ISSUE_TURNS: &str = include_str!("issue_turns.sql");
/// For sweeps: gives those turns a goal.
pub const GOAL_TURNS: &str = include_str!("goal_turns.sql");
/// For sweeps: a query that makes an assignment in `assigned/PROJECT`.
pub const ASSIGNMENT: &str = include_str!("assignment.sql");
/// For sweeps: a query that starts a campaign, and marks the repositories as listed.
pub const CAMPAIGN: &str = include_str!("campaign.sql");

/// What the bridge to GitHub delivers.
pub fn topics() -> &'static [&'static str] {
    let bridge = BRIDGES.iter().find(|it| it.name == "github");
    bridge.expect("the bridge to GitHub").topics
}

/// The header that vouches for a delivery.
pub fn sign(secret: &str, body: &str) -> Result<String> {
    let mut mac = Hmac::<Sha256>::new_from_slice(secret.as_bytes())?;
    mac.update(body.as_bytes());
    Ok(format!(
        "sha256={}",
        hex::encode(mac.finalize().into_bytes())
    ))
}

/// Delivers a pull request's event under this id.
pub async fn deliver(api: &Api, id: &str, body: &str, signature: Option<String>) -> Result<Answer> {
    deliver_event(api, "pull_request", id, body, signature).await
}

/// Delivers any event.
pub async fn deliver_event(
    api: &Api,
    event: &str,
    id: &str,
    body: &str,
    signature: Option<String>,
) -> Result<Answer> {
    let request = api
        .anonymous
        .request(reqwest::Method::POST, "/api/webhooks/github")
        .header("content-type", "application/json")
        .header("x-github-event", event)
        .header("x-github-delivery", id)
        .body(body.to_owned());
    send(match signature {
        Some(signature) => request.header("x-hub-signature-256", signature),
        None => request,
    })
    .await
}

/// Returns the id of a new assignment that waits on its branch in a folder.
pub async fn on_branch(owner: &sqlx::PgPool) -> sqlx::Result<String> {
    sqlx::raw_sql(include_str!("on_branch.sql"))
        .execute(owner)
        .await?;
    let newest = "select max(id::text) from devart.tasks where kind = 'assignment'";
    sqlx::query_scalar(newest).fetch_one(owner).await
}
