//! Decides when a node of a run ends, what follows from its end, and when the run completes.
//!
//! A run has one node for each template, and an end node that follows them.

use crate::status::TaskStatus;

/// Why a node ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    Done,
    /// Its condition is false.
    Unmet,
    Failed,
    /// A predecessor was skipped together with its successors.
    Cascaded,
    /// Its assignments have ended, but too few were merged or not needed.
    Unmerged,
}

impl Outcome {
    /// Parses the name that SQL uses.
    pub fn named(name: &str) -> Option<Self> {
        let all = [
            Self::Done,
            Self::Unmet,
            Self::Failed,
            Self::Cascaded,
            Self::Unmerged,
        ];
        all.into_iter().find(|it| it.as_str() == name)
    }

    /// The name that SQL uses.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Done => "done",
            Self::Unmet => "unmet",
            Self::Failed => "failed",
            Self::Cascaded => "cascaded",
            Self::Unmerged => "unmerged",
        }
    }
}

/// The tasks of a running node.
#[derive(Debug, Clone, Copy)]
pub struct Tasks {
    /// The size of a fan-out, or `None` for a single task.
    pub items: Option<i32>,
    /// How many must succeed, or `None` for all.
    pub min_success: Option<i32>,
    pub failed: i32,
    pub has_unfinished: bool,
}

impl Tasks {
    /// Returns `None` while the node keeps running. It fails as soon as too few tasks can succeed,
    /// but is done only when all have finished.
    pub fn outcome(self) -> Option<Outcome> {
        let tolerated = match (self.items, self.min_success) {
            (Some(items), Some(required)) => items - required.min(items),
            _ => 0,
        };
        if self.failed > tolerated {
            return Some(Outcome::Failed);
        }
        (!self.has_unfinished).then_some(Outcome::Done)
    }
}

/// A value of a template's `when_unmet` or `when_exhausted`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rule {
    Skip,
    SkipCascade,
    /// The node fails. As `when_unmet`, it applies `when_exhausted`.
    Fail,
    FailRun,
    Compensate,
}

impl Rule {
    /// Parses a stored value. An unknown one fails the node, because an error would keep the
    /// node's last task from ending.
    pub fn named(name: &str) -> Self {
        match name {
            "skip" => Self::Skip,
            "skip_cascade" => Self::SkipCascade,
            "fail_run" => Self::FailRun,
            "compensate" => Self::Compensate,
            _ => Self::Fail,
        }
    }
}

/// The effect of a node's end on its run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Effect {
    Continue,
    SkipSuccessors,
    Compensate,
    /// The run fails with this reason.
    FailRun(String),
}

/// How a node ends.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct End {
    pub status: TaskStatus,
    /// Whether its successors are skipped.
    pub cascades: bool,
    pub effect: Effect,
}

/// The parts of a template that decide how its node ends.
#[derive(Debug, Clone, Copy)]
pub struct Node<'a> {
    pub key: &'a str,
    pub when_unmet: Rule,
    pub when_exhausted: Rule,
    /// For a compensation, the key of the template that failed.
    pub compensates_for: Option<&'a str>,
}

impl Node<'_> {
    /// Applies the template's rules to an outcome. The end of a compensation always fails the run.
    pub fn end(self, outcome: Outcome, reason: Option<&str>) -> End {
        let rule = match outcome {
            Outcome::Done => None,
            Outcome::Cascaded | Outcome::Unmerged => Some(Rule::SkipCascade),
            Outcome::Unmet if self.when_unmet != Rule::Fail => Some(self.when_unmet),
            Outcome::Unmet | Outcome::Failed => Some(self.when_exhausted),
        };
        let status = match rule {
            None => TaskStatus::Done,
            Some(_) if outcome == Outcome::Unmerged => TaskStatus::Done,
            Some(Rule::Skip | Rule::SkipCascade) => TaskStatus::Skipped,
            Some(Rule::Fail | Rule::FailRun | Rule::Compensate) => TaskStatus::Failed,
        };
        let effect = match (self.compensates_for, rule) {
            (Some(_), _) | (None, Some(Rule::FailRun)) => {
                Effect::FailRun(self.failure(outcome, reason))
            }
            (None, Some(Rule::SkipCascade)) => Effect::SkipSuccessors,
            (None, Some(Rule::Compensate)) => Effect::Compensate,
            (None, None | Some(Rule::Skip | Rule::Fail)) => Effect::Continue,
        };
        End {
            status,
            cascades: rule == Some(Rule::SkipCascade),
            effect,
        }
    }

    fn failure(self, outcome: Outcome, reason: Option<&str>) -> String {
        let key = self.key;
        let Some(failed) = self.compensates_for else {
            return format!("{key} failed: {}", reason.unwrap_or_default());
        };
        if outcome == Outcome::Done {
            return format!("{failed} failed, {key} has compensated for it");
        }
        let reason = reason.unwrap_or(outcome.as_str());
        format!("{failed} failed, {key} should have compensated for it: {reason}")
    }
}

