//! The bot's replies to commands.

use devart_messages::alert::StopScope;
use devart_messages::text::{Text, one_line};
use devart_messages::wording::minute;
use serde::Deserialize;
use time::OffsetDateTime;
use uuid::Uuid;

use crate::message::{Button, Message};
use crate::usage;

/// The maximum number of entries per list. The rest are only counted.
const MOST_LISTED: usize = 8;

/// The maximum length of a name or reason in a list, in characters.
const LONGEST_LISTED: usize = 60;

/// The result of a command, tagged by its name (sql/idempotent/telegram/telegram_updates.sql).
#[derive(Debug, Clone, Deserialize)]
#[serde(tag = "command", content = "did", rename_all = "snake_case")]
pub enum Answer {
    Stop(Stopped),
    Pause(Stopped),
    Resume(Resumed),
    Status(Standing),
    Inbox(Inbox),
    Decide(Vote),
    /// Whether the link code was valid.
    Link(bool),
    Unlink {},
    Project {
        name: String,
    },
    Help(Topic),
    /// The bridge dropped the command after repeated errors (`updates::intake`).
    Failed {},
    Refused(Refusal),
    /// Instructions for a user whose account is not linked.
    Hint,
}

/// A stop or pause.
#[derive(Debug, Clone, Deserialize)]
pub struct Stopped {
    pub scope: StopScope,
    /// `None` if all work is affected.
    pub scope_id: Option<Uuid>,
    pub name: Option<String>,
    pub reason: Option<String>,
}

/// The result of a resume, with the remaining stops.
#[derive(Debug, Clone, Deserialize)]
pub struct Resumed {
    pub resumed: bool,
    /// The stop that ended. `None` if it was not among the listed ones.
    pub ended: Option<Stopped>,
    #[serde(flatten)]
    pub standing: Standing,
}

/// The current stops, and the deferred and suspended services.
#[derive(Debug, Clone, Deserialize)]
pub struct Standing {
    pub stops: Vec<Stopped>,
    pub services: Vec<IdleService>,
    /// The number of pending approvals, up to 1000.
    pub approvals: u32,
}

/// A service that is currently unavailable.
#[derive(Debug, Clone, Deserialize)]
pub struct IdleService {
    pub name: String,
    /// When its deferral ends. `None` if it is over budget.
    #[serde(with = "time::serde::rfc3339::option")]
    pub deferred_until: Option<OffsetDateTime>,
}

/// The number of approvals sent, and the cursor for older ones.
#[derive(Debug, Clone, Deserialize)]
pub struct Inbox {
    pub sent: u32,
    pub before: Option<Uuid>,
}

/// The state of an approval after a user's vote.
#[derive(Debug, Clone, Deserialize)]
pub struct Vote {
    pub status: String,
    pub quorum: u32,
    pub votes: u32,
    /// The user's decision.
    #[serde(default)]
    pub decision: String,
}

/// The command that help was requested for. `None` means all commands.
#[derive(Debug, Clone, Deserialize)]
pub struct Topic {
    pub about: Option<String>,
    /// Whether the command was sent to a group, where it did not run.
    #[serde(default)]
    pub is_in_group: bool,
}

/// A refused command and the reason.
#[derive(Debug, Clone, Deserialize)]
pub struct Refusal {
    pub what: String,
    pub why: String,
}

impl Answer {
    /// The reply as a message with buttons.
    pub fn message(&self) -> Message {
        Message {
            markdown: self.text().markdown(),
            buttons: self.buttons(),
            ..Message::default()
        }
    }

    /// The text of the reply.
    pub fn text(&self) -> Text {
        let text = Text::default();
        match self {
            Self::Stop(stopped) => stopped
                .described(text.plain("⛔ "))
                .plain("\nrunning tasks may finish; no new work starts. Send /resume to continue"),
            Self::Pause(stopped) => stopped.described(text.plain("⛔ paused: ")),
            Self::Resume(resumed) => resumed.text(),
            Self::Status(standing) => standing.text(),
            Self::Inbox(Inbox { sent: 0, .. }) => text.plain("no pending approvals"),
            Self::Inbox(inbox) => {
                let more = if inbox.before.is_some() {
                    ", the newest"
                } else {
                    ""
                };
                text.plain(format!("pending approvals: {}{more}", inbox.sent))
            }
            Self::Decide(vote) => text.plain(vote.words()),
            Self::Link(true) => text.plain("✅ linked. /help says what you can do"),
            Self::Link(false) => text.plain(
                "invalid or expired code. A code works once, for ten minutes; request a new one",
            ),
            Self::Unlink {} => text.plain("not linked any more"),
            Self::Project { name } => text.plain("your commands apply to the project ").bold(name),
            Self::Help(Topic {
                about: Some(command),
                is_in_group: true,
            }) => text.plain(format!(
                "❌ /{command} did not run: send commands to me in our private chat"
            )),
            Self::Help(topic) => text.plain(usage::of(topic.about.as_deref())),
            Self::Failed {} => text.plain("❌ that did not work; try again"),
            Self::Refused(refusal) => text
                .plain(format!("❌ {}: ", refusal.what))
                .excerpt(&refusal.why, 500),
            Self::Hint => text.plain(usage::HOW_TO_LINK),
        }
    }

