//! An approval as people are asked about it, and as they see what became of it.

use devart_core::status::ApprovalStatus as Status;
use rust_decimal::Decimal;
use serde::Deserialize;
use time::OffsetDateTime;
use uuid::Uuid;

use crate::message::Button;
use crate::text::Text;
use crate::wording::{minute, usd};

/// What is shown of a description, a payload or a reason, in characters. The database knows it, and
/// says whether that is all (`is_whole`).
const LONGEST_EXCERPT: usize = 400;

/// Of an action that is still to be decided: all that the database gives.
const LONGEST_ACTION: usize = 1000;

/// Of notes, summaries and capabilities, and of all once it is decided.
const SHORT_EXCERPT: usize = 200;

/// Why people say no by a button: the button's name, and what is kept with their vote. Who has other
/// words answers the message.
pub const REASONS: [(&str, &str); 2] = [("unneeded", "not needed"), ("risky", "too risky")];

/// What the database says of an approval (sql/idempotent/approvals/445_approval_summaries.sql).
#[derive(Debug, Clone, Deserialize)]
pub struct Question {
    /// What the buttons say.
    pub question_id: Uuid,
    pub subject: String,
    pub subject_id: Uuid,
    pub status: Status,
    /// Whether it still takes votes.
    pub is_open: bool,
    pub quorum: u32,
    /// For yes.
    pub votes: u32,
    /// Who decided.
    pub voters: Vec<Uuid>,
    #[serde(with = "time::serde::rfc3339::option")]
    pub expires_at: Option<OffsetDateTime>,
    pub title: Option<String>,
    /// Whether strangers may have written it.
    #[serde(default)]
    pub is_from_outside: bool,
    pub description: Option<String>,
    /// JSON, perhaps cut off.
    pub payload: Option<String>,
    /// Why money is needed.
    pub reason: Option<String>,
    /// What it costs, or what is missing.
    pub usd: Option<Decimal>,
    pub service: Option<String>,
    /// What an agent must be able to do that may take the task.
    pub capabilities: Option<String>,
    /// What an agent says of its action.
    pub summary: Option<String>,
    /// The exact action that it wants to carry out.
    pub action: Option<String>,
    /// Whether a message shows all that is asked, as it is.
    #[serde(default)]
    pub is_whole: bool,
    /// How it was decided, beyond the status.
    pub decision: Option<String>,
    /// What was said with that.
    pub note: Option<String>,
    /// Whether somebody approved their own request.
    #[serde(default)]
    pub is_own_request: bool,
    /// Whether approvals behind this one are not shown here.
    #[serde(default)]
    pub has_more: bool,
}

impl Question {
    /// What is asked, exactly, and how it stands.
    pub fn text(&self) -> Text {
        let text = self.what(self.headline());
        let text = match (&self.usd, &self.service) {
            (Some(amount), Some(service)) => text
                .plain("\n")
                .code(&usd(*amount))
                .plain(" USD of ")
                .bold(service),
            (Some(amount), None) => text.plain("\nit costs ").code(&usd(*amount)).plain(" USD"),
            _ => text,
        };
        let text = self.standing(text.plain("\n"));
        let text = match &self.note {
            Some(note) => text.plain(": ").excerpt(note, SHORT_EXCERPT),
            None => text,
        };
        let text = text.plain(self.how_to_decide());
        match self.has_more {
            true => text.plain("\nmore approvals are pending: send me /inbox"),
            false => text,
        }
    }

    /// Yes, and below it no with its reasons, as long as either counts. Nobody says yes to what they
    /// do not see; and an agent that asks for an exact action is told why not in words of their own.
    pub fn buttons(&self) -> Vec<Vec<Button>> {
        let button = |text: &str, name: &str| {
            Button::new(text, format!("{name}:{}", self.question_id.simple()))
        };
        let yes = (self.is_open && self.is_whole).then(|| vec![button("✅ Approve", "approve")]);
        let no = (self.is_open && self.action.is_none()).then(|| {
            let reasons = REASONS.into_iter();
            let reasons = reasons.map(|(name, why)| button(&format!("❌ Reject: {why}"), name));
            reasons.collect::<Vec<_>>()
        });
        yes.into_iter().chain(no).collect()
    }

    /// Whether a word in answer to it decides it.
    pub fn takes_answers(&self) -> bool {
        self.is_open && self.action.is_some()
    }