/// A node whose predecessors have all ended.
#[derive(Debug, Clone, Copy)]
pub enum Ready {
    Template { compensates: bool },
    EndNode,
}

/// The action for a [`Ready`] node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Action {
    Begin,
    StayBlocked,
    CompleteRun,
}

impl Ready {
    /// A failing run starts only compensations, and never completes.
    pub fn action(self, is_run_failing: bool) -> Action {
        match (self, is_run_failing) {
            (Self::EndNode, false) => Action::CompleteRun,
            (Self::EndNode | Self::Template { compensates: false }, true) => Action::StayBlocked,
            (Self::Template { .. }, _) => Action::Begin,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(when_unmet: &str, when_exhausted: &str) -> Node<'static> {
        Node {
            key: "a",
            when_unmet: Rule::named(when_unmet),
            when_exhausted: Rule::named(when_exhausted),
            compensates_for: None,
        }
    }

    #[test]
    fn a_node_fails_as_soon_as_too_few_tasks_can_succeed() {
        for (items, min_success, failed, has_unfinished, expected) in [
            (None, None, 0, false, Some(Outcome::Done)),
            (None, None, 1, false, Some(Outcome::Failed)),
            (Some(5), None, 0, true, None),
            (Some(5), None, 1, true, Some(Outcome::Failed)),
            (Some(5), Some(3), 2, true, None),
            (Some(5), Some(3), 2, false, Some(Outcome::Done)),
            (Some(5), Some(3), 3, true, Some(Outcome::Failed)),
            (Some(5), Some(0), 5, false, Some(Outcome::Done)),
            (Some(2), Some(3), 0, false, Some(Outcome::Done)),
            (Some(2), Some(3), 1, true, Some(Outcome::Failed)),
        ] {
            let tasks = Tasks {
                items,
                min_success,
                failed,
                has_unfinished,
            };
            assert_eq!(tasks.outcome(), expected, "{tasks:?}");
        }
    }

    #[test]
    fn the_rules_of_a_template_decide_how_its_node_ends() {
        use Effect::{Compensate, Continue, SkipSuccessors};
        use TaskStatus::{Done, Failed, Skipped};

        let fail_run = || Effect::FailRun("a failed: why".to_owned());
        for (outcome, when_unmet, when_exhausted, status, effect) in [
            ("done", "fail", "fail_run", Done, Continue),
            ("cascaded", "fail", "fail_run", Skipped, SkipSuccessors),
            ("unmet", "skip", "fail_run", Skipped, Continue),
            ("unmet", "skip_cascade", "skip", Skipped, SkipSuccessors),
            ("unmet", "fail", "fail_run", Failed, fail_run()),
            ("unmet", "fail", "skip", Skipped, Continue),
            ("failed", "skip", "fail_run", Failed, fail_run()),
            ("failed", "fail", "skip", Skipped, Continue),
            ("failed", "skip", "skip_cascade", Skipped, SkipSuccessors),
            ("failed", "skip", "compensate", Failed, Compensate),
            ("failed", "skip", "unknown", Failed, Continue),
        ] {
            let node = node(when_unmet, when_exhausted);
            let end = node.end(Outcome::named(outcome).expect("an outcome"), Some("why"));
            let cascades = effect == SkipSuccessors;
            let expected = End {
                status,
                cascades,
                effect,
            };
            assert_eq!(end, expected, "{outcome} {node:?}");
        }
    }

    #[test]
    fn the_end_of_a_compensation_always_fails_the_run() {
        use TaskStatus::{Done, Failed, Skipped};

        let mut node = node("skip", "fail_run");
        node.compensates_for = Some("pay");
        for (outcome, reason, status, verb, suffix) in [
            (Outcome::Done, None, Done, "has", ""),
            (Outcome::Failed, Some("why"), Failed, "should have", ": why"),
            (Outcome::Unmet, None, Skipped, "should have", ": unmet"),
        ] {
            let end = node.end(outcome, reason);
            let failure = format!("pay failed, a {verb} compensated for it{suffix}");
            assert_eq!((end.status, end.effect), (status, Effect::FailRun(failure)));
        }
    }

    #[test]
    fn a_failing_run_starts_only_compensations_and_never_completes() {
        let template = |compensates| Ready::Template { compensates };
        for (ready, normally, while_failing) in [
            (template(false), Action::Begin, Action::StayBlocked),
            (template(true), Action::Begin, Action::Begin),
            (Ready::EndNode, Action::CompleteRun, Action::StayBlocked),
        ] {
            assert_eq!(ready.action(false), normally, "{ready:?}");
            assert_eq!(ready.action(true), while_failing, "{ready:?}");
        }
    }
}