    fn buttons(&self) -> Vec<Vec<Button>> {
        let alone = |text: &str, data: String| vec![vec![Button::new(text, data)]];
        match self {
            Self::Status(standing) if !standing.is_all_stopped() => {
                alone("⛔ Stop everything", "stop".to_owned())
            }
            Self::Inbox(Inbox {
                before: Some(before),
                ..
            }) => alone("Older ones", format!("inbox:{}", before.simple())),
            _ => Vec::new(),
        }
    }
}

impl Stopped {
    fn described(&self, text: Text) -> Text {
        let text = match (&self.name, self.scope_id) {
            (Some(name), None) => text.plain("the project ").bold(name).plain(" is stopped"),
            (Some(name), _) => text
                .plain(format!("{} ", self.scope.name()))
                .bold(&one_line(name, LONGEST_LISTED)),
            (None, Some(id)) => text
                .plain(format!("{} ", self.scope.name()))
                .code(&id.to_string()),
            (None, None) => text.plain("everything is stopped"),
        };
        match &self.reason {
            Some(reason) => text.plain(format!(": {}", one_line(reason, LONGEST_LISTED))),
            None => text,
        }
    }
}

impl Resumed {
    fn text(&self) -> Text {
        let text = Text::default();
        let text = match (self.resumed, &self.ended) {
            (false, _) => text.plain("that was not stopped"),
            (true, Some(ended)) if ended.scope != StopScope::All => {
                ended.described(text.plain("▶️ resumed: "))
            }
            (true, None) => text.plain("▶️ resumed"),
            (true, Some(ended)) => {
                let text = text.plain("▶️ everything resumed");
                match &ended.reason {
                    Some(reason) => {
                        let reason = one_line(reason, LONGEST_LISTED);
                        text.plain(format!(", which was stopped for: {reason}"))
                    }
                    None => text,
                }
            }
        };
        match self.standing.stops.is_empty() {
            true => text,
            false => self.standing.list_stops(text.plain("\nstill stopped:")),
        }
    }
}

impl Standing {
    fn is_all_stopped(&self) -> bool {
        self.stops.iter().any(|it| it.scope == StopScope::All)
    }

    fn text(&self) -> Text {
        let text = match self.stops.is_empty() {
            true => Text::default().plain("▶️ nothing is stopped or paused"),
            false => self.list_stops(Text::default().plain("⛔ stopped and paused:")),
        };
        let text = match self.services.is_empty() {
            true => text,
            false => self.list_services(text.plain("\nunavailable services:")),
        };
        match self.approvals {
            0 => text,
            waiting => text.plain(format!("\npending approvals: {waiting} (/inbox)")),
        }
    }

    fn list_stops(&self, text: Text) -> Text {
        let listed = self.stops.iter().take(MOST_LISTED);
        let text = listed.fold(text, |text, stop| stop.described(text.plain("\n• ")));
        and_others(text, self.stops.len())
    }

    fn list_services(&self, text: Text) -> Text {
        let listed = self.services.iter().take(MOST_LISTED);
        let text = listed.fold(text, |text, service| {
            let text = text
                .plain("\n• ")
                .bold(&one_line(&service.name, LONGEST_LISTED));
            match service.deferred_until {
                Some(at) => text.plain(format!(": rate-limited until {} UTC", minute(at))),
                None => text.plain(": its budget is spent"),
            }
        });
        and_others(text, self.services.len())
    }
}

impl Vote {
    fn words(&self) -> String {
        match (self.decision.as_str(), self.status.as_str()) {
            ("delegate", _) => "your vote is delegated; the new approver is notified".to_owned(),
            ("revise", _) => "✏️ sent back".to_owned(),
            ("stop", _) => "the task is stopped".to_owned(),
            ("same_work_everywhere", _) => "☑️ answered for all tasks".to_owned(),
            ("same_work" | "other_work" | "use_earlier", _) => "☑️ answered".to_owned(),
            (_, "APPROVED") => "✅ approved".to_owned(),
            (_, "REJECTED") => "❌ rejected".to_owned(),
            _ => format!("your vote counts: {} of {}", self.votes, self.quorum),
        }
    }
}

