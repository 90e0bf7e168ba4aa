//! A question of replay in a message (sql/idempotent/approvals/approval_answers.sql).

use serde::Deserialize;

use crate::text::Text;

/// The names of all answers, which buttons carry.
pub const ANSWERS: [&str; 6] = [
    "same_work",
    "same_work_everywhere",
    "other_work",
    "use_earlier",
    "run_again",
    "stop",
];

/// The limit for one piece of evidence, in characters.
const LONGEST_EVIDENCE: usize = 400;

/// The question whether a task does the same work, or whether a call runs again.
#[derive(Debug, Clone, Deserialize)]
pub struct ReplayQuestion {
    /// `changed` or `repeats`.
    pub kind: String,
    pub text: String,
    pub evidence: Vec<Evidence>,
    pub answers: Vec<Answer>,
    pub advice: String,
}

/// A fact that helps to answer the question.
#[derive(Debug, Clone, Deserialize)]
pub struct Evidence {
    pub label: String,
    pub text: String,
}

/// An answer, and what follows from it.
#[derive(Debug, Clone, Deserialize)]
pub struct Answer {
    pub name: String,
    pub label: String,
    pub effect: String,
    /// The decision that it is stored as. `None` for `stop`.
    pub decision: Option<String>,
}

impl ReplayQuestion {
    /// The answer that is stored as this decision.
    pub fn answer_for(&self, decision: &str) -> Option<&Answer> {
        let mut answers = self.answers.iter();
        answers.find(|it| it.decision.as_ref().unwrap_or(&it.name) == decision)
    }

    /// Appends the first `count` pieces of evidence.
    pub(crate) fn add_evidence(&self, text: Text, count: usize) -> Text {
        let text = self.evidence.iter().take(count).fold(text, |text, it| {
            let label = text.plain("\n").bold(&it.label).plain("\n");
            label.quote(&it.text, LONGEST_EVIDENCE)
        });
        let is_long = |it: &Evidence| it.text.chars().count() > LONGEST_EVIDENCE;
        match count < self.evidence.len() || self.evidence.iter().any(is_long) {
            true => text.plain("\nThe console and devart inbox show more."),
            false => text,
        }
    }

    /// Appends the effect of each answer, and the advice.
    pub(crate) fn add_answers(&self, text: Text) -> Text {
        let text = self.answers.iter().fold(text, |text, it| {
            let label = text.plain("\n").bold(&it.label);
            label.plain(format!(": {}", it.effect))
        });
        text.plain(format!("\n{}", self.advice))
    }
}
