//! An approval request as a Telegram message.

pub use devart_messages::question::Question;
use devart_messages::text::Text;

use crate::message::Button;

/// The reject buttons: each one's name, and the reason stored with the vote. For any other reason,
/// the user replies to the message.
pub const REASONS: [(&str, &str); 2] = [("unneeded", "not needed"), ("risky", "too risky")];

/// The Telegram-specific rendering of an approval request.
pub trait InTelegram {
    fn text(&self) -> Text;
    fn buttons(&self) -> Vec<Vec<Button>>;
    fn takes_answers(&self) -> bool;
}

impl InTelegram for Question {
    fn text(&self) -> Text {
        let text = self.describe().plain(how_to_decide(self));
        match self.has_more {
            true => text.plain("\nmore approvals are pending: send me /inbox"),
            false => text,
        }
    }

    /// The approve and reject buttons of an open approval. Approve is offered only if the whole
    /// request is shown. An exact action has no reject buttons, because its agent needs a written
    /// reason.
    fn buttons(&self) -> Vec<Vec<Button>> {
        let button = |text: &str, name: &str| {
            Button::new(text, format!("{name}:{}", self.question_id.simple()))
        };
        if self.replay_question.is_some() {
            let answers = self.answers();
            return answers
                .map(|it| vec![button(&it.label, &it.name)])
                .collect();
        }
        let yes = (self.is_open && self.is_whole).then(|| vec![button("✅ Approve", "approve")]);
        let no = (self.is_open && self.action.is_none()).then(|| {
            let reasons = REASONS.into_iter();
            let reasons = reasons.map(|(name, why)| button(&format!("❌ Reject: {why}"), name));
            reasons.collect::<Vec<_>>()
        });
        yes.into_iter().chain(no).collect()
    }

    /// Whether the request is decided by replying to its message.
    fn takes_answers(&self) -> bool {
        self.is_open && self.action.is_some() && self.replay_question.is_none()
    }
}

/// Instructions for the decisions that have no button.
fn how_to_decide(question: &Question) -> &'static str {
    // Each named answer has a button.
    let needs_reply = question.action.is_some() && question.replay_question.is_none();
    match (question.is_open, question.is_whole, needs_reply) {
        // The handler adds a link to the diff.
        _ if question.proposal_id.is_some() => "",
        (false, _, _) | (true, true, false) => "",
        (true, true, true) => "\nto decline, reply with /reject WHY or /revise WHAT",
        (true, false, false) => {
            "\nthe request is not shown in full: review and approve it with devart inbox"
        }
        (true, false, true) => {
            "\nthe request is not shown in full: review and approve it with devart inbox; or \
                 reply with /reject WHY or /revise WHAT"
        }
    }
}

#[cfg(test)]
pub mod examples {
    use serde_json::{Value, json};

    use super::Question;

    /// An approval request for a task, with some fields changed.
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

    use super::InTelegram;
    use super::examples::question;
    use crate::chat::LONGEST_MESSAGE;

    #[test]
    fn approval_request_shows_its_task_cost_and_votes() {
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
    fn untrusted_input_warning_precedes_the_content() {
        let text = question(json!({"is_from_outside": true}))
            .text()
            .to_string();
        let start = "❓ May this task run?\n⚠️ untrusted input: read with care\ndelete ";
        assert!(text.starts_with(start), "{text}");
    }

    #[test]
    fn decided_request_has_no_buttons_and_names_the_approver() {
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
    fn message_shows_the_revision_reason_and_marks_self_approval() {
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
    fn a_long_reason_is_shown_in_full_until_the_request_is_decided() {
        let summary = format!("{}Call the bank first.", "A reason. ".repeat(150));
        let mut asked = question(json!({"action": "refund {}", "summary": summary}));
        assert!(asked.text().to_string().contains(&summary));
        assert!(asked.describe().slack().to_string().contains(&summary));
        asked.is_open = false;
        assert!(!asked.text().to_string().contains("the bank"));
    }

    fn replay_question(kind: &str, evidence: &str) -> serde_json::Value {
        let answer = |name: &str, decision: Option<&str>| json!({"name": name, "label": name, "effect": "It follows.", "decision": decision});
        json!({
            "kind": kind, "text": "Should it run?", "advice": "Stop in doubt.",
            "evidence": vec![json!({"label": "Before", "text": evidence}); 9],
            "answers": [
                answer("use_earlier", Some("reject")), answer("run_again", Some("approve")),
                answer("stop", None),
            ],
        })
    }

    #[test]
    fn replay_approval_has_its_evidence_first_and_a_button_for_each_answer() {
        let mut asked = question(json!({
            "action": "pay {}", "summary": "Approve or reject", "usd": null,
            "replay_question": replay_question("repeats", "INV-1"),
        }));
        let text = asked.text().to_string();
        assert!(text.starts_with("❓ Should it run?"), "{text}");
        assert!(text.contains("INV-1\nThe new call\npay {}\n"), "{text}");
        assert!(!text.contains("reject"), "{text}");
        let buttons = asked.buttons().concat();
        for (button, name) in buttons.iter().zip(["use_earlier", "run_again", "stop"]) {
            let (_, arguments) = crate::command::pressed(&button.data).expect("a command");
            assert_eq!(arguments["decision"], name);
        }
        asked.is_whole = false;
        assert_eq!((buttons.len(), asked.buttons().len()), (3, 2));
        asked.decision = Some("stop".into());
        assert!(asked.text().to_string().contains("stop, answered by"));
    }

    #[test]
    fn approval_request_always_fits_into_a_message() {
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
            let mut repeats = asked.clone();
            repeats["replay_question"] = replay_question("repeats", &long);
            for changes in [decided, step, asked, repeats] {
                let length = question(changes).text().markdown().encode_utf16().count();
                assert!(length < LONGEST_MESSAGE, "{length}");
            }
        }
    }
}
