//! Ranks the earlier runs that a `once` call may repeat, and applies users' decisions about them.
//! A run is one execution of a tool.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

/// The reason of an unreplayed run if code, and not a model, makes the call.
const BY_CODE: &str = "by_code";

/// An earlier run that the call may repeat.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Run {
    pub id: String,
    /// Why it is suspect. `None` for a run of an earlier attempt that this one has not replayed.
    pub reason: Option<String>,
    /// The number of fields that it shares with the call.
    pub similarity: u32,
    /// Whether a tool server is still running it.
    pub is_in_flight: bool,
    /// Newest first.
    #[serde(default)]
    pub decisions: Vec<Decision>,
}

/// A user's answer to a question that showed this run beside some call.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Decision {
    pub approval_id: String,
    /// The shown call was to run too. Otherwise it was to get the run's result.
    pub is_approved: bool,
    pub is_consumed: bool,
    /// Whether the shown call is the present one.
    pub is_about_call: bool,
    /// For a call by code: whether it is the shown one, apart from what varies between attempts.
    pub is_about_variant: bool,
    /// Whether this run was shown as the most similar one.
    pub is_about_run: bool,
    pub shown: Shown,
    /// How the present call differs: for an approval from the run, and otherwise from the shown
    /// call.
    pub has_other_context: bool,
    pub has_other_message: bool,
    /// Whether the run was replayed after the decision.
    pub was_replayed: bool,
}

/// How the shown call related to the most similar run.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Shown {
    pub similarity: u32,
    pub has_reason: bool,
    pub has_other_context: bool,
    pub has_other_message: bool,
}

/// What happens to the call.
#[derive(Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case", tag = "verdict")]
pub enum Verdict<'a> {
    Run,
    /// A user decides about the runs in `repeats`, of which `closest` is the most similar.
    Ask {
        closest: &'a str,
        repeats: Vec<&'a str>,
        similarity: u32,
        reason: Option<&'a str>,
    },
    /// The call gets the result of the run `closest`.
    Reuse {
        closest: &'a str,
        approval_id: &'a str,
        reason: Option<&'a str>,
    },
}

/// Decides about a call, given its suspect runs, oldest first.
pub fn judge(runs: &[Run]) -> Verdict<'_> {
    let open = runs
        .iter()
        .map(|run| (run, decision_about(run)))
        .filter(|(_, decision)| !decision.is_some_and(|it| it.is_approved));
    let best = open.min_by_key(|(run, decision)| (Reverse(run.similarity), decision.is_none()));
    let Some((run, decision)) = best else {
        return Verdict::Run;
    };
    let (closest, reason) = (run.id.as_str(), run.reason.as_deref());
    let alike = runs.iter().filter(|it| it.reason == run.reason);
    match decision {
        Some(decision) => Verdict::Reuse {
            closest,
            approval_id: &decision.approval_id,
            reason,
        },
        None => Verdict::Ask {
            closest,
            repeats: alike.map(|it| it.id.as_str()).collect(),
            similarity: run.similarity,
            reason,
        },
    }
}

/// The answers that a call by code uses up if it runs, since each covers one call.
pub fn used_answers(runs: &[Run]) -> BTreeSet<&str> {
    let by_code = runs.iter().filter(|it| is_by_code(it));
    let decisions = by_code.filter_map(decision_about);
    decisions.map(|it| it.approval_id.as_str()).collect()
}

fn is_by_code(run: &Run) -> bool {
    run.reason.as_deref() == Some(BY_CODE)
}

fn decision_about(run: &Run) -> Option<&Decision> {
    run.decisions.iter().find(|it| match is_by_code(run) {
        true => applies_to_code(it),
        false => applies(it, run),
    })
}

/// Code does not reword its calls, so an answer covers only the call that was shown. It lets that
/// call run once, or gives it the result of the run that was shown.
fn applies_to_code(decision: &Decision) -> bool {
    let is_usable = match decision.is_approved {
        true => !decision.is_consumed,
        false => decision.is_about_run,
    };
    is_usable && (decision.is_about_call || decision.is_about_variant)
}

/// A decision about a call to Bob says nothing about a call to Ada, so it applies only if the case
/// that the user saw was no clearer.
///
/// An approval ends when an unreplayed run is replayed, since that is then part of the
/// conversation again. A rejection covers the call shown and, for an unreplayed run, a rewording
/// of it. If the user message varies anyway, the rewording must share an argument with the run.
fn applies(decision: &Decision, run: &Run) -> bool {
    let shown = &decision.shown;
    if decision.is_about_call && !(decision.is_approved && decision.is_consumed) {
        true
    } else if decision.is_approved {
        let was_other_item = shown.has_other_context || shown.has_other_message;
        run.similarity <= shown.similarity
            && (!was_other_item || decision.has_other_context || decision.has_other_message)
            && (run.reason.is_some() || !decision.was_replayed)
    } else {
        run.reason.is_none()
            && !(shown.has_reason || shown.has_other_context || decision.has_other_context)
            && run.similarity >= shown.similarity
            && (shown.has_other_message && run.similarity > 0 || !decision.has_other_message)
    }
}
