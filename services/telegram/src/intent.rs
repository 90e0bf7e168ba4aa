//! Extracts a user's command from a Bot API update.

use serde_json::Value;

use crate::command;

/// A command from a user.
#[derive(Debug, Clone, PartialEq)]
pub struct Intent {
    pub update_id: i64,
    /// The user's Telegram ID.
    pub sender: i64,
    /// The chat for the reply. `None` if the result is shown only to the user who pressed a button.
    pub chat: Option<i64>,
    /// The topic of that chat, if it is a forum.
    pub topic: Option<i64>,
    /// The bot that a command in a group names.
    pub addressee: Option<String>,
    /// The ID of the button press, which must be acknowledged.
    pub press: Option<String>,
    /// When the message was sent, in Unix time. Telegram does not tell when a button was pressed.
    pub sent_at: Option<i64>,
    pub command: &'static str,
    pub arguments: Value,
}

impl Intent {
    /// Parses an update. Returns `None` for unknown kinds, since Telegram keeps adding new ones.
    /// Commands are accepted only in private chats. Other chats allow buttons and replies to
    /// approval requests, and a command there gets a reply that says so.
    pub fn of(update: &Value) -> Option<Self> {
        let update_id = update_id(update)?;
        if let Some(message) = update.get("message") {
            // Postgres text cannot contain NUL.
            let text = message.get("text")?.as_str()?.replace('\0', " ");
            let is_private = private_chat(message).is_some();
            let (command, arguments) = match decided(message, &text) {
                Some(decision) => decision,
                None if is_private => command::read(&text),
                None => command::in_group(&text)?,
            };
            return Some(Self {
                update_id,
                sender: number(message, "/from/id")?,
                chat: Some(number(message, "/chat/id")?),
                // A thread of replies has this ID too, but nothing can be sent to it.
                topic: number(message, "/message_thread_id")
                    .filter(|_| message["is_topic_message"] == true),
                addressee: command::addressee(&text).filter(|_| !is_private),
                press: None,
                sent_at: number(message, "/date"),
                command,
                arguments,
            });
        }
        let press = update.get("callback_query")?;
        let (command, arguments) = command::pressed(press.get("data")?.as_str()?)?;
        let chat = press.get("message").and_then(private_chat);
        Some(Self {
            update_id,
            sender: number(press, "/from/id")?,
            // A decision needs no reply, because the approval's message is edited to show the
            // result.
            chat: chat.filter(|_| command != "decide"),
            topic: None,
            addressee: None,
            press: Some(press.get("id")?.as_str()?.to_owned()),
            sent_at: None,
            command,
            arguments,
        })
    }

    /// The intent that tells the same user that the command failed.
    pub fn given_up(&self) -> Self {
        Self {
            command: "failed",
            arguments: Value::Object(serde_json::Map::new()),
            ..self.clone()
        }
    }
}

/// Telegram's ID of an update.
pub fn update_id(update: &Value) -> Option<i64> {
    number(update, "/update_id")
}

/// The decision in a reply to another message, if any.
fn decided(message: &Value, text: &str) -> Option<command::Command> {
    let answered = number(message, "/reply_to_message/message_id")?;
    command::decided(text, number(message, "/chat/id")?, answered)
}

fn private_chat(message: &Value) -> Option<i64> {
    let is_private = message.pointer("/chat/type")?.as_str()? == "private";
    number(message, "/chat/id").filter(|_| is_private)
}

fn number(value: &Value, pointer: &str) -> Option<i64> {
    value.pointer(pointer)?.as_i64()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn message(chat: Value, text: &str) -> Value {
        json!({"update_id": 7, "message": {
            "message_id": 1, "from": {"id": 42, "is_bot": false}, "chat": chat, "text": text,
            "date": 1_800_000_000,
        }})
    }

    #[test]
    fn only_a_private_chat_can_command() {
        let private = json!({"id": 42, "type": "private"});
        let wish = Intent::of(&message(private, "/status")).expect("a wish");
        assert_eq!(
            (wish.sender, wish.chat, wish.command),
            (42, Some(42), "status")
        );
        assert_eq!(wish.sent_at, Some(1_800_000_000));
        for kind in ["group", "supergroup", "channel"] {
            let group = json!({"id": -42, "type": kind});
            let wish = Intent::of(&message(group.clone(), "/stop now")).expect("a wish");
            assert_eq!((wish.command, wish.chat), ("help", Some(-42)), "{kind}");
            for text in ["stop now", "/dance"] {
                assert_eq!(Intent::of(&message(group.clone(), text)), None, "{kind}");
            }
        }
    }

    #[test]
    fn a_button_counts_in_every_chat() {
        for kind in ["private", "supergroup"] {
            let data = "approve:01890000-0000-7000-8000-000000000001";
            let chat = json!({"id": -1, "type": kind});
            let update = json!({"update_id": 7, "callback_query": {
                "id": "99", "from": {"id": 42}, "data": data,
                "message": {"message_id": 5, "chat": chat, "date": 0},
            }});
            let wish = Intent::of(&update).expect("a wish");
            assert_eq!((wish.command, wish.chat), ("decide", None));
            assert_eq!(wish.press.as_deref(), Some("99"));
        }
    }

    #[test]
    fn reply_to_an_approval_request_works_in_every_chat() {
        let mut update = message(json!({"id": -42, "type": "supergroup"}), "/reject why");
        assert_eq!(Intent::of(&update), None, "it answers nothing");
        update["message"]["reply_to_message"] = json!({"message_id": 5});
        let wish = Intent::of(&update).expect("a wish");
        assert_eq!((wish.command, wish.chat), ("decide", Some(-42)));
        assert_eq!(wish.arguments["message_id"], 5);
        update["message"]["text"] = json!("why?");
        assert_eq!(Intent::of(&update), None, "people talk to each other");
    }

    #[test]
    fn other_updates_are_ignored() {
        let private = json!({"id": 42, "type": "private"});
        for update in [
            json!(null),
            json!([]),
            json!({}),
            json!({"update_id": "7"}),
            json!({"update_id": 1e300, "message": {}}),
            json!({"update_id": 7, "message": null}),
            json!({"update_id": 7, "message": {"text": "/status"}}),
            json!({"update_id": 7, "message": {"text": "/status", "chat": private}}),
            json!({"update_id": 7, "message": {"photo": [], "from": {"id": 1}, "chat": private}}),
            json!({"update_id": 7, "edited_message": {"text": "/status"}}),
            json!({"update_id": 7, "callback_query": {"id": "1", "from": {"id": 1}}}),
            json!({"update_id": 7, "callback_query": {"id": "1", "data": "stop", "from": null}}),
            json!({"update_id": 7, "my_chat_member": {}}),
        ] {
            assert_eq!(Intent::of(&update), None, "{update}");
        }
    }
}
