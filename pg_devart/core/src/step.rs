//! Whether a step of a task may run, or was done already.

use crate::status::{StepEffect, StepStatus};

/// A step that was begun before.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Known {
    pub effect: StepEffect,
    pub status: StepStatus,
    /// The task attempt in which the step last began.
    pub attempt: i32,
}

/// The response to an agent that wants to begin a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    /// The step may run.
    Run,
    /// The step was approved, and may run if the approval is still valid.
    RunIfAllowed,
    /// The step may run. This attempt already began it, and the response was probably lost.
    Rerun,
    /// The step is done, and its saved result is reused.
    Done,
    /// The step may have run and must not run twice, so an approver decides.
    Ask,
    /// The key belongs to a wait.
    Refuse,
}

/// Decides whether a step with this effect may begin in this attempt of its task.
pub fn verdict(known: Option<Known>, effect: StepEffect, attempt: i32) -> Verdict {
    let Some(known) = known else {
        return Verdict::Run;
    };
    let is_for_once = [known.effect, effect].contains(&StepEffect::Once);
    match known.status {
        _ if known.effect == StepEffect::Wait => Verdict::Refuse,
        StepStatus::Done => Verdict::Done,
        // Two processes can share one lease, so an at-most-once step is never rerun.
        StepStatus::Running if known.attempt == attempt && !is_for_once => Verdict::Rerun,
        StepStatus::Allowed => Verdict::RunIfAllowed,
        StepStatus::Running | StepStatus::Failed | StepStatus::Asked if is_for_once => Verdict::Ask,
        StepStatus::Running | StepStatus::Failed | StepStatus::Asked => Verdict::Run,
    }
}

#[cfg(test)]
mod tests {
    use super::StepEffect::*;
    use super::StepStatus::*;
    use super::*;

    fn again(effect: StepEffect, status: StepStatus, before: i32) -> Verdict {
        let known = Known {
            effect,
            status,
            attempt: before,
        };
        verdict(Some(known), effect, 2)
    }

    #[test]
    fn completed_step_never_reruns() {
        for effect in [Pure, Idempotent, Once] {
            assert_eq!(verdict(None, effect, 1), Verdict::Run);
            assert_eq!(again(effect, Done, 1), Verdict::Done);
            assert_eq!(again(effect, Done, 2), Verdict::Done);
        }
    }

    #[test]
    fn an_unfinished_step_runs_again_unless_it_may_happen_only_once() {
        for status in [Running, Failed] {
            assert_eq!(again(Pure, status, 1), Verdict::Run);
            assert_eq!(again(Idempotent, status, 1), Verdict::Run);
            assert_eq!(again(Once, status, 1), Verdict::Ask);
        }
        assert_eq!(again(Once, Failed, 2), Verdict::Ask);
        assert_eq!(again(Once, Asked, 1), Verdict::Ask);
        assert_eq!(again(Once, Allowed, 1), Verdict::RunIfAllowed);
    }

    #[test]
    fn step_begun_twice_in_one_attempt_reruns_unless_it_is_once() {
        for effect in [Pure, Idempotent] {
            assert_eq!(again(effect, Running, 2), Verdict::Rerun);
        }
        assert_eq!(again(Once, Running, 2), Verdict::Ask);
    }

    #[test]
    fn once_step_keeps_its_effect_in_later_attempts() {
        let known = |effect| Known {
            effect,
            status: Running,
            attempt: 1,
        };
        assert_eq!(verdict(Some(known(Once)), Pure, 2), Verdict::Ask);
        assert_eq!(verdict(Some(known(Pure)), Once, 2), Verdict::Ask);
    }

    #[test]
    fn wait_cannot_be_begun_as_a_step() {
        assert_eq!(again(Wait, Done, 1), Verdict::Refuse);
    }
}
