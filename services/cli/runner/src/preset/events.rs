//! Finds the last message of a program that prints all of its messages.

use serde::Deserialize;
use serde_json::Value;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Events {
    /// With these, the program prints one JSON object on each line.
    pub arguments: Vec<String>,
    /// The `type` of a message.
    r#type: String,
    /// The JSON pointer to its text.
    text: String,
}

impl Events {
    /// `None` if the output is in another format.
    pub fn last_message(&self, output: &str) -> Option<String> {
        let events = output
            .lines()
            .rev()
            .filter_map(|it| serde_json::from_str::<Value>(it).ok());
        let mut events = events.filter(|it| it["type"].is_string()).peekable();
        events.peek()?;
        let message = events
            .find(|it| it["type"] == self.r#type)
            .unwrap_or_default();
        let text = message.pointer(&self.text).and_then(Value::as_str);
        Some(text.unwrap_or_default().trim().to_owned())
    }
}
