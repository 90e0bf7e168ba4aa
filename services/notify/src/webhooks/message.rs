//! The body and signature of a webhook, as Standard Webhooks specifies them.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use devart_messages::describe;
use devart_messages::text::Text;
use ring::hmac;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use uuid::Uuid;

use crate::links::Links;

/// One event for one endpoint.
#[derive(Deserialize)]
pub struct Message {
    pub id: Uuid,
    r#type: String,
    created_at: String,
    page: String,
    data: Map<String, Value>,
}

impl Message {
    /// The request body in an endpoint's format.
    pub fn body(self, format: &str, project: &str, links: &Links) -> String {
        let is_alert = self.data.contains_key("kind");
        let mut data = Value::Object(self.data);
        if format == "slack" {
            let text = match is_alert {
                true => describe(&data),
                false => Text::default().plain(data["message"].as_str().unwrap_or_default()),
            };
            return text.slack().to_string();
        }
        if is_alert {
            data["message"] = describe(&data).to_string().into();
        }
        data["project"] = project.into();
        data["url"] = links.page(project, &self.page).into();
        let mut event = json!({"type": self.r#type, "timestamp": self.created_at});
        event["data"] = data;
        event.to_string()
    }
}

/// The header `webhook-signature`: one signature for each secret.
pub fn signature(secrets: &[Vec<u8>], id: Uuid, timestamp: i64, body: &str) -> String {
    let content = format!("{id}.{timestamp}.{body}");
    let signatures = secrets.iter().map(|secret| {
        let tag = hmac::sign(
            &hmac::Key::new(hmac::HMAC_SHA256, secret),
            content.as_bytes(),
        );
        format!("v1,{}", BASE64_STANDARD.encode(tag))
    });
    signatures.collect::<Vec<_>>().join(" ")
}
