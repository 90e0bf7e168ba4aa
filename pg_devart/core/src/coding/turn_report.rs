//! The public comment that shows the state of a conversation's turn. An error may contain secrets,
//! so the comment has only fixed words for its cause.

use serde::{Deserialize, Serialize};

/// Why an attempt has failed, or was declined.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Cause {
    FileInvalid,
    FileTooLarge,
    FileNotRegular,
    SetupFailed,
    SetupChangedFiles,
    ServicesFailed,
    ServicesChangedFiles,
    EnvironmentFailed,
    RunnerSetupFailed,
    ProviderUnavailable,
    NeedsAgent,
    #[serde(other)]
    Other,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Facts {
    pub task_id: String,
    pub stage: Stage,
    pub proposal: Option<Proposal>,
    /// Whether an agent has declined it, and none has begun to work since.
    pub is_declined: bool,
    pub awaits_provider: bool,
    pub cause: Option<Cause>,
    /// The line of an invalid file.
    pub line: Option<u32>,
    /// Null unless it continues an unpublished change. True if it leaves that to the next turn.
    pub keeps_earlier_change: Option<bool>,
    /// The sentence about a conflict that it leaves.
    pub conflict: Option<String>,
    pub unfetched_attachments: Option<u32>,
    pub has_issue: bool,
    pub pull_number: Option<u32>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Stage {
    /// It is queued for its first attempt.
    #[default]
    New,
    InProgress,
    AwaitingApproval,
    Done,
    Failed,
    Cancelled,
    #[serde(other)]
    Other,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Proposal {
    Pending,
    Published,
    Returned,
    Outdated,
    Rejected,
    #[serde(other)]
    Other,
}

impl Cause {
    fn in_words(self, line: Option<u32>) -> String {
        const FILE: &str = "`.github/devart.yml`";
        match self {
            Self::FileInvalid => match line {
                Some(line) => format!("{FILE} is invalid at line {line}"),
                None => format!("{FILE} is invalid"),
            },
            Self::FileTooLarge => format!("{FILE} is larger than 64 KiB"),
            Self::FileNotRegular => format!("{FILE} is not a regular file"),
            Self::SetupFailed => format!("`setup` in {FILE} failed"),
            Self::SetupChangedFiles => format!("`setup` in {FILE} changed tracked files"),
            Self::ServicesFailed => format!("`services` in {FILE} failed"),
            Self::ServicesChangedFiles => format!("`services` in {FILE} changed tracked files"),
            Self::EnvironmentFailed => "A script of the assignment's environment failed".into(),
            Self::RunnerSetupFailed => "The runner's `--setup` failed".into(),
            Self::ProviderUnavailable => {
                "The model's provider was still unavailable after a day".into()
            }
            Self::NeedsAgent => "The runner has no coding agent".into(),
            Self::Other => "The work failed".into(),
        }
    }
}

/// `None` leaves the comment as it is.
pub fn compose(facts: &Facts) -> Option<String> {
    let mut parts = vec![state(facts)?];
    parts.extend(facts.conflict.clone());
    if let Some(count @ 1..) = facts.unfetched_attachments {
        parts.push(format!(
            "devart could not fetch {count} of the attachments, so describe in a comment what the \
             agent needs from them."
        ));
    }
    if let (true, Some(number)) = (facts.has_issue, facts.pull_number) {
        parts.push(format!("Pull request: #{number}"));
    }
    Some(parts.join(" "))
}

fn state(facts: &Facts) -> Option<String> {
    let place = if facts.has_issue {
        "issue"
    } else {
        "pull request"
    };
    Some(match (facts.stage, facts.proposal) {
        _ if facts.is_declined && facts.awaits_provider => {
            "The model's provider is unavailable. devart keeps trying for up to a day.".into()
        }
        _ if facts.is_declined => format!(
            "This {place} is waiting for an agent. `devart why {}` has the reason.",
            facts.task_id
        ),
        (Stage::New, _) => format!("devart has queued this {place}."),
        (Stage::InProgress, _) => format!("An agent is working on this {place}."),
        (_, Some(Proposal::Pending)) => "The agent's change is waiting for approval.".into(),
        (Stage::AwaitingApproval, _) => "The agent is waiting for an approval.".into(),
        (_, Some(Proposal::Published)) => "The agent's change is published.".into(),
        (Stage::Done, _) => {
            let earlier = match facts.keeps_earlier_change {
                None => "",
                Some(false) => " It dropped its earlier, unpublished change.",
                Some(true) => {
                    " Comment `/devart` to continue with its earlier, unpublished change."
                }
            };
            format!("The agent finished without a change.{earlier}")
        }
        (Stage::Failed, _) => {
            let cause = facts.cause.unwrap_or(Cause::Other).in_words(facts.line);
            format!("{cause}, and devart has the details. Comment `/devart` to try again.")
        }
        (Stage::Cancelled, Some(Proposal::Returned | Proposal::Outdated)) => {
            "The change has gone back to the agent.".into()
        }
        (Stage::Cancelled, Some(Proposal::Rejected)) => {
            "The agent's change was not approved.".into()
        }
        (Stage::Cancelled, _) => "The work was cancelled.".into(),
        (Stage::Other, _) => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_names_only_its_typed_cause() {
        for (cause, line, start) in [
            (None, None, "The work failed, and"),
            (
                Some(Cause::FileInvalid),
                Some(3),
                "`.github/devart.yml` is invalid at line 3, and",
            ),
            (
                Some(Cause::SetupFailed),
                Some(3),
                "`setup` in `.github/devart.yml` failed, and",
            ),
        ] {
            let (stage, others) = (Stage::Failed, Facts::default());
            let text = compose(&Facts {
                stage,
                cause,
                line,
                ..others
            });
            assert!(text.is_some_and(|it| it.starts_with(start)), "{start}");
        }
    }

    #[test]
    fn a_wait_between_two_states_changes_nothing() {
        let mut facts = Facts {
            stage: Stage::Other,
            pull_number: Some(4),
            ..Facts::default()
        };
        assert_eq!(compose(&facts), None);
        (facts.proposal, facts.has_issue) = (Some(Proposal::Published), true);
        let expected = "The agent's change is published. Pull request: #4";
        assert_eq!(compose(&facts).as_deref(), Some(expected));
    }
}
