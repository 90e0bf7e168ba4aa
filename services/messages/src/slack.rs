//! Text as a Slack message. It uses only literal text, never `mrkdwn`, so untrusted input cannot
//! become a mention, a link or formatting.

use serde_json::{Value, json};

use crate::text::{Piece, Text, one_line};

/// Slack's limit on the text of a section. It applies to the escaped text.
const LONGEST_SECTION: usize = 3000;

const LONGEST_NOTIFICATION: usize = 200;

impl Text {
    /// The body for an incoming webhook or, with a channel added, for `chat.postMessage`.
    pub fn slack(&self) -> Value {
        let mut blocks = Vec::new();
        let mut paragraph = String::new();
        for piece in &self.0 {
            match piece {
                Piece::Plain(words) | Piece::Bold(words) | Piece::Code(words) => {
                    paragraph.push_str(words);
                }
                Piece::Quote(words) => {
                    blocks.extend(sections(&std::mem::take(&mut paragraph)));
                    blocks.push(preformatted(words));
                }
            }
        }
        blocks.extend(sections(&paragraph));
        let notification = escape(&one_line(&self.to_string(), LONGEST_NOTIFICATION));
        json!({
            "text": notification, "blocks": blocks, "mrkdwn": false, "parse": "none",
            "unfurl_links": false, "unfurl_media": false,
        })
    }
}

fn preformatted(text: &str) -> Value {
    json!({"type": "rich_text", "elements": [
        {"type": "rich_text_preformatted", "elements": [{"type": "text", "text": text}]},
    ]})
}

/// As many sections as the text needs.
fn sections(text: &str) -> Vec<Value> {
    let mut sections = Vec::new();
    let mut rest = text.trim();
    while !rest.is_empty() {
        let mut length = 0;
        let overflow = rest.find(|character: char| {
            length += escape(&character.to_string()).encode_utf16().count();
            length > LONGEST_SECTION
        });
        let (first, next) = rest.split_at(overflow.unwrap_or(rest.len()));
        sections.push(json!({
            "type": "section", "text": {"type": "plain_text", "text": first, "emoji": false},
        }));
        rest = next;
    }
    sections
}

fn escape(text: &str) -> String {
    text.replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;")
}
