//! The body and signature of a webhook, as Standard Webhooks specifies them.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use devart_messages::describe;
use devart_messages::links::Links;
use devart_messages::text::Text;
use ring::hmac;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use uuid::Uuid;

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
        let url = links.page(project, &self.page);
        if format == "slack" {
            let text = match is_alert {
                true => describe(&data),
                false => Text::default().plain(data["message"].as_str().unwrap_or_default()),
            };
            return for_slack(&text, project, &url).to_string();
        }
        if is_alert {
            data["message"] = describe(&data).to_string().into();
        }
        data["project"] = project.into();
        data["url"] = url.into();
        let mut event = json!({"type": self.r#type, "timestamp": self.created_at});
        event["data"] = data;
        event.to_string()
    }
}

/// The body for a Slack webhook. It ends with a link rather than a button, whose clicks an app
/// would have to acknowledge.
fn for_slack(text: &Text, project: &str, url: &str) -> Value {
    let label = match project {
        "default" => "Open console".to_owned(),
        _ => format!("Open project {project}"),
    };
    let mut message = text.slack();
    if let Some(blocks) = message["blocks"].as_array_mut() {
        let link = json!({"type": "mrkdwn", "text": format!("<{url}|{label}>")});
        blocks.push(json!({"type": "context", "elements": [link]}));
    }
    message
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