fn and_others(text: Text, count: usize) -> Text {
    match count.saturating_sub(MOST_LISTED) {
        0 => text,
        others => text.plain(format!("\nand {others} more")),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::chat::LONGEST_MESSAGE;

    const ID: &str = "01890000-0000-7000-8000-000000000001";

    fn answer(command: &str, did: Value) -> Answer {
        serde_json::from_value(json!({"kind": "answer", "command": command, "did": did}))
            .expect("an answer")
    }

    fn words(command: &str, did: Value) -> String {
        answer(command, did).text().to_string()
    }

    #[test]
    fn stop_all_is_offered_only_when_nothing_is_stopped() {
        let standing = json!({"stops": [], "services": [], "approvals": 2});
        let calm = answer("status", standing);
        assert_eq!(
            calm.text().to_string(),
            "▶️ nothing is stopped or paused\npending approvals: 2 (/inbox)"
        );
        assert_eq!(calm.message().buttons[0][0].data, "stop");
        let stop = json!({"scope": "all", "scope_id": null, "name": null, "reason": "a_b"});
        let standing = json!({"stops": [stop], "services": [
            {"name": "gpt", "deferred_until": null},
            {"name": "local", "deferred_until": "2026-01-01T00:00:00+00:00"},
        ], "approvals": 0});
        let stopped = answer("status", standing);
        assert_eq!(
            stopped.text().to_string(),
            "⛔ stopped and paused:\n• everything is stopped: a_b\n\
             unavailable services:\n• gpt: its budget is spent\n\
             • local: rate-limited until 2026-01-01 00:00 UTC"
        );
        assert!(stopped.message().buttons.is_empty());
    }

    #[test]
    fn resume_reply_lists_resumed_and_remaining_stops() {
        let agent = json!({"scope": "agent", "scope_id": ID, "name": "coder", "reason": null});
        let all = json!({"scope": "all", "scope_id": null, "name": null, "reason": "why"});
        let resumed = |resumed: bool, ended: Value, stops: Value| {
            let did = json!({
                "resumed": resumed, "ended": ended, "stops": stops, "services": [], "approvals": 0
            });
            words("resume", did)
        };
        assert_eq!(
            resumed(true, all, json!([agent])),
            "▶️ everything resumed, which was stopped for: why\nstill stopped:\n• agent coder"
        );
        assert_eq!(resumed(true, agent, json!([])), "▶️ resumed: agent coder");
        let none = resumed(false, Value::Null, json!([]));
        assert_eq!(none, "that was not stopped");
    }

    #[test]
    fn each_command_has_a_reply_text() {
        let vote = json!({"status": "PENDING", "quorum": 2, "votes": 1});
        for (command, did, expected) in [
            ("decide", vote, "your vote counts: 1 of 2"),
            ("link", json!(true), "✅ linked"),
            ("link", json!(false), "invalid or expired code"),
            ("unlink", json!({}), "not linked any more"),
            ("failed", json!({}), "❌ that did not work"),
            ("hint", Value::Null, "Your Telegram account is not linked"),
            ("help", json!({}), "/status"),
            ("help", json!({"about": "pause"}), "/pause"),
            (
                "inbox",
                json!({"sent": 0, "before": null}),
                "no pending approvals",
            ),
            (
                "refused",
                json!({"what": "stop", "why": "only supervisors may do this"}),
                "❌ stop: only supervisors may do this",
            ),
        ] {
            let words = words(command, did);
            assert!(words.starts_with(expected), "{command}: {words}");
        }
        let more = answer("inbox", json!({"sent": 5, "before": ID}));
        assert!(more.message().buttons[0][0].data.len() <= 64);
    }

    #[test]
    fn a_long_list_fits_into_a_message() {
        let long = ".".repeat(2000);
        let stop = json!({"scope": "task", "scope_id": ID, "name": long, "reason": long});
        let service = json!({"name": long, "deferred_until": null});
        let standing = json!({
            "stops": vec![stop; 100], "services": vec![service; 100], "approvals": 1000,
        });
        let markdown = answer("status", standing).message().markdown;
        let length = markdown.encode_utf16().count();
        assert!(length < LONGEST_MESSAGE, "{length}");
    }
}
