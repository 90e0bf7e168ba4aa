//! Decides a reconcile round's action for one sandbox.

use super::{Desired, Observed, Phase, Status, Words};

/// The action for one sandbox.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Step {
    /// The sandbox is in the desired state, or will reach it by itself.
    Leave,
    /// Create or update the sandbox.
    Apply,
    /// Remove the sandbox.
    Remove,
    /// The sandbox was not observed. If a direct lookup confirms that, report this phase. A sandbox
    /// that ran is never silently recreated without its data.
    Miss(Phase),
}

/// Chooses the action from the desired and observed states.
pub(super) fn step(desired: &Desired, observed: Option<&Observed>) -> Step {
    let is_as_wished = |generation| generation == Some(desired.generation);
    match (desired.status, observed) {
        (Status::Terminating, None) => Step::Miss(Phase::Terminated),
        (Status::Terminating, Some(_)) => Step::Remove,
        (Status::Running, None) => Step::Miss(Phase::Missing),
        (Status::Suspended, None) if desired.started_at.is_some() => Step::Miss(Phase::Missing),
        // The sandbox never ran, so there is nothing to keep.
        (Status::Suspended, None) if is_as_wished(desired.observed_generation) => Step::Leave,
        (Status::Suspended, None) => Step::Miss(Phase::Suspended),
        (_, None) => Step::Apply,
        (_, Some(it)) if is_as_wished(it.generation) => Step::Leave,
        (_, Some(it)) if it.has_ended() && it.generation >= Some(desired.begun_generation) => {
            Step::Leave
        }
        (_, Some(_)) => Step::Apply,
    }
}

/// Whether the observed state differs from the row and must be reported.
pub(super) fn is_news(desired: &Desired, observed: &Observed) -> bool {
    if observed.phase == Phase::Suspended && desired.status != Status::Suspended {
        // Left over from an earlier run or attempt. The start operation reports any failure.
        return false;
    }
    let phase = match desired.status {
        // Only the end of a terminating sandbox matters.
        Status::Terminating => return matches!(observed.phase, Phase::Terminated),
        Status::Requested => None,
        Status::Provisioning => Some(Phase::Provisioning),
        Status::Running => Some(Phase::Running),
        Status::Suspended => Some(Phase::Suspended),
    };
    desired.is_missed
        || phase != Some(observed.phase)
        || desired.observed_generation != observed.generation
        || desired.phase_reason.as_deref() != observed.reason.as_ref().map(Words::as_str)
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use uuid::Uuid;

    use super::*;

    fn desired(status: &str) -> Desired {
        let row = json!({
            "id": Uuid::nil(),
            "agent_id": Uuid::nil(),
            "task_id": null,
            "status": status,
            "image": "host",
            "resources": {"cpu": 0.5, "memory_mib": 64, "disk_mib": 64},
            "egress": [],
            "runtime_class": null,
            "generation": 2,
            "begun_generation": 1,
            "observed_generation": 2,
            "phase_reason": null,
            "started_at": null,
            "expires_at": "2026-12-24T10:00:00.123+00:00",
            "a_column_of_tomorrow": true,
        });
        serde_json::from_value(row).expect("a row")
    }

    fn observed(phase: Phase, generation: i32) -> Observed {
        Observed {
            generation: Some(generation),
            ..Observed::new(Uuid::nil(), phase)
        }
    }

    #[test]
    fn missing_sandbox_is_created_unless_it_already_ran() {
        assert_eq!(step(&desired("REQUESTED"), None), Step::Apply);
        assert_eq!(step(&desired("PROVISIONING"), None), Step::Apply);
        let lost = Step::Miss(Phase::Missing);
        assert_eq!(step(&desired("RUNNING"), None), lost);
        let mut suspended = desired("SUSPENDED");
        assert_eq!(step(&suspended, None), Step::Leave);
        suspended.started_at = Some(suspended.expires_at);
        assert_eq!(step(&suspended, None), lost);
        let gone = Step::Miss(Phase::Terminated);
        assert_eq!(step(&desired("TERMINATING"), None), gone);
    }

    #[test]
    fn outdated_sandbox_is_updated_unless_it_has_ended() {
        let running = desired("RUNNING");
        assert_eq!(
            step(&running, Some(&observed(Phase::Running, 2))),
            Step::Leave
        );
        assert_eq!(
            step(&running, Some(&observed(Phase::Running, 1))),
            Step::Apply
        );
        assert_eq!(
            step(&running, Some(&observed(Phase::Failed, 1))),
            Step::Leave
        );
        let mut awakened = desired("PROVISIONING");
        awakened.begun_generation = 2;
        let earlier = observed(Phase::Terminated, 1);
        assert_eq!(step(&awakened, Some(&earlier)), Step::Apply);
        let ending = desired("TERMINATING");
        assert_eq!(
            step(&ending, Some(&observed(Phase::Failed, 2))),
            Step::Remove
        );
    }

    #[test]
    fn only_state_that_differs_from_the_row_is_reported() {
        let running = desired("RUNNING");
        let as_told = observed(Phase::Running, 2);
        assert!(!is_news(&running, &as_told));
        assert!(is_news(&running, &as_told.clone().because("it is slow")));
        assert!(is_news(&running, &observed(Phase::Failed, 2)));
        assert!(is_news(&running, &observed(Phase::Running, 1)));
        assert!(!is_news(&desired("TERMINATING"), &as_told));
        // A report of it would say that nothing is missed.
        let left = observed(Phase::Suspended, 1);
        assert!(!is_news(&running, &left));
        assert!(!is_news(&desired("PROVISIONING"), &left));
        assert!(is_news(&desired("SUSPENDED"), &left));
    }

    #[test]
    fn missing_sandbox_that_reappears_is_reported() {
        let mut running = desired("RUNNING");
        running.is_missed = true;
        assert!(is_news(&running, &observed(Phase::Running, 2)));
        assert!(!is_news(&running, &observed(Phase::Suspended, 1)));
    }
}
