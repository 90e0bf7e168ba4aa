//! The outbox payloads of the Telegram bridge.

use devart_messages::alert::Alert;
use serde::{Deserialize, Deserializer, de};
use serde_json::Value;
use uuid::Uuid;

use crate::answer::Answer;

/// The payload of topic `telegram.alert`.
#[derive(Debug, Clone)]
pub enum Notification {
    /// For every chat that gets alerts.
    Alert(Alert),
    /// An alert of a project other than `default`, for the private chat of one member.
    MemberAlert {
        chat: String,
        project: String,
        alert: Alert,
    },
    /// An approval request, for all alert chats or for one chat that asked to see it.
    Question {
        approval_id: Uuid,
        chat: Option<String>,
    },
    /// The messages about this approval are outdated and must be edited.
    QuestionChanged { approval_id: Uuid },
    /// A reply to a command.
    Answer { chat: String, answer: Answer },
}

#[derive(Deserialize)]
struct About {
    approval_id: Uuid,
    #[serde(default)]
    chat: Option<String>,
}

#[derive(Deserialize)]
struct ForChat {
    chat: String,
}

#[derive(Deserialize)]
struct ForMember {
    chat: String,
    project: String,
    alert: Alert,
}

/// Dispatches on `kind`. serde's tagged enums would buffer amounts with a loss of precision.
impl<'de> Deserialize<'de> for Notification {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let payload = Value::deserialize(deserializer)?;
        let kind = payload.get("kind").and_then(Value::as_str);
        match kind {
            Some("approval_requested" | "question") => serde_json::from_value(payload)
                .map(|About { approval_id, chat }| Self::Question { approval_id, chat }),
            Some("question_changed") => serde_json::from_value(payload)
                .map(|About { approval_id, .. }| Self::QuestionChanged { approval_id }),
            Some("member_alert") => serde_json::from_value(payload).map(
                |ForMember {
                     chat,
                     project,
                     alert,
                 }| Self::MemberAlert {
                    chat,
                    project,
                    alert,
                },
            ),
            Some("answer") => answer(payload),
            _ => serde_json::from_value(payload).map(Self::Alert),
        }
        .map_err(de::Error::custom)
    }
}

fn answer(payload: Value) -> serde_json::Result<Notification> {
    let ForChat { chat } = ForChat::deserialize(&payload)?;
    let answer = serde_json::from_value(payload)?;
    Ok(Notification::Answer { chat, answer })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const ID: &str = "01890000-0000-7000-8000-000000000001";

    #[test]
    fn approval_request_goes_to_every_chat_or_one() {
        for (payload, expected) in [
            (
                json!({"kind": "approval_requested", "approval_id": ID, "subject": "task"}),
                None,
            ),
            (
                json!({"kind": "question", "approval_id": ID, "chat": "42"}),
                Some("42"),
            ),
        ] {
            let Notification::Question { chat, .. } =
                serde_json::from_value(payload).expect("news")
            else {
                panic!("no question");
            };
            assert_eq!(chat.as_deref(), expected);
        }
    }

    #[test]
    fn an_answer_goes_to_its_chat() {
        let payload = json!({"kind": "answer", "chat": "42", "command": "hint", "did": null});
        let news = serde_json::from_value(payload).expect("news");
        assert!(
            matches!(news, Notification::Answer { chat, answer: Answer::Hint } if chat == "42")
        );
    }

    #[test]
    fn incomplete_or_unknown_payload_is_refused() {
        for payload in [
            json!({"kind": "question"}),
            json!({"kind": "answer", "chat": "42"}),
            json!({"kind": "answer", "command": "hint", "did": null}),
            json!({"kind": "party"}),
        ] {
            assert!(serde_json::from_value::<Notification>(payload).is_err());
        }
    }
}
