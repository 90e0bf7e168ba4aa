//! The wire protocol: Phoenix channels, with the two serializers of the Supabase client.

mod join;

use std::fmt::Write;

use serde::Deserialize;
use serde_json::Value;
use serde_json::json;

pub use join::{Binding, Happening, Join};

use crate::table::write_text;

/// The message format, selected by the URL parameter `vsn`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Serializer {
    /// 1.0.0: objects.
    Objects,
    /// 2.0.0: arrays.
    Arrays,
}

/// A message from a client.
#[derive(Debug, Deserialize)]
pub struct Message {
    /// The reference of the join that this message belongs to.
    #[serde(default)]
    pub join_ref: Option<String>,
    #[serde(rename = "ref", default)]
    pub reference: Option<String>,
    pub topic: String,
    pub event: String,
    #[serde(default)]
    pub payload: Value,
}

impl Serializer {
    /// Selects the format by `vsn`. As in Phoenix, the default is the older one.
    pub fn of_version(version: Option<&str>) -> Self {
        match version {
            Some(version) if version.starts_with("2.") => Self::Arrays,
            _ => Self::Objects,
        }
    }

    /// Parses a message.
    ///
    /// # Errors
    /// When it is malformed.
    pub fn read(self, text: &str) -> serde_json::Result<Message> {
        match self {
            // Parse an object first, because serde would also accept an array for a struct.
            Self::Objects => {
                let object: serde_json::Map<String, Value> = serde_json::from_str(text)?;
                serde_json::from_value(object.into())
            }
            Self::Arrays => {
                let (join_ref, reference, topic, event, payload) = serde_json::from_str(text)?;
                Ok(Message {
                    join_ref,
                    reference,
                    topic,
                    event,
                    payload,
                })
            }
        }
    }

    /// Writes a message. `payload` is JSON.
    pub fn write(
        self,
        join_ref: Option<&str>,
        reference: Option<&str>,
        topic: &str,
        event: &str,
        payload: &str,
    ) -> String {
        let [join_ref, reference] = [join_ref, reference].map(|it| json!(it).to_string());
        let mut text = String::with_capacity(payload.len() + topic.len() + 96);
        let mut quoted = String::new();
        write_text(topic, &mut quoted);
        // Writing to a string does not fail.
        let _ = match self {
            Self::Arrays => write!(
                text,
                "[{join_ref},{reference},{quoted},\"{event}\",{payload}]"
            ),
            Self::Objects => write!(
                text,
                "{{\"join_ref\":{join_ref},\"ref\":{reference},\"topic\":{quoted},\
                 \"event\":\"{event}\",\"payload\":{payload}}}"
            ),
        };
        text
    }

    /// Builds the reply to a message.
    pub fn reply(self, to: &Message, status: &str, response: &Value) -> String {
        let payload = json!({"status": status, "response": response}).to_string();
        let (join_ref, reference) = (to.join_ref.as_deref(), to.reference.as_deref());
        self.write(join_ref, reference, &to.topic, "phx_reply", &payload)
    }

    /// Builds a `phx_error` for missed changes, after which the client rejoins and the page
    /// refetches.
    pub fn error(self, topic: &str, reason: &str) -> String {
        let payload = json!({"reason": reason}).to_string();
        self.write(None, None, topic, "phx_error", &payload)
    }

    /// Builds a status message for a channel. `extension` names the feature that it concerns.
    pub fn system(self, topic: &str, extension: &str, status: &str, message: &str) -> String {
        let name = topic.strip_prefix("realtime:").unwrap_or(topic);
        let payload = json!({
            "extension": extension, "status": status, "message": message, "channel": name,
        });
        self.write(None, None, topic, "system", &payload.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_serializers_are_read_and_written() {
        let arrays = r#"["1","2","realtime:a \"b\"","phx_join",{"x":1}]"#;
        let objects = r#"{"join_ref":"1","ref":"2","topic":"realtime:a \"b\"","event":"phx_join","payload":{"x":1}}"#;
        for (version, text) in [("2.0.0", arrays), ("1.0.0", objects)] {
            let serializer = Serializer::of_version(Some(version));
            let read = serializer.read(text).expect("a message");
            assert_eq!(read.payload, json!({"x": 1}));
            let (join_ref, reference) = (read.join_ref.as_deref(), read.reference.as_deref());
            let payload = read.payload.to_string();
            let written = serializer.write(join_ref, reference, &read.topic, &read.event, &payload);
            assert_eq!(written, text);
        }
    }

    #[test]
    fn a_heartbeat_has_no_join() {
        let text = r#"[null,"7","phoenix","heartbeat",{}]"#;
        let message = Serializer::Arrays.read(text).expect("a message");
        assert_eq!(
            Serializer::Arrays.reply(&message, "ok", &json!({})),
            r#"[null,"7","phoenix","phx_reply",{"response":{},"status":"ok"}]"#
        );
        let text = r#"{"topic":"phoenix","event":"heartbeat","payload":{},"ref":"7"}"#;
        let message = Serializer::Objects.read(text).expect("a message");
        assert_eq!(message.join_ref, None);
    }

    #[test]
    fn invalid_message_is_an_error() {
        for text in ["", "{}", "[]", "[1,2,3,4,5]", r#"["1","2","t","e"]"#] {
            assert!(Serializer::Arrays.read(text).is_err(), "{text}");
            assert!(Serializer::Objects.read(text).is_err(), "{text}");
        }
    }
}
