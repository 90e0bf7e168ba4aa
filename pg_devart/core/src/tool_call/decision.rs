//! The outcomes of [`super::decide`].

use serde::Serialize;
use serde_json::Value;

use super::facts::Objection;

/// What happens to a tool call.
#[derive(Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case", tag = "verdict")]
pub enum Decision<'a> {
    /// Load this fact, and decide again.
    Need {
        fact: Fact,
    },
    Replay(Source<'a>),
    Run {
        approval_id: Option<&'a str>,
        /// The approvals that the run uses up.
        consumes: Vec<&'a str>,
        /// The run is `once`, whatever its tool's effect.
        is_once: bool,
        /// A run inside which the task was suspended. This run takes over its counts.
        continues: Option<&'a str>,
    },
    Ask(Question<'a>),
    Deny(Refusal<'a>),
}

/// A member of [`super::Facts`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Fact {
    Task,
    Approval,
    Suspects,
    Grant,
    SecondRun,
    Confirmation,
    Policies,
    Objections,
}

/// Where a replayed call gets its outcome.
#[derive(Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case", tag = "kind")]
pub enum Source<'a> {
    /// A run that has not finished yet.
    Running { call_id: &'a str },
    /// The call's own run. If `is_confirmed`, a user has said that it succeeded.
    Recorded {
        call_id: &'a str,
        is_confirmed: bool,
    },
    /// A run that a restore lost, and a user has confirmed.
    Lost,
    /// A run whose response the client did not wait for.
    Abandoned { call_id: &'a str },
    /// The run of another call, whose outcome a user chose.
    Chosen {
        call_id: &'a str,
        approval_id: &'a str,
    },
    /// The run of another call, which a user says took effect.
    TookEffect {
        call_id: &'a str,
        approval_id: &'a str,
    },
}

/// What a user is asked.
#[derive(Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case", tag = "kind")]
pub enum Question<'a> {
    Approval,
    /// The customer's confirmation.
    Confirmation,
    Policies {
        objections: &'a [Objection],
    },
    /// Whether the attempt does the same work as its record.
    Changes {
        changes: &'a Value,
    },
    /// Whether a call whose outcome is unknown may run again.
    SecondRun,
    /// Whether the call repeats one of these runs.
    Repetition {
        closest: &'a str,
        repeats: Vec<&'a str>,
        similarity: u32,
        reason: Option<&'a str>,
    },
}

/// Why a call does not run.
#[derive(Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case", tag = "kind")]
pub enum Refusal<'a> {
    Policies {
        objections: &'a [Objection],
    },
    /// An earlier denial is replayed.
    Denied {
        call_id: &'a str,
    },
    /// Its request was rejected, or has expired.
    Rejected {
        approval_id: &'a str,
    },
    /// An approver did not allow a second run.
    SentBack {
        note: &'a str,
    },
}
