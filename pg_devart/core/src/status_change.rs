//! The side effects of a change to a task's status.
//!
//! A claim has none. A completion only checks for dependents and, for a child task, for a waiting
//! parent. Both are hot paths, so do not add work to them.

use crate::status::TaskStatus;

/// The actions to take in the transaction that changes the status.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Consequences {
    /// Workers that wait for tasks are woken.
    pub wakes_workers: bool,
    /// The message to write for agents that receive tasks by push.
    pub message: Option<Message>,
    pub dependents: Option<Dependents>,
    /// Tasks that depend on this one wait for it again.
    pub blocks_dependents: bool,
    /// The task's unused holds are released.
    pub ends_holds: bool,
    /// The task stops waiting for budget or approval.
    pub ends_budget_wait: bool,
    /// The wait that the task's agent registered ends.
    pub ends_agents_wait: bool,
    /// The task finishes, which may end its parent's wait.
    pub ends: bool,
    /// The task's cost and waste may already be in the totals of finished tasks, and must be
    /// recounted.
    pub reopens_total: bool,
    /// Approval is requested, if the task needs it.
    pub asks: Option<Asking>,
    /// The task may depend on a task that can never complete.
    pub may_be_hopeless: bool,
}

/// Whether a task's earlier approval still counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Asking {
    /// It counts if the task has not changed since it was approved.
    IfNeedBe,
    /// The task had ended, and runs again only with new votes.
    Again,
}

/// The kind of message sent about a task.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Message {
    /// The task can be claimed.
    Invite,
    /// The task can be claimed after a delay.
    Delay,
    /// The task failed permanently.
    Dead,
}

impl Message {
    /// The name that devart_private.send_task_messages uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Message::Invite => "invite",
            Message::Delay => "delay",
            Message::Dead => "dead",
        }
    }
}

/// The action to apply to the task's dependents.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Dependents {
    Unblock,
    Cancel,
}

/// Returns the side effects of a change between two statuses.
///
/// `has_service` is whether the task names a service. A task without one may also have holds. Those
/// are left to expire, because searching for them would slow down every completion.
pub fn consequences(from: TaskStatus, to: TaskStatus, has_service: bool) -> Consequences {
    use TaskStatus::{
        AwaitingApproval, Blocked, Cancelled, Done, Failed, InProgress, Scheduled, Skipped, Todo,
        Waiting,
    };

    let money = Consequences {
        ends_holds: (from == InProgress && has_service) || to == Cancelled,
        ends_budget_wait: from == AwaitingApproval,
        ends_agents_wait: matches!(from, Waiting | AwaitingApproval),
        ends: to.is_final() && !from.is_final(),
        reopens_total: from.is_final(),
        asks: (to == AwaitingApproval).then_some(match from {
            Done | Skipped | Failed | Cancelled => Asking::Again,
            _ => Asking::IfNeedBe,
        }),
        may_be_hopeless: to == Blocked,
        blocks_dependents: matches!(from, Done | Skipped),
        ..Consequences::default()
    };
    match (from, to) {
        (_, Todo) => Consequences {
            wakes_workers: true,
            message: Some(Message::Invite),
            ..money
        },
        (_, Done | Skipped) => Consequences {
            dependents: Some(Dependents::Unblock),
            ..money
        },
        (_, Cancelled) => Consequences {
            dependents: Some(Dependents::Cancel),
            ..money
        },
        (InProgress, Scheduled) => Consequences {
            message: Some(Message::Delay),
            ..money
        },
        (_, Failed) => Consequences {
            message: Some(Message::Dead),
            ..money
        },
        _ => money,
    }
}

/// The effect of a task's status change on its workflow run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum InRun {
    Ends { well: bool },
    RunsAgain { went_well: bool },
}

/// Returns the effect on the task's run, or `None` unless the task finishes or reopens.
pub fn in_run(from: TaskStatus, to: TaskStatus) -> Option<InRun> {
    match (ended_well(from), ended_well(to)) {
        (None, Some(well)) => Some(InRun::Ends { well }),
        (Some(went_well), None) => Some(InRun::RunsAgain { went_well }),
        _ => None,
    }
}

