//! Decides the status in which a task waits until it can run.

use crate::status::TaskStatus;

/// The conditions that keep a task from running.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Waits {
    /// The task needs an approval that it does not have.
    pub for_people: bool,
    /// A dependency is not done.
    pub for_tasks: bool,
    pub for_time: bool,
}

/// Returns the status of a task that is neither running nor finished.
pub fn status(waits: Waits) -> TaskStatus {
    if waits.for_people {
        TaskStatus::AwaitingApproval
    } else if waits.for_tasks {
        TaskStatus::Blocked
    } else if waits.for_time {
        TaskStatus::Scheduled
    } else {
        TaskStatus::Todo
    }
}

/// The check that a status change requires.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Check {
    /// No check: the change cannot start the task, or the old status was already checked.
    Nothing,
    /// Recompute the waiting status, using the task's existing votes.
    Place,
    /// Recompute the waiting status of a finished task. Earlier votes do not count.
    PlaceAgain,
    /// The task starts immediately, so it must have its approval.
    Votes,
    /// Like `Votes`, for a finished task. Earlier votes do not count.
    VotesAgain,
    /// The task will await approval, so there must be something to approve.
    Question,
    /// The task will be WAITING, so it must have something to wait for.
    Wait,
}

/// Returns the check for a change between two statuses. Claims need none.
pub fn check(from: TaskStatus, to: TaskStatus) -> Check {
    use TaskStatus::*;

    match (from, to) {
        (from, to) if from == to => Check::Nothing,
        (Todo | Scheduled, InProgress) => Check::Nothing,
        (Done | Skipped | Failed | Cancelled, InProgress) => Check::VotesAgain,
        (_, InProgress) => Check::Votes,
        (Done | Skipped | Failed | Cancelled, Todo | Scheduled | Blocked) => Check::PlaceAgain,
        (_, Todo | Scheduled | Blocked) => Check::Place,
        (_, AwaitingApproval) => Check::Question,
        (_, Waiting) => Check::Wait,
        (_, Done | Skipped | Failed | Cancelled) => Check::Nothing,
    }
}

#[cfg(test)]
mod tests {
    use super::TaskStatus::*;
    use super::*;

    #[test]
    fn status_precedence_is_approval_then_dependencies_then_schedule() {
        let waits = |for_people, for_tasks, for_time| {
            status(Waits {
                for_people,
                for_tasks,
                for_time,
            })
        };
        assert_eq!(waits(true, true, true), AwaitingApproval);
        assert_eq!(waits(false, true, true), Blocked);
        assert_eq!(waits(false, false, true), Scheduled);
        assert_eq!(waits(false, false, false), Todo);
    }

    #[test]
    fn a_claim_is_not_checked() {
        assert_eq!(check(Todo, InProgress), Check::Nothing);
        assert_eq!(check(InProgress, Done), Check::Nothing);
    }

    #[test]
    fn every_transition_toward_running_is_checked() {
        for &from in TaskStatus::ALL {
            for to in [Todo, Scheduled, Blocked, InProgress] {
                let was_checked = matches!(from, Todo | Scheduled) && to == InProgress;
                let is_checked = check(from, to) != Check::Nothing;
                assert_eq!(
                    is_checked,
                    from != to && !was_checked,
                    "from {from} to {to}"
                );
            }
        }
    }

    #[test]
    fn transition_to_awaiting_approval_requires_an_approval_request() {
        for &from in TaskStatus::ALL {
            let is_checked = check(from, AwaitingApproval) == Check::Question;
            assert_eq!(is_checked, from != AwaitingApproval, "from {from}");
        }
    }

    #[test]
    fn votes_for_a_task_that_ended_do_not_count() {
        for from in [Done, Skipped, Failed, Cancelled] {
            assert_eq!(check(from, Todo), Check::PlaceAgain, "from {from}");
            assert_eq!(check(from, InProgress), Check::VotesAgain, "from {from}");
        }
    }
}
