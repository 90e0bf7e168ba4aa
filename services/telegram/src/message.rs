//! An outgoing Telegram message: text with optional buttons.

use serde::Serialize;
use serde_json::Value;

/// A new message, or an edit of an existing one.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Message {
    /// The text in MarkdownV2.
    pub markdown: String,
    /// The buttons, row by row.
    pub buttons: Vec<Vec<Button>>,
    /// The ID of the message to edit.
    pub replaces: Option<i64>,
    /// Whether users reply to it, in which case it must not be merged with others.
    pub takes_answers: bool,
}

/// A button in the Bot API's format.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Button {
    pub text: String,
    /// The data that Telegram sends when it is pressed, at most 64 bytes.
    #[serde(rename = "callback_data")]
    pub data: String,
}

/// The location of a sent message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Place {
    pub chat_id: i64,
    pub message_id: i64,
}

impl Message {
    /// Text without buttons.
    pub fn text(markdown: impl Into<String>) -> Self {
        Self {
            markdown: markdown.into(),
            ..Self::default()
        }
    }

    /// Whether it can be merged with other messages: it is new and has only text.
    pub fn is_mere_text(&self) -> bool {
        self.buttons.is_empty() && self.replaces.is_none() && !self.takes_answers
    }
}

impl Button {
    pub fn new(text: impl Into<String>, data: impl Into<String>) -> Self {
        Self {
            text: text.into(),
            data: data.into(),
        }
    }
}

impl Place {
    /// Reads the location from the message that Telegram returns. `None` if the fields are missing.
    pub fn of(message: &Value) -> Option<Self> {
        Some(Self {
            chat_id: message.pointer("/chat/id")?.as_i64()?,
            message_id: message.get("message_id")?.as_i64()?,
        })
    }
}
