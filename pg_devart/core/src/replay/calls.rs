//! Matches a tool call to one of the identical recorded calls, and numbers it.
//!
//! Order alone is unreliable, since a list can shrink between attempts. So the response that
//! requested each call, and its context, take precedence.

use serde::{Deserialize, Serialize};

use super::contexts::{Context, agree};

const MOST_FIELDS: usize = 50;

/// A tool call of any attempt. Times are in Unix microseconds.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Call {
    pub id: String,
    pub attempt: i32,
    pub effect: String,
    /// The id of the response that requested it.
    pub asked_by: Option<String>,
    pub created_at: i64,
    pub finished_at: Option<i64>,
    /// Whether its task has waited inside it.
    pub yielded: bool,
    pub context: Context,
}

/// A recorded call that changed fields of its context.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Write {
    /// Its `context` has the fields as it left them.
    pub call: Call,
    /// Whether the current attempt has made this call.
    pub is_reached: bool,
}

/// A recorded call with the same tool and arguments as the new one.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Record {
    pub call: Call,
    /// The fields that differ from the new call's, except those that a user has accepted.
    pub differing_fields: Vec<String>,
    /// The calls that changed one of those fields.
    pub writes: Vec<Write>,
    /// Whether the two calls follow different user messages.
    pub has_other_message: bool,
    /// Whether a user has accepted another message for this call.
    pub is_same_work: bool,
    /// Whether a user has said since that the task does other work.
    pub is_other_work: bool,
    /// Whether the two calls found different files in their workspaces.
    pub has_other_files: bool,
}

/// What a new call is to a recorded one.
#[derive(Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case", tag = "verdict", content = "fields")]
pub enum Verdict {
    Same,
    Other,
    /// A user decides, because these fields of the context differ.
    AskAboutFields(Vec<String>),
    /// A user decides, because the user message differs.
    AskAboutMessage,
}

/// Compares a new call with a recorded one.
pub fn compare(record: &Record, call: &Call) -> Verdict {
    let differing = record.differing_fields.iter();
    let unexplained = differing.filter(|it| !is_explained(record, call, it));
    let fields: Vec<_> = unexplained.take(MOST_FIELDS).cloned().collect();
    let is_once = record.call.effect == "once" || call.effect == "once";
    if record.has_other_files {
        // Its result describes other files. The guard asks before a `once` call is repeated.
        Verdict::Other
    } else if record.is_other_work {
        let has_other_response = is_once && record.call.asked_by != call.asked_by;
        match !fields.is_empty() || has_other_response || record.has_other_message {
            true => Verdict::Other,
            false => Verdict::Same,
        }
    } else if !fields.is_empty() {
        // A tool that has waited would lose its wait by running as a new call.
        match call.effect == "pure" && !is_once && !record.call.yielded {
            true => Verdict::Other,
            false => Verdict::AskAboutFields(fields),
        }
    } else if is_once && record.has_other_message && !record.is_same_work {
        Verdict::AskAboutMessage
    } else {
        Verdict::Same
    }
}

/// A difference is explained if a parallel call changed the field, or if a call that this attempt
/// has not reached wrote either value. A replay may leave a method's object as it is, so there it
/// is also explained if a replayed call wrote the recorded value, and none has changed it since.
fn is_explained(record: &Record, call: &Call, field: &str) -> bool {
    let writes = || {
        let all = record.writes.iter();
        all.filter(|it| it.call.context.contains_key(field))
    };
    let left =
        |it: &Write, call: &Call| agree(&it.call.context, &call.context, field) == Some(true);
    let is_unapplied = field.split('.').next() == Some("self")
        && writes().any(|it| left(it, &record.call) && it.is_reached)
        && !writes().any(|it| it.call.attempt == call.attempt);
    is_unapplied
        || writes()
            .any(|it| is_parallel(&it.call, &record.call) || left(it, call) && !it.is_reached)
        || writes().any(|it| left(it, &record.call)) && !writes().any(|it| it.is_reached)
}

fn is_parallel(one: &Call, other: &Call) -> bool {
    let overlaps = other.finished_at.is_none_or(|it| one.created_at < it)
        && one.finished_at.is_some_and(|it| it > other.created_at);
    let shares_response = one.asked_by.is_some() && one.asked_by == other.asked_by;
    one.attempt == other.attempt && one.id != other.id && (shares_response || overlaps)
}

/// A call's number within its task, given its number within its attempt and the numbers of the
/// identical calls that the attempt has skipped.
pub fn number_in_task(number: i32, mut skipped: Vec<i32>) -> i32 {
    skipped.sort_unstable();
    let after = |number: i32, skipped| number.saturating_add(i32::from(skipped <= number));
    skipped.into_iter().fold(number, after)
}
