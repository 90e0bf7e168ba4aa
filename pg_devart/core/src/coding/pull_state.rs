//! Derives the state of an open pull request, and whom it waits for, from what GitHub last said.

use serde::{Deserialize, Serialize};

use super::state::State;

/// CI can start late, and until it does GitHub calls a pull request clean.
pub const QUIET_SECONDS: f64 = 300.0;

const MOST_NAMES: usize = 5;

#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Facts {
    /// `None` if it was not read since devart's last commit.
    pub pull: Option<Pull>,
    /// The checks of its head, if they were read.
    pub checks: Option<Checks>,
    /// The branch against which devart opened it.
    pub base: Option<String>,
    /// Whether devart published each of its commits.
    pub is_own: bool,
    /// The time since its last push, and since it was marked ready.
    pub quiet_seconds: f64,
    pub has_open_turn: bool,
    /// Whether failed checks can start no further turn.
    pub checks_have_used_their_turns: bool,
    /// Whether devart has queued its merge.
    pub is_merging: bool,
    /// Set on the host `git`, where a branch stands for the pull request.
    pub branch: Option<Branch>,
}

#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Branch {
    pub name: String,
    /// Whether its repository is a folder, and not a remote.
    pub is_in_folder: bool,
    /// What the remote printed after the push, such as the address of a merge request.
    pub link: Option<String>,
    /// Why devart cannot follow it.
    pub problem: Option<String>,
}

impl Branch {
    pub fn how_to_merge(&self) -> String {
        match (&self.link, self.is_in_folder) {
            (Some(link), _) => format!("To merge it: {link}"),
            (None, true) => format!("To merge it: git merge {}", self.name),
            (None, false) => format!("To merge it, open a merge request from {}.", self.name),
        }
    }
}

#[derive(Debug, Clone, Deserialize)]
pub struct Pull {
    pub base: String,
    /// The commit at which that branch is now.
    pub base_head: Option<String>,
    #[serde(default)]
    pub needs_queue: bool,
    pub is_draft: bool,
    pub is_queued: bool,
    pub merge_state: MergeState,
    pub review_decision: Option<ReviewDecision>,
    /// The users and teams whose review is requested.
    pub reviewers: Vec<String>,
    /// The writers whose latest review requests changes.
    pub objectors: Vec<String>,
    /// The ways to merge that its repository allows.
    pub methods: Vec<Method>,
}

