//! The rows that a command acts on: those of a campaign, or one assignment.

use anyhow::{Result, ensure};
use clap::Args;
use devart_api_types::assignment::{Assignment, AssignmentSummary};
use devart_api_types::campaign::Campaign;
use devart_common::output::one_line;
use devart_core::coding::state::State;
use url::form_urlencoded::byte_serialize;

use super::row::words;
use crate::ids::GivenId;
use crate::names;
use crate::remote::{Refusal, Remote};
use crate::table::Format;

/// A campaign, and which of its rows.
#[derive(Debug, Args)]
pub struct Selection {
    /// The campaign's name, the id of one of its runs, or the id of one assignment
    #[arg(value_parser = names::name)]
    name: String,
    /// Only this repository, or those that match a pattern with *; may be repeated
    #[arg(long = "repo", value_name = "OWNER/NAME", value_parser = names::name)]
    pub repositories: Vec<String>,
    /// Only rows in this state, such as conflict or checks_failed; may be repeated
    #[arg(long = "state", value_name = "STATE", value_parser = state)]
    pub states: Vec<State>,
    #[command(flatten)]
    pub format: Format,
}

/// What a selection has found.
pub struct Selected {
    /// The API's path of the campaign, in which an assignment's id can stand for the name.
    pub path: String,
    pub whole: Whole,
    pub rows: Vec<AssignmentSummary>,
}

pub enum Whole {
    /// It has only the selected rows.
    Campaign(Box<Campaign>),
    Assignment(Box<Assignment>),
}

impl Selected {
    pub fn campaign(&self) -> Option<&Campaign> {
        match &self.whole {
            Whole::Campaign(it) => Some(it),
            Whole::Assignment(_) => None,
        }
    }

    pub fn is_assignment(&self) -> bool {
        self.campaign().is_none()
    }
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
        let error = match remote.get(&path_of(&self.name)).await {
            Ok(campaign) => return self.narrow(serde_json::from_value(campaign)?),
            Err(error) => error,
        };
        let given = self.name.parse::<GivenId>().ok();
        let Some(given) = given.filter(|_| Refusal::status_of(&error) == Some(404)) else {
            return Err(error);
        };
        let id = remote.resolve(&given, &["task", "run"]).await?;
        let error = match remote.get(&format!("/api/assignments/{id}")).await {
            Ok(assignment) => return Ok(self.only(serde_json::from_value(assignment)?)),
            Err(error) => error,
        };
        let Ok(run) = remote
            .get(&format!("/api/workflow-runs/{id}/campaign"))
            .await
        else {
            return Err(error.context(format!("{given} is no assignment, and no campaign's run")));
        };
        let Campaign { workflow, .. } = serde_json::from_value(run)?;
        self.narrow(serde_json::from_value(
            remote.get(&path_of(&workflow)).await?,
        )?)
    }

    fn only(&self, assignment: Assignment) -> Selected {
        let row = Some(assignment.summary.clone()).filter(|it| self.takes(it));
        Selected {
            path: path_of(&assignment.summary.id.to_string()),
            whole: Whole::Assignment(Box::new(assignment)),
            rows: Vec::from_iter(row),
        }
    }

    fn narrow(&self, mut campaign: Campaign) -> Result<Selected> {
        let rows = &mut campaign.assignments;
        for pattern in &self.repositories {
            ensure!(
                rows.iter()
                    .any(|it| matches(pattern, &it.summary.repository)),
                "no repository of the campaign {} matches --repo {pattern}",
                self.shown_name()
            );
        }
        rows.retain(|it| self.takes(&it.summary));
        Ok(Selected {
            rows: rows.iter().map(|it| it.summary.clone()).collect(),
            path: path_of(&campaign.workflow),
            whole: Whole::Campaign(Box::new(campaign)),
        })
    }

    fn takes(&self, row: &AssignmentSummary) -> bool {
        let view = &row.view;
        let states = [
            Some(view.shown_state),
            Some(view.state),
            view.waiting.as_ref().map(|it| it.state),
        ];
        let (patterns, wanted) = (&self.repositories, &self.states);
        (patterns.is_empty() || patterns.iter().any(|it| matches(it, &row.repository)))
            && (wanted.is_empty() || wanted.iter().any(|it| states.contains(&Some(*it))))
    }
}

fn path_of(name: &str) -> String {
    let name = String::from_iter(byte_serialize(name.as_bytes()));
    format!("/api/campaigns/{}", name.replace('+', "%20"))
}

/// A clap parser that also takes a state as the table prints it.
fn state(text: &str) -> Result<State, String> {
    let given = text.to_lowercase().replace(['_', '-'], " ");
    let is_meant = |it: &State| given == words(*it) || given == it.as_str();
    State::ALL.iter().copied().find(is_meant).ok_or_else(|| {
        let names = Vec::from_iter(State::ALL.iter().map(|it| it.as_str()));
        format!("it must be one of {}", names.join(", "))
    })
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
