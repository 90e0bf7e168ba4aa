//! Parses users' messages and button presses into commands for the database.

use devart_messages::replay_question::ANSWERS;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::question::REASONS;
use crate::usage;

/// The kinds of object that can be paused individually.
const KINDS: [&str; 4] = ["agent", "service", "run", "task"];

/// The name of a command, and its arguments.
pub type Command = (&'static str, Value);

/// Parses a message. An unknown or malformed command becomes a help request.
pub fn read(text: &str) -> Command {
    let (name, rest) = first_word(text);
    let Some(name) = name.strip_prefix('/') else {
        return help(None);
    };
    // Strip the bot's name, which follows an @.
    let name = name.split('@').next().unwrap_or_default();
    match (name.to_lowercase().as_str(), rest) {
        // A deep link to the bot sends /start with the code.
        ("start" | "link", code) if !code.is_empty() => ("link", json!({"code": code})),
        ("link", _) => help(Some("link")),
        ("stop", "") => help(Some("stop")),
        ("stop", reason) => ("stop", json!({"reason": reason})),
        ("pause", rest) => thing(rest).map_or(help(Some("pause")), |(kind, id, reason)| {
            let reason = (!reason.is_empty()).then_some(reason);
            ("pause", json!({"kind": kind, "id": id, "reason": reason}))
        }),
        ("resume", "") => ("resume", json!({})),
        ("resume", rest) => match thing(rest) {
            Some((kind, id, "")) => ("resume", json!({"kind": kind, "id": id})),
            _ => help(Some("resume")),
        },
        ("status", _) => ("status", json!({})),
        ("inbox", _) => ("inbox", json!({})),
        ("project", name) => ("project", json!({"name": name})),
        ("unlink", _) => ("unlink", json!({})),
        _ => help(None),
    }
}

/// Turns one of the bot's commands into a request for the reply that it needs the private chat.
/// Returns `None` for any other text.
pub fn in_group(text: &str) -> Option<Command> {
    let name = first_word(text).0.strip_prefix('/')?.split('@').next()?;
    let name = name.to_lowercase();
    let mut arguments = json!({"about": name, "is_in_group": true});
    let (command, linking) = read(text);
    if command == "link" {
        arguments["exposed_code"] = linking["code"].clone();
    }
    (name == "help" || command == "link" || usage::has(&name)).then_some(("help", arguments))
}

/// The bot's name in `/command@name`.
pub fn addressee(text: &str) -> Option<String> {
    Some(first_word(text).0.split_once('@')?.1.to_owned())
}

/// Parses a reply to an approval request: `/reject WHY`, `/revise WHAT` or `/delegate EMAIL`.
/// Returns `None` for any other text. Approving requires a button, which is offered only when the
/// whole request is shown.
pub fn decided(text: &str, chat_id: i64, message_id: i64) -> Option<Command> {
    let (name, rest) = first_word(text);
    let name = name.strip_prefix('/')?.split('@').next()?.to_lowercase();
    let decision = ["reject", "revise", "delegate"]
        .into_iter()
        .find(|it| *it == name)?;
    let mut decided = json!({
        "decision": decision, "chat_id": chat_id, "message_id": message_id,
    });
    let words = if decision == "delegate" {
        "email"
    } else {
        "comment"
    };
    decided[words] = json!(rest);
    Some(("decide", decided))
}

/// Parses a button's callback data.
pub fn pressed(data: &str) -> Option<Command> {
    if data == "stop" {
        return Some(("stop", json!({"reason": "by a button in Telegram"})));
    }
    let (name, id) = data.split_once(':')?;
    let id = Uuid::parse_str(id).ok()?;
    match name {
        // Older messages have a reject button without a reason. The user is told that one is
        // required.
        "approve" | "reject" => Some(("decide", json!({"question": id, "decision": name}))),
        _ if ANSWERS.contains(&name) => Some(("decide", json!({"question": id, "decision": name}))),
        "inbox" => Some(("inbox", json!({"before": id}))),
        _ => {
            let (_, why) = REASONS.into_iter().find(|(reason, _)| *reason == name)?;
            let decided = json!({"question": id, "decision": "reject", "comment": why});
            Some(("decide", decided))
        }
    }
}

fn help(about: Option<&str>) -> Command {
    ("help", json!({"about": about}))
}

/// Parses a kind and an ID, and returns them with the remaining text.
fn thing(text: &str) -> Option<(&'static str, Uuid, &str)> {
    let (kind, rest) = first_word(text);
    let kind = KINDS.into_iter().find(|it| it.eq_ignore_ascii_case(kind))?;
    let (id, rest) = first_word(rest);
    Some((kind, Uuid::parse_str(id).ok()?, rest))
}

fn first_word(text: &str) -> (&str, &str) {
    let text = text.trim();
    let (word, rest) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
    (word, rest.trim())
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: &str = "01890000-0000-7000-8000-000000000001";

    #[test]
    fn commands_are_read_however_they_are_written() {
        let stop = ("stop", json!({"reason": "spends too much\nreally"}));
        for text in [
            "/stop spends too much\nreally",
            " /STOP@devart_bot   spends too much\nreally ",
        ] {
            assert_eq!(read(text), stop, "{text}");
        }
        let paused = |reason: Value| ("pause", json!({"kind": "task", "id": ID, "reason": reason}));
        assert_eq!(read(&format!("/pause task {ID}")), paused(Value::Null));
        let text = format!("/pause Task\n{ID} not now");
        assert_eq!(read(&text), paused(json!("not now")));
        assert_eq!(read("/resume"), ("resume", json!({})));
        let resumed = ("resume", json!({"kind": "run", "id": ID}));
        assert_eq!(read(&format!("/resume run {ID}")), resumed);
        for text in ["/link AB-CD", "/start AB-CD"] {
            assert_eq!(read(text), ("link", json!({"code": "AB-CD"})), "{text}");
        }
    }

    #[test]
    fn unknown_command_gets_help() {
        let about = |about: Option<&str>| ("help", json!({"about": about}));
        for text in ["", "hello", "/", "/dance", "/start", "/help", "stop", "/@"] {
            assert_eq!(read(text), about(None), "{text}");
        }
        for (text, command) in [
            ("/stop", "stop"),
            ("/pause", "pause"),
            ("/pause all", "pause"),
            ("/pause agent coder", "pause"),
            ("/resume agent", "resume"),
            ("/link", "link"),
        ] {
            assert_eq!(read(text), about(Some(command)), "{text}");
        }
        let too_much = format!("/resume task {ID} why");
        assert_eq!(read(&too_much), about(Some("resume")));
    }

    #[test]
    fn reply_to_an_approval_request_decides_it() {
        let decided = |text| decided(text, -1, 5);
        let of = |decision: &str, name: &str, words: &str| {
            Some((
                "decide",
                json!({"decision": decision, "chat_id": -1, "message_id": 5, name: words}),
            ))
        };
        assert_eq!(
            decided("/reject@devart_bot too\ndear"),
            of("reject", "comment", "too\ndear")
        );
        assert_eq!(
            decided("/Revise staging"),
            of("revise", "comment", "staging")
        );
        assert_eq!(decided("/delegate a@b.c"), of("delegate", "email", "a@b.c"));
        for text in ["", "reject", "/approve", "/stop it", "why?"] {
            assert_eq!(decided(text), None, "{text}");
        }
    }

    #[test]
    fn unknown_button_is_ignored() {
        let decide = json!({"question": ID, "decision": "reject"});
        assert_eq!(pressed(&format!("reject:{ID}")), Some(("decide", decide)));
        let risky = json!({"question": ID, "decision": "reject", "comment": "too risky"});
        assert_eq!(pressed(&format!("risky:{ID}")), Some(("decide", risky)));
        let unknown = format!("drop:{ID}");
        for data in ["", "stop:", "approve", "approve:1", &unknown, "inbox", ":"] {
            assert_eq!(pressed(data), None, "{data}");
        }
    }
}
