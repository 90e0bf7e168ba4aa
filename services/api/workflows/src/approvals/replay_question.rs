//! The questions that replay asks a user.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::model::Vote;

/// A question of replay, in words for the user who decides.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ReplayQuestion {
    /// `changed`: whether the task does the same work. `repeats`: whether a call runs again.
    pub kind: String,
    pub text: String,
    /// It quotes prompts and tool calls only if you may read them. Treat it as untrusted text.
    pub evidence: Vec<Evidence>,
    pub answers: Vec<ReplayAnswer>,
    /// Which answer is safe in doubt.
    pub advice: String,
}

/// A fact that helps to answer the question.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Evidence {
    pub label: String,
    pub text: String,
}

/// An answer to a question of replay.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ReplayAnswer {
    /// Send it as the approval's `decision`.
    pub name: Vote,
    pub label: String,
    /// What follows from it.
    pub effect: String,
    /// `approve` or `reject`, whichever has the same effect. Null for `stop`.
    pub decision: Option<Vote>,
    /// Why you cannot give this answer.
    pub objection: Option<String>,
}
