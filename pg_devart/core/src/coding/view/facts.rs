//! What the database knows about an assignment (`sql/idempotent/coding/assignment_views.sql`).

use chrono::{DateTime, Utc};
use serde::Deserialize;

use crate::coding::assignment::{self, Outcome};
use crate::coding::merge;
use crate::coding::pull_state::{Branch, Method};
use crate::coding::state::{Conversation, ProposalState, PullState, State};
use crate::coding::verification::{GoalStatus, Verdict};
use crate::status::TaskStatus;

type Time = DateTime<Utc>;

#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Facts {
    pub id: String,
    pub repository: String,
    pub status: TaskStatus,
    pub outcome: Option<Outcome>,
    pub created_at: Time,
    /// Why it was skipped.
    pub skip_reason: Option<String>,
    /// Whether maintenance has started it since it was created or last retried.
    pub is_started: bool,
    /// Whether it needs approval to start.
    pub needs_approval: bool,
    /// Whether a turn can reopen it after a failure, without a retry.
    pub can_reopen: bool,
    pub run: Option<Run>,
    /// `None` without a work rule, and where no action would need one.
    pub rule: Option<Rule>,
    /// The stops and pauses that cover it or its open turn, in sentences.
    pub stop: Option<String>,
    /// Set while it waits for a place in its campaign.
    pub place: Option<Place>,
    /// The oldest unfinished turn, or else the last.
    pub turn: Option<Turn>,
    /// Its own pending approval, or that of its turn.
    pub approval: Option<Approval>,
    /// Set while it is open and has no open turn.
    pub progress: Option<assignment::Facts>,
    pub instructions: Instructions,
    /// The proposal that stands for its work.
    pub change: Option<Change>,
    pub pull_state: Option<PullState>,
    pub pull_size: Option<Size>,
    /// Set while its pull request is open.
    pub pull: Option<Pull>,
    /// Whether its branch was deleted without a merge that devart could find.
    pub is_branch_gone: bool,
    /// Why its approved change cannot be published yet, if a user can change that.
    pub obstacle: Option<String>,
    /// Whether devart has made a commit for it.
    pub has_commit: bool,
    /// Whether a user has closed it through devart, and the bridge has yet to finish that.
    pub is_half_closed: bool,
    /// Whether a user has named it, so that it is redone even if it was declined.
    pub is_named: bool,
    /// The method with which a user asks for a merge.
    pub method: Option<Method>,
}

#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Run {
    pub id: String,
    pub has_failed: bool,
    pub is_cancelled: bool,
}

#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rule {
    pub is_assignable: bool,
}

#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Place {
    /// Set while its screening runs.
    pub screening_since: Option<Time>,
    pub is_known_needed: bool,
    /// Why its campaign gives out no more places.
    pub hold: Option<String>,
}

#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Turn {
    pub status: TaskStatus,
    pub proposal: Option<ProposalState>,
    /// When it began to wait.
    pub since: Option<Time>,
}

#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Approval {
    pub is_for_budget: bool,
    pub since: Time,
}

#[derive(Debug, Clone, Copy, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Instructions {
    pub is_dry_run: bool,
    pub has_prompt: bool,
    /// Whether they have changed since its work was done.
    pub are_earlier: bool,
    /// Whether that change includes the condition.
    pub has_new_condition: bool,
    /// Whether a turn that will take the newest ones is queued.
    pub is_sent_back: bool,
}

impl Instructions {
    /// Whether its work has earlier ones, and no turn will replace it.
    pub fn are_outdated(self) -> bool {
        self.are_earlier && !self.is_sent_back
    }
}

#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Change {
    pub state: ProposalState,
    pub verdict: Verdict,
    pub is_flaky: bool,
    /// Once a pull request exists, its goal is only reported.
    pub required_goal: Option<GoalStatus>,
    /// `None` unless its diff is against the base.
    pub size: Option<Size>,
}

#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Size {
    pub files: u64,
    pub additions: u64,
    pub deletions: u64,
}

#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Pull {
    /// They have the campaign's standing order, if there is one.
    pub merge: merge::Facts,
    pub is_missing: bool,
    /// What became of devart's last attempts.
    pub failures: Option<String>,
    /// Why the standing order took no step at the last reading.
    pub order_problem: Option<String>,
    /// The state at the last reading, and since when it has had that.
    pub read_state: Option<State>,
    pub read_state_since: Option<Time>,
    /// When it was last read or published, or its merge was asked for.
    pub changed_at: Option<Time>,
}

impl Facts {
    pub(super) fn conversation(&self) -> Conversation {
        Conversation {
            status: Some(self.status),
            outcome: self.outcome,
            pull: self.pull_state,
            turn: self.turn.map(|it| it.status),
            proposal: self.turn.and_then(|it| it.proposal),
        }
    }

    pub(super) fn branch(&self) -> Option<&Branch> {
        self.pull.as_ref()?.merge.state.branch.as_ref()
    }

    /// Also if it is about to be cancelled with its run.
    pub(super) fn has_ended(&self) -> bool {
        self.status.is_final() || self.run.as_ref().is_some_and(|it| it.is_cancelled)
    }
}
