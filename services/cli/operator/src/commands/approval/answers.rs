//! `devart decide`, and the questions of replay, whose answers have names.

use std::io::{IsTerminal, stdin};

use anyhow::{Context, Result, ensure};
use clap::{Args, ValueEnum};
use serde::Deserialize;
use uuid::Uuid;

use super::{Decision, Voter, comment, shown};
use crate::ids::GivenId;

/// The question and its answer.
#[derive(Debug, Args)]
pub struct Decide {
    /// Approval ID or its last 8 characters
    id: GivenId,
    /// One of the answers that `devart inbox ID` lists
    answer: Name,
    /// Comment stored with the answer
    #[arg(long, value_parser = comment)]
    comment: Option<String>,
    #[command(flatten)]
    voter: Voter,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
#[value(rename_all = "snake_case")]
enum Name {
    #[value(alias = "same-work")]
    SameWork,
    #[value(alias = "same-work-everywhere")]
    SameWorkEverywhere,
    #[value(alias = "other-work")]
    OtherWork,
    #[value(alias = "use-earlier")]
    UseEarlier,
    #[value(alias = "run-again")]
    RunAgain,
    Stop,
}

/// The column `replay_question` of `devart.inbox`.
#[derive(Deserialize)]
pub(super) struct ReplayQuestion {
    pub(super) kind: String,
    pub(super) text: String,
    evidence: Vec<Evidence>,
    answers: Vec<Answer>,
    advice: String,
}

#[derive(Deserialize)]
struct Evidence {
    label: String,
    text: String,
}

#[derive(Deserialize)]
struct Answer {
    name: String,
    label: String,
    effect: String,
    decision: Option<String>,
    objection: Option<String>,
}

/// Answers a question by the answer's name.
pub async fn decide(it: &Decide) -> Result<()> {
    let name = it.answer.to_possible_value().context("naming the answer")?;
    let decision = Decision {
        approval: &it.id,
        name: name.get_name(),
        comment: it.comment.as_deref(),
        delegate_to: None,
        amount: None,
    };
    super::decide(&decision, it.voter.person.as_deref()).await
}

/// Whether a user at a terminal gives a decision that does not say what it means for a question.
pub(super) fn needs_confirming(decision: &Decision<'_>) -> bool {
    matches!(decision.name, "approve" | "reject") && stdin().is_terminal()
}

impl ReplayQuestion {
    pub(super) fn print_evidence(&self) {
        for Evidence { label, text } in &self.evidence {
            let text = shown(text.as_bytes()).replace('\n', "\n    ");
            say!("\n{}:\n    {text}", shown(label.as_bytes()));
        }
    }

    pub(super) fn print_answers(&self, id: Uuid) {
        for it in &self.answers {
            say!("\n{}. {}", it.label, it.effect);
            match &it.objection {
                Some(objection) => say!("    not available to you: {objection}"),
                None => say!("    devart decide {id} {}", it.name),
            }
        }
        say!("\n{}", self.advice);
    }

    /// Says which answer `approve` or `reject` stands for, and asks whether to give it.
    pub(super) fn confirm(&self, id: Uuid, decision: &str) -> Result<()> {
        let is_meant = |it: &&Answer| it.decision.as_deref() == Some(decision);
        let Some(Answer { label, effect, .. }) = self.answers.iter().find(is_meant) else {
            return Ok(());
        };
        warn!("{}", shown(self.text.as_bytes()));
        warn!("Here, {decision} means \"{label}\". {effect}\nType yes to give this answer:");
        let mut typed = String::new();
        stdin().read_line(&mut typed)?;
        ensure!(
            typed.trim().eq_ignore_ascii_case("yes"),
            "nothing was decided. `devart inbox {id}` shows the evidence and all answers"
        );
        Ok(())
    }
}
