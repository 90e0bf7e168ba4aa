//! The states of an assignment, and of the conversation of an assignment or an issue.

use serde::{Deserialize, Serialize};

use super::assignment::Outcome;
use crate::status::TaskStatus;

macro_rules! states {
    ($($name:ident = $label:literal,)*) => {
        /// Where an assignment stands. The guide to campaigns has a diagram.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        #[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = AssignmentState))]
        #[serde(rename_all = "snake_case")]
        pub enum State {
            $($name,)*
        }

        impl State {
            pub const ALL: &[Self] = &[$(Self::$name),*];

            pub fn as_str(self) -> &'static str {
                match self {
                    $(Self::$name => $label,)*
                }
            }
        }
    };
}

states! {
    Screening = "screening",
    Waiting = "waiting",
    Queued = "queued",
    Paused = "paused",
    Working = "working",
    NeedsApproval = "needs_approval",
    NeedsBudget = "needs_budget",
    NeedsAttention = "needs_attention",
    Publishing = "publishing",
    InReview = "in_review",
    OnBranch = "on_branch",
    BranchGone = "branch_gone",
    Draft = "draft",
    ChecksRunning = "checks_running",
    ChecksFailed = "checks_failed",
    ChecksUnreadable = "checks_unreadable",
    Conflict = "conflict",
    Behind = "behind",
    ReviewRequired = "review_required",
    ChangesRequested = "changes_requested",
    ChangedByUser = "changed_by_user",
    Blocked = "blocked",
    Ready = "ready",
    Trial = "trial",
    InMergeQueue = "in_merge_queue",
    Merging = "merging",
    Merged = "merged",
    Closed = "closed",
    Needed = "needed",
    NotNeeded = "not_needed",
    NoChange = "no_change",
    Replied = "replied",
    AlreadyOpen = "already_open",
    AlreadyMerged = "already_merged",
    Rejected = "rejected",
    Declined = "declined",
    Failed = "failed",
    Cancelled = "cancelled",
}

impl From<Outcome> for State {
    fn from(outcome: Outcome) -> Self {
        match outcome {
            Outcome::Merged => Self::Merged,
            Outcome::NotNeeded => Self::NotNeeded,
            Outcome::Needed => Self::Needed,
            Outcome::Replied => Self::Replied,
            Outcome::Declined => Self::Declined,
            Outcome::AlreadyOpen => Self::AlreadyOpen,
            Outcome::AlreadyMerged => Self::AlreadyMerged,
        }
    }
}

/// The first three states are open. A later turn continues a returned or outdated proposal. A dry
/// run ends with a previewed one. A checked one only gave a verdict on a published commit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum ProposalState {
    Inspecting,
    Pending,
    Publishing,
    Published,
    Returned,
    Outdated,
    Rejected,
    Refused,
    Withdrawn,
    Previewed,
    Checked,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum PullState {
    Open,
    Closed,
    Merged,
}

#[derive(Debug, Clone, Copy, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Conversation {
    /// That of its assignment. An issue has none.
    pub status: Option<TaskStatus>,
    pub outcome: Option<Outcome>,
    pub pull: Option<PullState>,
    /// The oldest unfinished turn, or else the last.
    pub turn: Option<TaskStatus>,
    /// The last proposal of that turn.
    pub proposal: Option<ProposalState>,
}

impl Conversation {
    pub fn has_open_turn(self) -> bool {
        self.turn.is_some_and(|it| !it.is_final())
    }

    /// A conversation can go on after its assignment has ended.
    pub fn state(self) -> State {
        use TaskStatus::{AwaitingApproval, Blocked, Done, Failed, InProgress, Scheduled, Waiting};
        let was_rejected = self.proposal == Some(ProposalState::Rejected);
        match (self.outcome, self.status) {
            (Some(Outcome::Replied), _) => return State::NoChange,
            (Some(Outcome::Merged), _) => {}
            (Some(Outcome::Declined), _) if self.pull.is_some() || was_rejected => {}
            (Some(outcome), _) => return outcome.into(),
            (_, Some(AwaitingApproval)) => return State::NeedsApproval,
            (_, Some(Blocked | Scheduled)) => return State::Queued,
            (_, Some(Waiting)) if self.turn.is_none() => return State::Queued,
            _ => {}
        }
        let is_cancelled = self.status == Some(TaskStatus::Cancelled) && self.outcome.is_none();
        match (self.pull, self.turn) {
            (Some(PullState::Merged), _) => State::Merged,
            (Some(PullState::Closed), _) => State::Closed,
            (_, Some(AwaitingApproval)) => State::NeedsApproval,
            (_, Some(InProgress | Waiting)) => State::Working,
            _ if self.has_open_turn() => State::Queued,
            _ if is_cancelled => State::Cancelled,
            _ if [self.turn, self.status].contains(&Some(Failed)) => State::Failed,
            (Some(PullState::Open), _) => State::InReview,
            (_, Some(Done)) => State::NoChange,
            _ if was_rejected => State::Rejected,
            _ => State::Cancelled,
        }
    }
}