    /// What the buttons do not say.
    fn how_to_decide(&self) -> &'static str {
        match (self.is_open, self.is_whole, &self.action) {
            (false, _, _) | (true, true, None) => "",
            (true, true, Some(_)) => "\nto decline, reply with /reject WHY or /revise WHAT",
            (true, false, None) => {
                "\nthe request is not shown in full: review and approve it with devart inbox"
            }
            (true, false, Some(_)) => {
                "\nthe request is not shown in full: review and approve it with devart inbox; or \
                 reply with /reject WHY or /revise WHAT"
            }
        }
    }

    fn headline(&self) -> Text {
        let (sign, words) = match self.subject.as_str() {
            "task" => ("❓ ", "May this task run?"),
            "budget" => ("💰 ", "Approve a budget increase for this task?"),
            "grant" => ("🔁 ", "Approve such actions from now on?"),
            "item" => ("📦 ", "Allow all users to install this?"),
            _ => ("❓ ", "Approve this action?"),
        };
        let sign = match self.status {
            Status::Pending => sign,
            Status::Approved => "✅ ",
            Status::Rejected => "❌ ",
            Status::Expired => "⌛ ",
        };
        let text = Text::default().plain(sign).plain(words).plain("\n");
        match self.is_from_outside {
            true => text.plain("⚠️ untrusted input: read with care\n"),
            false => text,
        }
    }

    fn what(&self, text: Text) -> Text {
        let text = match &self.title {
            Some(title) => text.bold(title).plain("\ntask "),
            None => text.plain(format!("{} ", self.subject)),
        };
        let text = text.code(&self.subject_id.to_string());
        let (most, of_action) = match self.is_open {
            true => (LONGEST_EXCERPT, LONGEST_ACTION),
            false => (SHORT_EXCERPT, SHORT_EXCERPT),
        };
        let text = [
            (&self.reason, most),
            (&self.description, most),
            (&self.payload, most),
            (&self.summary, SHORT_EXCERPT),
            (&self.action, of_action),
        ]
        .into_iter()
        .filter_map(|(words, most)| Some((words.as_ref()?, most)))
        .filter(|(words, _)| !words.trim().is_empty())
        .fold(text, |text, (words, most)| {
            text.plain("\n").excerpt(words, most)
        });
        match &self.capabilities {
            Some(names) => text
                .plain("\nfor agents with ")
                .excerpt(names, SHORT_EXCERPT),
            None => text,
        }
    }

    fn standing(&self, text: Text) -> Text {
        match self.status {
            Status::Pending => {
                let until = self.expires_at.map(minute);
                let until = until.map_or(String::new(), |at| format!(", until {at} UTC"));
                let (votes, quorum) = (self.votes, self.quorum);
                text.plain(format!("{votes} of {quorum} votes{until}"))
            }
            Status::Approved if self.is_own_request => self.by_whom(text.plain("self-approved by")),
            Status::Approved => self.by_whom(text.plain("approved by")),
            Status::Rejected if self.decision.as_deref() == Some("revise") => {
                self.by_whom(text.plain("sent back by"))
            }
            Status::Rejected => self.by_whom(text.plain("rejected by")),
            Status::Expired => text.plain("closed: decided elsewhere, changed or expired"),
        }
    }

    fn by_whom(&self, text: Text) -> Text {
        self.voters
            .iter()
            .take(20)
            .fold(text, |text, voter| match voter.is_nil() {
                true => text.plain(" an operator"),
                false => text.plain(" ").code(&format!("user:{voter}")),
            })
    }
}

#[cfg(test)]
pub mod examples {
    use serde_json::{Value, json};

    use super::Question;

