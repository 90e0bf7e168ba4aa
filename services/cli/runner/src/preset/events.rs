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
            .filter_map(|it| serde_json::from_str::<Value>(it).ok())
            // With `--verbose`, Claude Code prints all of its events as one array.
            .flat_map(|line| match line {
                Value::Array(events) => events.into_iter().rev().collect(),
                event => vec![event],
            });
        let mut events = events.filter(|it| it["type"].is_string()).peekable();
        events.peek()?;
        let message = events
            .find(|it| it["type"] == self.r#type)
            .unwrap_or_default();
        let text = message.pointer(&self.text).and_then(Value::as_str);
        Some(text.unwrap_or_default().trim().to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_message_is_found_in_lines_and_in_an_array() {
        let events = Events {
            arguments: Vec::new(),
            r#type: "result".to_owned(),
            text: "/result".to_owned(),
        };
        let [first, last] = ["a", "b"].map(|it| format!(r#"{{"type":"result","result":"{it}"}}"#));
        for output in [format!("{first}\n{last}"), format!("[{first},{last}]")] {
            assert_eq!(events.last_message(&output).as_deref(), Some("b"));
        }
        assert_eq!(events.last_message("Done.\n[1]"), None);
    }
}