/// Whether a final status is a success. `None` for an unfinished task.
fn ended_well(status: TaskStatus) -> Option<bool> {
    match status {
        TaskStatus::Done | TaskStatus::Skipped => Some(true),
        TaskStatus::Failed | TaskStatus::Cancelled => Some(false),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::TaskStatus::*;
    use super::*;

    #[test]
    fn a_claim_has_no_consequences() {
        for has_service in [false, true] {
            let of_claim = consequences(Todo, InProgress, has_service);
            assert_eq!(of_claim, Consequences::default());
        }
    }

    #[test]
    fn a_completion_only_looks_for_dependents_and_for_a_parent_that_waits() {
        let only_dependents = Consequences {
            dependents: Some(Dependents::Unblock),
            ends: true,
            ..Consequences::default()
        };
        assert_eq!(consequences(InProgress, Done, false), only_dependents);
    }

    #[test]
    fn reopened_task_blocks_its_dependents_again() {
        for &to in TaskStatus::ALL {
            assert!(consequences(Done, to, false).blocks_dependents, "to {to}");
        }
        assert!(!consequences(Failed, Todo, false).blocks_dependents);
    }

    #[test]
    fn run_is_notified_when_a_task_ends_or_is_retried() {
        assert_eq!(in_run(Todo, InProgress), None);
        assert_eq!(in_run(InProgress, Scheduled), None);
        assert_eq!(in_run(InProgress, Done), Some(InRun::Ends { well: true }));
        assert_eq!(in_run(Todo, Cancelled), Some(InRun::Ends { well: false }));
        assert_eq!(
            in_run(Failed, Todo),
            Some(InRun::RunsAgain { went_well: false })
        );
        assert_eq!(in_run(Failed, Cancelled), None);
    }

    #[test]
    fn skipped_task_does_not_block_dependents() {
        for from in [Blocked, Todo, AwaitingApproval] {
            let of_skip = consequences(from, Skipped, false);
            assert_eq!(of_skip.dependents, Some(Dependents::Unblock), "from {from}");
        }
        assert!(consequences(Skipped, Todo, false).blocks_dependents);
    }

    #[test]
    fn transition_to_todo_wakes_workers_and_sends_a_notification() {
        for from in [
            Blocked,
            AwaitingApproval,
            Scheduled,
            InProgress,
            Failed,
            Cancelled,
        ] {
            let of_return = consequences(from, Todo, false);
            assert!(of_return.wakes_workers, "from {from}");
            assert_eq!(of_return.message, Some(Message::Invite), "from {from}");
        }
    }

    #[test]
    fn only_a_retry_sends_a_delay_message() {
        let message = |from| consequences(from, Scheduled, false).message;
        assert_eq!(message(InProgress), Some(Message::Delay));
        assert_eq!(message(Blocked), None);
        assert_eq!(message(Todo), None);
    }

    #[test]
    fn permanent_failure_is_dead_lettered_and_leaves_dependents_blocked() {
        let of_failure = consequences(InProgress, Failed, false);
        assert_eq!(of_failure.message, Some(Message::Dead));
        assert_eq!(of_failure.dependents, None);
    }

    #[test]
    fn ending_an_attempt_ends_its_holds() {
        for to in [Done, Failed, Scheduled, Todo, Cancelled] {
            assert!(consequences(InProgress, to, true).ends_holds, "to {to}");
        }
        assert!(!consequences(InProgress, Done, false).ends_holds);
    }

    #[test]
    fn entering_waiting_ends_holds_and_leaving_it_ends_the_wait() {
        assert!(consequences(InProgress, Waiting, true).ends_holds);
        for to in [Todo, Cancelled, Failed, Done] {
            assert!(consequences(Waiting, to, false).ends_agents_wait, "to {to}");
            assert!(
                consequences(AwaitingApproval, to, false).ends_agents_wait,
                "to {to}"
            );
        }
        assert!(!consequences(InProgress, Waiting, false).ends_agents_wait);
    }

    #[test]
    fn cancellation_ends_holds_and_cancels_dependents() {
        for from in [Blocked, AwaitingApproval, Scheduled, Todo, InProgress] {
            let of_cancel = consequences(from, Cancelled, false);
            assert!(of_cancel.ends_holds, "from {from}");
            assert_eq!(
                of_cancel.dependents,
                Some(Dependents::Cancel),
                "from {from}"
            );
        }
    }

    #[test]
    fn reopened_task_needs_a_new_approval() {
        let asks = |from| consequences(from, AwaitingApproval, false).asks;
        for from in [Done, Skipped, Failed, Cancelled] {
            assert_eq!(asks(from), Some(Asking::Again), "from {from}");
        }
        for from in [Blocked, Scheduled, Todo, InProgress] {
            assert_eq!(asks(from), Some(Asking::IfNeedBe), "from {from}");
        }
        assert_eq!(consequences(Failed, Todo, false).asks, None);
    }

    #[test]
    fn task_that_stops_waiting_for_budget_ends_its_budget_wait() {
        for to in [Todo, Cancelled, Failed, Blocked] {
            assert!(
                consequences(AwaitingApproval, to, false).ends_budget_wait,
                "to {to}"
            );
        }
        assert!(!consequences(Todo, AwaitingApproval, false).ends_budget_wait);
    }
}