/// GitHub's `mergeStateStatus`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum MergeState {
    /// An Enterprise Server with a pre-receive hook has its own name for it.
    #[serde(alias = "HAS_HOOKS")]
    Clean,
    Behind,
    Dirty,
    Unstable,
    /// GitHub is still computing it.
    Unknown,
    #[serde(other)]
    Blocked,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum ReviewDecision {
    Approved,
    ChangesRequested,
    #[serde(other)]
    ReviewRequired,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Method {
    Squash,
    Merge,
    Rebase,
}

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct Checks {
    pub failed: Vec<String>,
    pub running: Vec<String>,
    /// The failed jobs of runs that have passed, as with `continue-on-error`.
    pub tolerated: Vec<String>,
    /// Why some could not be read.
    pub problem: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Status {
    pub state: State,
    pub reason: String,
    pub waits_for: String,
}

pub(super) fn status(
    state: State,
    reason: impl Into<String>,
    waits_for: impl Into<String>,
) -> Status {
    Status {
        state,
        reason: reason.into(),
        waits_for: waits_for.into(),
    }
}

/// Only `State::Ready` may be merged.
pub fn judge(facts: &Facts) -> Status {
    if let Some(branch) = &facts.branch {
        return match facts
            .pull
            .as_ref()
            .filter(|it| it.merge_state == MergeState::Dirty)
        {
            Some(pull) => status(
                State::Conflict,
                format!("It conflicts with {}.", pull.base),
                "an update",
            ),
            None => status(State::OnBranch, branch.how_to_merge(), "you"),
        };
    }
    let Some(pull) = &facts.pull else {
        let reason = "devart has not read the pull request since its last commit.";
        return status(State::InReview, reason, "the GitHub bridge");
    };
    if pull.is_queued {
        return status(State::InMergeQueue, "It is in the merge queue.", "GitHub");
    }
    if facts.is_merging {
        return status(State::Merging, "devart has queued its merge.", "devart");
    }
    changed_by_user(facts, pull)
        .or_else(|| defect(facts, pull))
        .or_else(|| wait(facts, pull))
        .unwrap_or_else(|| status(State::Ready, "It can be merged.", "a merge"))
}

fn changed_by_user(facts: &Facts, pull: &Pull) -> Option<Status> {
    let reason = if !facts.is_own {
        "Its branch has a commit that devart did not publish.".to_owned()
    } else if facts.base.as_ref() != Some(&pull.base) {
        format!("A user has changed its base to {}.", pull.base)
    } else {
        return None;
    };
    Some(status(State::ChangedByUser, reason, "that user"))
}

/// A cause that does not go away by waiting.
fn defect(facts: &Facts, pull: &Pull) -> Option<Status> {
    let agent_or = |other| match facts.has_open_turn {
        true => "the agent",
        false => other,
    };
    if pull.merge_state == MergeState::Dirty {
        let reason = format!("It conflicts with {}.", pull.base);
        return Some(status(State::Conflict, reason, agent_or("an update")));
    }
    if !pull.objectors.is_empty() || pull.review_decision == Some(ReviewDecision::ChangesRequested)
    {
        let who = names(&pull.objectors, "a reviewer");
        let reason = format!("Changes were requested by {who}.");
        return Some(status(State::ChangesRequested, reason, agent_or(&who)));
    }
    let checks = facts.checks.as_ref()?;
    if !checks.failed.is_empty() {
        let mut reason = format!("Checks failed: {}.", names(&checks.failed, ""));
        if facts.checks_have_used_their_turns && !facts.has_open_turn {
            reason += " The agent has had its three turns for them.";
        }
        return Some(status(State::ChecksFailed, reason, agent_or("you")));
    }
    let reason = format!("Its checks cannot be read. {}", checks.problem.as_ref()?);
    Some(status(State::ChecksUnreadable, reason, "a permission"))
}

fn wait(facts: &Facts, pull: &Pull) -> Option<Status> {
    if pull.is_draft {
        return Some(status(State::Draft, "It is a draft.", "you"));
    }
    let Some(checks) = &facts.checks else {
        let reason = "devart has not read its checks yet.";
        return Some(status(State::InReview, reason, "the GitHub bridge"));
    };
    Some(if !checks.running.is_empty() {
        let reason = format!("Checks are running: {}.", names(&checks.running, ""));
        status(State::ChecksRunning, reason, "CI")
    } else if pull.review_decision == Some(ReviewDecision::ReviewRequired) {
        // Before `Behind`, because a busy base would need an update each day of a review.
        let who = names(&pull.reviewers, "a reviewer");
        status(State::ReviewRequired, "It needs an approving review.", who)
    } else if facts.has_open_turn {
        status(State::Blocked, "A turn is open.", "the agent")
    } else if pull.merge_state == MergeState::Behind {
        let reason = format!("It must be up to date with {}.", pull.base);
        status(State::Behind, reason, "an update")
    } else if facts.quiet_seconds < QUIET_SECONDS {
        let reason = "Checks can start late, so devart waits five minutes after a push and after \
            a pull request is marked ready.";
        status(State::ChecksRunning, reason, "CI")
    } else {
        match pull.merge_state {
            MergeState::Clean => return None,
            MergeState::Unknown => {
                let reason = "GitHub is still computing whether it can be merged.";
                status(State::InReview, reason, "GitHub")
            }
            MergeState::Unstable if !checks.tolerated.is_empty() => {
                let reason = format!(
                    "Jobs have failed although their workflow passed, as with continue-on-error: \
                     {}.",
                    names(&checks.tolerated, "")
                );
                status(State::Blocked, reason, "you")
            }
            MergeState::Unstable => {
                let reason = "GitHub reports a check that has not passed, and that devart cannot \
                    see. It may belong to another App.";
                status(State::Blocked, reason, "a check")
            }
            _ => {
                let reason = "A rule blocks it, and GitHub does not say which.";
                status(State::Blocked, reason, "a rule")
            }
        }
    })
}

fn names(all: &[String], otherwise: &str) -> String {
    let (shown, others) = all.split_at(all.len().min(MOST_NAMES));
    match (shown.len(), others.len()) {
        (0, _) => otherwise.to_owned(),
        (_, 0) => shown.join(", "),
        (_, count) => format!("{} and {count} more", shown.join(", ")),
    }
}

#[cfg(test)]
pub(super) mod tests {
    use serde_json::{Value, json};

    use super::*;

    /// The facts of a pull request that is ready, with these members replaced.
    pub fn facts(changes: &Value) -> Value {
        let mut facts = json!({
            "pull": {
                "base": "main", "base_head": "tested", "is_draft": false,
                "is_queued": false, "merge_state": "CLEAN",
                "review_decision": null, "reviewers": [], "objectors": [],
                "methods": ["merge", "squash"],
            },
            "checks": {}, "base": "main", "is_own": true, "quiet_seconds": 300,
            "has_open_turn": false, "checks_have_used_their_turns": false, "is_merging": false,
        });
        for (name, value) in changes.as_object().expect("an object") {
            match name.split_once('.') {
                Some((outer, inner)) => facts[outer][inner] = value.clone(),
                None => facts[name] = value.clone(),
            }
        }
        facts
    }

    fn judged(changes: &Value) -> Status {
        judge(&serde_json::from_value(facts(changes)).expect("facts"))
    }

    #[test]
    fn each_obstacle_has_its_state() {
        use State::*;
        for (changes, state) in [
            (json!({}), Ready),
            (json!({"pull.review_decision": "APPROVED"}), Ready),
            (json!({"pull.merge_state": "HAS_HOOKS"}), Ready),
            (json!({"pull": null}), InReview),
            (json!({"checks": null}), InReview),
            (json!({"pull.merge_state": "UNKNOWN"}), InReview),
            (json!({"pull.is_draft": true, "checks": null}), Draft),
            (json!({"checks.running": ["CI"]}), ChecksRunning),
            (json!({"quiet_seconds": 299.9}), ChecksRunning),
            (json!({"checks.failed": ["CI"]}), ChecksFailed),
            (json!({"checks.problem": "403"}), ChecksUnreadable),
            (json!({"pull.merge_state": "DIRTY"}), Conflict),
            (json!({"pull.merge_state": "BEHIND"}), Behind),
            (json!({"pull.merge_state": "UNSTABLE"}), Blocked),
            (json!({"pull.merge_state": "BLOCKED"}), Blocked),
            (json!({"pull.merge_state": "A_NEW_VALUE"}), Blocked),
            (json!({"has_open_turn": true}), Blocked),
            (json!({"pull.objectors": ["bob"]}), ChangesRequested),
            (json!({"is_own": false}), ChangedByUser),
            (json!({"pull.base": "next"}), ChangedByUser),
            (json!({"base": null}), ChangedByUser),
            (json!({"is_merging": true}), Merging),
            (json!({"pull.is_queued": true}), InMergeQueue),
        ] {
            assert_eq!(judged(&changes).state, state, "{changes}");
        }
    }

    #[test]
    fn a_review_counts_even_if_github_calls_the_pull_request_clean() {
        for (decision, state) in [
            ("REVIEW_REQUIRED", State::ReviewRequired),
            ("CHANGES_REQUESTED", State::ChangesRequested),
        ] {
            let changes = json!({"pull.review_decision": decision});
            assert_eq!(judged(&changes).state, state);
        }
    }

    #[test]
    fn a_state_names_whom_it_waits_for() {
        let waits_for = |changes| judged(&changes).waits_for;
        let review = |reviewers| {
            waits_for(json!({
                "pull.review_decision": "REVIEW_REQUIRED", "pull.merge_state": "BEHIND",
                "pull.reviewers": reviewers,
            }))
        };
        assert_eq!(review(json!(["alice", "bob"])), "alice, bob");
        assert_eq!(review(json!([])), "a reviewer");
        assert!(review(json!(vec!["a"; 7])).ends_with("a and 2 more"));
        assert_eq!(waits_for(json!({"checks.failed": ["CI"]})), "you");
        let repaired = json!({"checks.failed": ["CI"], "has_open_turn": true});
        assert_eq!(waits_for(repaired), "the agent");
    }
}
