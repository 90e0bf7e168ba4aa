//! Checks that a task can make progress: it needs a lease, a scheduled time or a registered wait,
//! depending on its status. Otherwise it would be stuck forever.

use crate::status::TaskStatus;

/// Returns an error message if a task lacks the field that its status requires. Only the closure
/// for that status is called.
pub fn missing(
    status: TaskStatus,
    has_lease: impl FnOnce() -> bool,
    has_time: impl FnOnce() -> bool,
    was_left: impl FnOnce() -> bool,
) -> Option<&'static str> {
    let (is_there, problem) = match status {
        TaskStatus::InProgress => (
            has_lease(),
            "An IN_PROGRESS task must have lease_token and lease_expires_at.",
        ),
        TaskStatus::Scheduled => (has_time(), "A SCHEDULED task must have run_at."),
        TaskStatus::Waiting => (was_left(), "A WAITING task must have a row in task_waits."),
        _ => return None,
    };
    (!is_there).then_some(problem)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn running_scheduled_and_waiting_tasks_need_a_lease_time_or_wait() {
        for status in TaskStatus::ALL {
            let with = |lease: bool, time: bool, wait: bool| {
                missing(*status, || lease, || time, || wait).is_none()
            };
            let needed = match status {
                TaskStatus::InProgress => with(true, false, false),
                TaskStatus::Scheduled => with(false, true, false),
                TaskStatus::Waiting => with(false, false, true),
                // Others move it on, or nobody need.
                _ => with(false, false, false),
            };
            assert!(needed, "{status}");
            let stays = ["IN_PROGRESS", "SCHEDULED", "WAITING"].contains(&status.as_str());
            assert_eq!(with(false, false, false), !stays, "{status}");
        }
    }
}
