//! What a check has shown about one tree, under one set of instructions and on one base commit.

use serde::Deserialize;

use super::verification::{GoalStatus, Verdict};

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Check {
    pub verdict: Verdict,
    pub reason: Option<String>,
    pub is_flaky: bool,
    pub missing_tests: Option<u64>,
    /// How many of the old tests failed in each command.
    pub failed_old_tests: Vec<u64>,
    pub goal: Option<GoalStatus>,
}

impl Check {
    /// A check with nothing but these results.
    pub fn of(verdict: Verdict, goal: Option<GoalStatus>) -> Self {
        Self {
            verdict,
            reason: None,
            is_flaky: false,
            missing_tests: None,
            failed_old_tests: Vec::new(),
            goal,
        }
    }

    pub fn meets_goal(&self) -> bool {
        self.goal == Some(GoalStatus::Met)
    }

    /// Whether a user who has accepted `earlier` has nothing new to decide. Two failures are never
    /// known to be the same.
    pub fn is_no_worse_than(&self, earlier: &Self) -> bool {
        let is_same = self.verdict == earlier.verdict
            && self.verdict != Verdict::Failed
            && !self.is_flaky
            && self.reason == earlier.reason
            && self.missing_tests == earlier.missing_tests
            && self.failed_old_tests == earlier.failed_old_tests;
        (is_same || self.verdict == Verdict::Verified) && self.keeps_goal_of(earlier)
    }

    /// Whether a newer base can turn this check into a worse one.
    pub fn vouches_for_something(&self) -> bool {
        self.has_passes() || self.meets_goal()
    }

    /// Whether a trial with this result still shows all that `earlier` vouched for.
    pub fn confirms(&self, earlier: &Self) -> bool {
        match earlier.has_passes() {
            true => self.is_no_worse_than(earlier),
            false => self.keeps_goal_of(earlier),
        }
    }

    fn has_passes(&self) -> bool {
        !matches!(self.verdict, Verdict::Failed | Verdict::NotRun)
    }

    fn keeps_goal_of(&self, earlier: &Self) -> bool {
        self.meets_goal() || self.goal.is_none() || self.goal == earlier.goal
    }
}

#[cfg(test)]
mod tests {
    use super::GoalStatus::{Failed, Met};
    use super::*;

    #[test]
    fn only_a_verified_or_an_equal_result_is_no_worse() {
        let changed = Check::of(Verdict::TestsChanged, Some(Met));
        let with = |edit: fn(&mut Check)| {
            let mut it = changed.clone();
            edit(&mut it);
            it.is_no_worse_than(&changed)
        };
        assert!(with(|_| ()) && with(|it| it.verdict = Verdict::Verified));
        assert!(!with(|it| it.verdict = Verdict::Unproven));
        assert!(!with(|it| it.is_flaky = true));
        assert!(!with(|it| it.failed_old_tests = vec![2]));
        assert!(!with(|it| it.missing_tests = Some(1)));
        assert!(!with(|it| it.goal = Some(Failed)));
    }

    #[test]
    fn a_trial_of_a_failed_change_can_only_lose_its_goal() {
        let failed = Check::of(Verdict::Failed, Some(Met));
        assert!(!failed.is_no_worse_than(&failed));
        assert!(failed.vouches_for_something() && failed.confirms(&failed));
        assert!(!Check::of(Verdict::Failed, Some(Failed)).confirms(&failed));
        assert!(!Check::of(Verdict::NotRun, None).vouches_for_something());
    }
}
