//! The text of alerts and approval requests, shared by Telegram, Slack and webhooks.

pub mod alert;
pub mod links;
pub mod question;
pub mod replay_question;
mod slack;
pub mod text;
pub mod wording;

use serde_json::Value;

use text::Text;

/// Describes an alert, given its payload with the member `kind`. An alert that this crate has no
/// wording for is described by its member `message`, or else by its kind.
pub fn describe(payload: &Value) -> Text {
    match serde_json::from_value(payload.clone()) {
        Ok(alert) => wording::of(&alert),
        Err(_) => {
            let kind = payload["kind"].as_str().unwrap_or("unknown");
            Text::default().plain("⚠️ Alert: ").code(kind)
        }
    }
}