    /// A question about a task, with some members changed.
    pub fn question(changes: Value) -> Question {
        let mut words = json!({
            "question_id": "01890000-0000-4000-8000-000000000009", "subject": "task",
            "subject_id": "01890000-0000-7000-8000-000000000001", "status": "PENDING",
            "is_open": true, "state": "PENDING 0", "quorum": 2, "votes": 1, "voters": [],
            "expires_at": "2026-01-02T01:00:00+01:00", "title": "delete *all*",
            "description": "of them", "payload": null, "usd": "0.500000", "service": "gpt-4.1",
            "is_whole": true,
        });
        let object = words.as_object_mut().expect("an object");
        object.extend(changes.as_object().expect("an object").clone());
        serde_json::from_value(words).expect("a question")
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::examples::question;
    use crate::chat::LONGEST_MESSAGE;

    #[test]
    fn a_question_says_what_exactly_is_asked_and_how_it_stands() {
        let question = question(json!({}));
        assert_eq!(
            question.text().to_string(),
            "❓ May this task run?\ndelete *all*\ntask 01890000-0000-7000-8000-000000000001\n\
             of them\n0.50 USD of gpt-4.1\n1 of 2 votes, until 2026-01-02 00:00 UTC"
        );
        let buttons = question.buttons();
        assert_eq!((buttons[0].len(), buttons[1].len()), (1, 2));
        assert!(buttons.iter().flatten().all(|it| it.data.len() <= 64));
    }

    #[test]
    fn work_from_outside_is_called_so_before_what_it_says() {
        let text = question(json!({"is_from_outside": true}))
            .text()
            .to_string();
        let start = "❓ May this task run?\n⚠️ untrusted input: read with care\ndelete ";
        assert!(text.starts_with(start), "{text}");
    }

    #[test]
    fn what_is_decided_has_no_buttons_and_says_by_whom() {
        let voters = json!([
            "00000000-0000-0000-0000-000000000000",
            "01890000-0000-7000-8000-000000000002"
        ]);
        let changes = json!({"status": "APPROVED", "is_open": false, "voters": voters});
        let question = question(changes);
        assert!(question.buttons().is_empty());
        let text = question.text().to_string();
        assert!(text.starts_with("✅ "), "{text}");
        let end = "approved by an operator user:01890000-0000-7000-8000-000000000002";
        assert!(text.ends_with(end), "{text}");
    }

    #[test]
    fn an_exact_action_is_approved_by_a_button_only_where_all_of_it_is_seen() {
        let asked = json!({
            "subject": "command", "summary": "put it online", "action": "make deploy",
            "is_whole": true, "service": null,
        });
        let whole = question(asked.clone());
        let text = whole.text().to_string();
        assert!(
            text.contains("\nput it online\nmake deploy\nit costs 0.50 USD"),
            "{text}"
        );
        assert!(text.ends_with("/reject WHY or /revise WHAT"), "{text}");
        assert_eq!(whole.buttons().concat().len(), 1);
        let mut cut = whole;
        cut.is_whole = false;
        assert!(cut.buttons().is_empty());
        let text = cut.text().to_string();
        assert!(text.contains("is not shown in full"), "{text}");
    }

    #[test]
    fn a_task_is_approved_by_a_button_only_where_all_of_it_is_seen() {
        let cut = question(json!({"is_whole": false, "capabilities": "shell, git"}));
        let buttons = cut.buttons();
        assert_eq!(buttons.len(), 1);
        assert_eq!(buttons[0][0].text, "❌ Reject: not needed");
        let text = cut.text().to_string();
        assert!(text.contains("\nfor agents with shell, git\n"), "{text}");
        assert!(
            text.ends_with("review and approve it with devart inbox"),
            "{text}"
        );
    }

    #[test]
    fn what_was_sent_back_says_why_and_an_own_request_that_it_was_one() {
        let back = question(json!({
            "status": "REJECTED", "is_open": false, "decision": "revise", "note": "to staging",
            "voters": ["00000000-0000-0000-0000-000000000000"],
        }));
        let text = back.text().to_string();
        assert!(
            text.ends_with("sent back by an operator: to staging"),
            "{text}"
        );
        let own = question(json!({
            "status": "APPROVED", "is_open": false, "is_own_request": true,
        }));
        let text = own.text().to_string();
        assert!(text.ends_with("self-approved by"), "{text}");
    }

    #[test]
    fn a_question_fits_into_a_message_whatever_people_wrote() {
        for letter in ["🙂", ".", "\\"] {
            let long = letter.repeat(20_000);
            let voters = vec!["01890000-0000-7000-8000-000000000002"; 20];
            let decided = json!({
                "title": long, "description": long, "payload": long, "service": long,
                "capabilities": long, "reason": long, "note": long,
                "status": "APPROVED", "is_open": false, "voters": voters, "has_more": true,
                "is_from_outside": true,
            });
            let step = json!({
                "title": long, "description": long, "payload": long, "service": long,
                "capabilities": long, "reason": long, "is_whole": false, "has_more": true,
                "is_from_outside": true,
            });
            let asked = json!({
                "title": long, "description": null, "service": null, "summary": long,
                "action": long, "has_more": true, "is_from_outside": true,
            });
            for changes in [decided, step, asked] {
                let length = question(changes).text().markdown().encode_utf16().count();
                assert!(length < LONGEST_MESSAGE, "{length}");
            }
        }
    }
}
