//! The rows that a command acts on: those of a campaign, or one assignment.

use anyhow::{Result, ensure};
use clap::Args;
use devart_common::output::one_line;
use serde::Deserialize;
use serde_json::Value;
use url::form_urlencoded::byte_serialize;

use super::row::Row;
use crate::ids::GivenId;
use crate::names;
use crate::remote::{Refusal, Remote};
use crate::table::Format;

const STATES: [&str; 32] = [
    "screening",
    "waiting",
    "queued",
    "working",
    "needs_approval",
    "needs_budget",
    "publishing",
    "in_review",
    "draft",
    "checks_running",
    "checks_failed",
    "checks_unreadable",
    "conflict",
    "behind",
    "review_required",
    "changes_requested",
    "changed_by_user",
    "blocked",
    "ready",
    "in_merge_queue",
    "merging",
    "merged",
    "closed",
    "needed",
    "not_needed",
    "no_change",
    "already_open",
    "rejected",
    "declined",
    "failed",
    "cancelled",
    "needs_attention",
];

/// A campaign, and which of its rows.
#[derive(Debug, Args)]
pub struct Selection {
    /// The campaign's name, or the id of one assignment
    #[arg(value_parser = names::name)]
    name: String,
    /// Only this repository, or those that match a pattern with *; may be repeated
    #[arg(long = "repo", value_name = "OWNER/NAME", value_parser = names::name)]
    pub repositories: Vec<String>,
    /// Only rows in this state, such as conflict or checks_failed; may be repeated
    #[arg(long = "state", value_name = "STATE", value_parser = state)]
    pub states: Vec<String>,
    #[command(flatten)]
    pub format: Format,
}

/// What a selection has found.
pub struct Selected {
    /// The API's path of the campaign, in which an assignment's id can stand for the name.
    pub path: String,
    pub is_assignment: bool,
    /// The campaign with only the selected rows, or the assignment.
    pub whole: Value,
    pub rows: Vec<Row>,
}

impl Selection {
    /// The name, as a command would have it.
    pub fn shown_name(&self) -> String {
        quoted(&self.name)
    }

    pub fn is_filtered(&self) -> bool {
        !self.repositories.is_empty() || !self.states.is_empty()
    }

    /// Whether `--repo` has this repository's own name, and not just a pattern.
    pub fn names(&self, repository: &str) -> bool {
        let mut given = self.repositories.iter();
        given.any(|it| it.eq_ignore_ascii_case(repository))
    }

    pub async fn load(&self, remote: &Remote) -> Result<Selected> {
        let path = path_of(&self.name);
        let error = match remote.get(&path).await {
            Ok(campaign) => return self.narrow(path, campaign),
            Err(error) => error,
        };
        let given = self.name.parse::<GivenId>().ok();
        let Some(given) = given.filter(|_| Refusal::status_of(&error) == Some(404)) else {
            return Err(error);
        };
        let id = remote.resolve(&given, &["task"]).await?;
        let whole = remote.get(&format!("/api/assignments/{id}")).await?;
        let mut rows = vec![Row::deserialize(&whole)?];
        rows.retain(|it| self.takes(it));
        Ok(Selected {
            path: path_of(&id.to_string()),
            is_assignment: true,
            whole,
            rows,
        })
    }

    fn narrow(&self, path: String, mut whole: Value) -> Result<Selected> {
        let all: Vec<Value> = serde_json::from_value(whole["assignments"].take())?;
        let mut rows = Vec::new();
        for it in all {
            rows.push((Row::deserialize(&it)?, it));
        }
        for pattern in &self.repositories {
            ensure!(
                rows.iter().any(|(it, _)| matches(pattern, &it.repository)),
                "no repository of the campaign {} matches --repo {pattern}",
                self.shown_name()
            );
        }
        let (rows, kept): (_, Vec<_>) = rows.into_iter().filter(|(it, _)| self.takes(it)).unzip();
        whole["assignments"] = kept.into();
        Ok(Selected {
            path,
            is_assignment: false,
            whole,
            rows,
        })
    }

    fn takes(&self, row: &Row) -> bool {
        let attention = row.needs_attention.as_ref().map(|_| "needs_attention");
        let states = [
            Some(row.shown_state()),
            Some(&row.state),
            row.outcome.as_deref(),
            attention,
        ];
        let (patterns, wanted) = (&self.repositories, &self.states);
        (patterns.is_empty() || patterns.iter().any(|it| matches(it, &row.repository)))
            && (wanted.is_empty() || wanted.iter().any(|it| states.contains(&Some(it))))
    }
}

fn path_of(name: &str) -> String {
    let name = String::from_iter(byte_serialize(name.as_bytes()));
    format!("/api/campaigns/{}", name.replace('+', "%20"))
}

/// A clap parser that also takes a state as the table prints it.
fn state(text: &str) -> Result<String, String> {
    let name = text.to_lowercase().replace([' ', '-'], "_");
    match name.as_str() {
        "waiting_to_be_published" => Ok("publishing".to_owned()),
        known if STATES.contains(&known) => Ok(name),
        _ => Err(format!("it must be one of {}", STATES.join(", "))),
    }
}

/// `*` matches any characters, and case is ignored.
fn matches(pattern: &str, name: &str) -> bool {
    let (pattern, name) = (pattern.to_lowercase(), name.to_lowercase());
    let mut parts = pattern.split('*');
    let rest = name.strip_prefix(parts.next().unwrap_or_default());
    let Some(last) = parts.next_back() else {
        return rest == Some("");
    };
    let rest = rest.and_then(|it| parts.try_fold(it, |it, part| Some(it.split_once(part)?.1)));
    rest.is_some_and(|it| it.ends_with(last))
}

/// An argument of a command that can be pasted into a shell.
pub fn quoted(text: &str) -> String {
    let is_plain = |it: char| it.is_ascii_alphanumeric() || "-_./".contains(it);
    match text.chars().all(is_plain) {
        true => text.to_owned(),
        false => format!("'{}'", one_line(text).replace('\'', r"'\''")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_matches_whole_names() {
        for pattern in ["acme/api", "ACME/*", "*", "a*/*i", "*api*"] {
            assert!(matches(pattern, "Acme/api"), "{pattern}");
        }
        for pattern in ["acme/ap", "cme/*", "acme/api*i", "*x*"] {
            assert!(!matches(pattern, "Acme/api"), "{pattern}");
        }
    }

    #[test]
    fn a_name_is_safe_in_a_path_and_in_a_shell() {
        assert_eq!(path_of("a b/c+"), "/api/campaigns/a%20b%2Fc%2B");
        assert_eq!(quoted("it's $(x)"), r"'it'\''s $(x)'");
    }
}
