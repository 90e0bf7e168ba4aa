//! Slack's Web API.

use anyhow::Context;
use devart_kit::http_client::{HttpClient, HttpOptions};
use devart_kit::outbox::HandlerError;
use secrecy::SecretString;
use serde_json::{Value, json};

use crate::retry_after;

/// Errors that a retry cannot overcome. A rejected token is retried, since it can be replaced.
const PERMANENT: [&str; 8] = [
    "cant_update_message",
    "channel_not_found",
    "edit_window_closed",
    "invalid_blocks",
    "is_archived",
    "message_not_found",
    "msg_too_long",
    "not_in_channel",
];

pub struct Api {
    http: HttpClient,
    bot_token: SecretString,
    app_token: SecretString,
}

impl Api {
    pub fn new(url: &str, bot_token: &str, app_token: &str) -> anyhow::Result<Self> {
        // Allow large responses, because Slack's response repeats the message.
        let options = HttpOptions {
            largest_answer: 1 << 20,
            ..HttpOptions::default()
        };
        Ok(Self {
            http: HttpClient::new(url, options).context("SLACK_API_URL is invalid")?,
            bot_token: bot_token.to_owned().into(),
            app_token: app_token.to_owned().into(),
        })
    }

    /// Calls a method as the bot.
    pub async fn call(&self, method: &str, body: &Value) -> Result<Value, HandlerError> {
        self.call_as(&self.bot_token, method, body).await
    }

    /// The URL for one Socket Mode connection. It contains a secret.
    pub async fn socket_url(&self) -> anyhow::Result<String> {
        let response = self
            .call_as(&self.app_token, "apps.connections.open", &json!({}))
            .await?;
        let url = response["url"].as_str().context("Slack returned no URL")?;
        Ok(url.to_owned())
    }

    async fn call_as(
        &self,
        token: &SecretString,
        method: &str,
        body: &Value,
    ) -> Result<Value, HandlerError> {
        let sent = self.http.post_json_as(method, body, token, None).await;
        let response = sent.map_err(|error| HandlerError::retry(format!("Slack {error}")))?;
        let result: Value = serde_json::from_slice(&response.body).unwrap_or_default();
        if result["ok"] == true {
            return Ok(result);
        }
        let code = result["error"].as_str().unwrap_or(response.status.as_str());
        let advice = match code {
            "channel_not_found" | "not_in_channel" => {
                ". Check the channel ID, and send /invite @devart in the channel"
            }
            _ => "",
        };
        let error = format!("Slack refused {method}: {code}{advice}");
        if PERMANENT.contains(&code) {
            return Err(HandlerError::Permanent(error));
        }
        let after = retry_after::of(&response.headers);
        Err(HandlerError::Retry { error, after })
    }
}
