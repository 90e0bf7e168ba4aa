//! The pull request of the demo: a real payload (see README.md here), made unique, because devart
//! rightly ignores a pull request that it knows already. And whether the App is at work there.

use anyhow::{Context, Result};
use devart_common::installation::Installation;
use devart_core::signature;
use devart_operator::api::Api;
use rand::RngExt;
use serde_json::{Value, json};
use uuid::Uuid;

/// Whose pull request it is. A name of the demo's own: what is set up for it concerns nobody else.
pub const REPOSITORY: &str = "devart-examples/hello-world";

const PAYLOAD: &str = include_str!("pull_request.opened.json");

/// What GitHub would send.
pub struct Delivery {
    /// What happened.
    pub event: &'static str,
    /// GitHub's id of it.
    pub id: String,
    /// The raw body, which is what the signature is over.
    pub body: Vec<u8>,
    /// Repository and number, for people.
    pub subject: String,
}

impl Delivery {
    /// Posts it as GitHub would.
    pub async fn send(&self, api: &Api, secret: &str) -> Result<Value> {
        let signature = signature::sign(secret, &self.body);
        let headers = [
            ("Content-Type", "application/json"),
            ("User-Agent", "GitHub-Hookshot/devart-demo"),
            ("X-GitHub-Event", self.event),
            ("X-GitHub-Delivery", self.id.as_str()),
            ("X-Hub-Signature-256", signature.as_str()),
        ];
        let body = self.body.clone();
        api.post_from_outside("/api/webhooks/github", &headers, body)
            .await
    }
}

/// The secret that signs deliveries.
pub fn secret(installation: &Installation) -> Result<&str> {
    let secrets = installation.get("GITHUB_WEBHOOK_SECRET")?;
    Ok(secrets.split(',').next().unwrap_or(secrets).trim())
}

/// The payload with a number and a head commit of its own.
pub fn fresh() -> Result<Delivery> {
    let mut payload: Value =
        serde_json::from_str(PAYLOAD).context("reading the example payload")?;
    let mut random = rand::rng();
    let number: u32 = random.random_range(1000..1_000_000);
    let sha: [u8; 20] = random.random();
    payload["number"] = number.into();
    payload["pull_request"]["number"] = number.into();
    payload["pull_request"]["head"]["sha"] = hex::encode(sha).into();
    payload["repository"]["full_name"] = REPOSITORY.into();
    payload["pull_request"]["html_url"] =
        format!("https://github.com/{REPOSITORY}/pull/{number}").into();
    let body = serde_json::to_vec(&payload).context("writing the payload")?;
    Ok(Delivery {
        event: "pull_request",
        id: Uuid::new_v4().to_string(),
        body,
        subject: format!("{REPOSITORY}#{number}"),
    })
}

/// That the App may write on the demo's pull requests, or may not: then devart leaves GitHub alone.
pub fn installation(is_active: bool) -> Result<Delivery> {
    let payload: Value = serde_json::from_str(PAYLOAD).context("reading the example payload")?;
    let (owner, _) = REPOSITORY.split_once('/').context("the owner")?;
    let body = json!({
        "action": if is_active { "unsuspend" } else { "suspend" },
        "installation": {"id": payload["installation"]["id"], "account": {"login": owner}},
    });
    Ok(Delivery {
        event: "installation",
        id: Uuid::new_v4().to_string(),
        body: serde_json::to_vec(&body).context("writing the payload")?,
        subject: owner.to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_deliveries_are_about_different_pull_requests() {
        let (first, second) = (fresh().expect("one"), fresh().expect("two"));
        assert_ne!(first.id, second.id);
        assert_ne!(first.body, second.body);
    }

    #[test]
    fn the_payload_is_an_opened_pull_request() {
        let payload: Value = serde_json::from_slice(&fresh().expect("one").body).expect("JSON");
        assert_eq!(payload["action"], "opened");
        assert_eq!(payload["number"], payload["pull_request"]["number"]);
    }
}
