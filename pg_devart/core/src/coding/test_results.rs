//! The results of a command's tests, and how they differ from those without the change.

use std::collections::{BTreeMap, HashMap};

use serde::{Deserialize, Deserializer, Serialize};

/// A word of at least this many hexadecimal digits is taken for a random value.
const RANDOM_DIGITS: usize = 8;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    Passed,
    Failed,
    Skipped,
}

/// Every test that a command has reported. Several tests can have the same name.
#[derive(Debug, Clone, Default)]
pub struct Results {
    named: BTreeMap<String, Tally>,
    /// The tests of which a program prints only the totals.
    unnamed: Tally,
    skip_reasons: HashMap<String, u32>,
}

#[derive(Debug, Clone, Default)]
struct Tally {
    passed: u32,
    failed: u32,
    skipped: u32,
    has_passed_last: bool,
    message: String,
}

/// What a record keeps of [`Results`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Tests {
    #[serde(deserialize_with = "count")]
    pub passed: u32,
    #[serde(deserialize_with = "count")]
    pub failed: u32,
    #[serde(deserialize_with = "count")]
    pub skipped: u32,
    /// Whether a test that passed has no name, so that a new test can hide a deleted one.
    pub has_unnamed_passes: bool,
    /// Whether a failure has no name, so that it may be a new one.
    pub has_unnamed_failures: bool,
    /// Whether the base has a report too. Otherwise every failure is new, and no test is missing.
    pub is_compared: bool,
    #[serde(deserialize_with = "count")]
    pub new_failures: u32,
    /// The tests that passed on the base, and are now missing or skipped.
    #[serde(deserialize_with = "count")]
    pub missing: u32,
    /// The first failures, beginning with the new ones.
    pub failures: Vec<Failure>,
    pub missing_names: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failure {
    pub name: String,
    pub message: String,
    pub is_new: bool,
}

/// JSON may write a whole number as `1.0`.
fn count<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u32, D::Error> {
    f64::deserialize(deserializer).map(|it| it as u32)
}

impl Tally {
    fn add(&mut self, outcome: Outcome, count: u32) {
        let total = match outcome {
            Outcome::Passed => &mut self.passed,
            Outcome::Failed => &mut self.failed,
            Outcome::Skipped => &mut self.skipped,
        };
        *total = total.saturating_add(count);
        self.has_passed_last = outcome == Outcome::Passed;
    }
}

impl Results {
    /// `message` is that of a failure, or the reason for skipping.
    pub fn add(&mut self, name: String, outcome: Outcome, message: &str) {
        let tally = self.named.entry(name).or_default();
        tally.add(outcome, 1);
        match outcome {
            Outcome::Failed => message.clone_into(&mut tally.message),
            Outcome::Skipped if !message.is_empty() => {
                *self.skip_reasons.entry(message.to_owned()).or_default() += 1;
            }
            _ => (),
        }
    }

    pub fn add_unnamed(&mut self, outcome: Outcome, count: u32) {
        self.unnamed.add(outcome, count);
    }

    /// For a command that has passed: a test that failed and then passed was tried again.
    pub fn keep_last_tries(&mut self) {
        for tally in self.named.values_mut().filter(|it| it.has_passed_last) {
            tally.failed = 0;
        }
    }

    pub fn commonest_skip_reason(&self) -> Option<&str> {
        let reasons = self.skip_reasons.iter();
        reasons
            .max_by_key(|(reason, count)| (**count, *reason))
            .map(|it| it.0.as_str())
    }

    /// Counts the tests, and names up to `most` failed ones and as many missing ones.
    pub fn compare(&self, base: Option<&Self>, most: usize) -> Tests {
        let empty = Self::default();
        let before = base.unwrap_or(&empty);
        let total = |of: fn(&Tally) -> u32| {
            let all = self.named.values().chain([&self.unnamed]);
            all.map(of).fold(0, u32::saturating_add)
        };
        let excess = |name: &str, it: &Tally| {
            let old = before.named.get(name).map_or(0, |it| it.failed);
            it.failed.saturating_sub(old)
        };
        let mut failed = Vec::from_iter(self.named.iter().filter(|it| it.1.failed > 0));
        failed.sort_by_key(|(name, it)| excess(name, it) == 0);
        let named = failed.iter().map(|(name, it)| excess(name, it));
        let unnamed = self.unnamed.failed.saturating_sub(before.unnamed.failed);
        let new_failures = named.fold(unnamed, u32::saturating_add);
        let missing = self.missing(before);
        let lost = before.unnamed.passed.saturating_sub(self.unnamed.passed);
        let skipped = self.unnamed.skipped.saturating_sub(before.unnamed.skipped);
        let unnamed = lost
            .saturating_sub(new_failures)
            .max(skipped.min(before.unnamed.passed));
        let failure = |(name, it): &(&String, &Tally)| Failure {
            name: (*name).clone(),
            message: it.message.clone(),
            is_new: excess(name, it) > 0,
        };
        Tests {
            passed: total(|it| it.passed),
            failed: total(|it| it.failed),
            skipped: total(|it| it.skipped),
            has_unnamed_passes: self.unnamed.passed > 0,
            has_unnamed_failures: self.unnamed.failed > 0,
            is_compared: base.is_some(),
            new_failures,
            missing: missing.iter().fold(unnamed, |n, it| n.saturating_add(it.1)),
            failures: failed.iter().take(most).map(failure).collect(),
            missing_names: missing.iter().take(most).map(|it| it.0.clone()).collect(),
        }
    }

    /// A new test that passes takes the place of one whose name differs only in its values.
    fn missing<'a>(&self, base: &'a Self) -> Vec<(&'a String, u32)> {
        let mut renamed = HashMap::<String, u32>::new();
        for (name, it) in &self.named {
            if !base.named.contains_key(name) {
                *renamed.entry(stem(name)).or_default() += it.passed;
            }
        }
        let lost = |(name, before): (&'a String, &Tally)| {
            let count = match self.named.get(name) {
                Some(now) => {
                    let ran = now.passed + now.failed.saturating_sub(before.failed);
                    before.passed.saturating_sub(ran)
                }
                None => {
                    let others = renamed.entry(stem(name)).or_default();
                    let replaced = before.passed.min(*others);
                    *others -= replaced;
                    before.passed - replaced
                }
            };
            (count > 0).then_some((name, count))
        };
        base.named.iter().filter_map(lost).collect()
    }
}

/// A name without its parameters, numbers and random words.
fn stem(name: &str) -> String {
    let name = name.strip_suffix(']').map_or(name, |it| {
        let last = it.rfind(" > ").unwrap_or(0);
        it[last..].find('[').map_or(it, |at| &it[..last + at])
    });
    let is_random =
        |word: &&str| word.len() >= RANDOM_DIGITS && word.bytes().all(|it| it.is_ascii_hexdigit());
    let words = name.split(|it: char| !it.is_alphanumeric());
    let words = words.filter(|it| !is_random(it));
    let words = words.map(|it| it.replace(|it: char| it.is_ascii_digit(), ""));
    Vec::from_iter(words.filter(|it| !it.is_empty())).join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `name` passes, `name!` fails and `name?` is skipped.
    fn results(text: &str) -> Results {
        let mut results = Results::default();
        for word in text.split_terminator(' ') {
            let outcome = match word.chars().last() {
                Some('!') => Outcome::Failed,
                Some('?') => Outcome::Skipped,
                _ => Outcome::Passed,
            };
            results.add(word.trim_end_matches(['!', '?']).into(), outcome, word);
        }
        results
    }

    #[test]
    fn a_change_is_compared_with_its_base_by_name() {
        for (base, change, new_failures, missing) in [
            ("a b", "a b c", 0, ""),
            ("a b", "a b!", 1, ""),
            ("a", "a c!", 1, ""),
            ("a b!", "a b!", 0, ""),
            ("a b!", "a! b", 1, ""),
            ("a b?", "a b!", 1, ""),
            ("a b", "a b?", 0, "b"),
            ("a b", "a c", 0, "b"),
            ("a b", "", 0, "a b"),
            ("a b! c?", "a", 0, ""),
            ("a a", "a", 0, "a"),
            ("a a!", "a! a!", 1, ""),
            (
                "t[0.17] doc(12) u-9f3a77be01",
                "t[0.9] doc(14) u-c0ffee1234",
                0,
                "",
            ),
            ("t[1] t[2]", "t[1]", 0, "t[2]"),
            ("t[1]", "t[1]? t[2]", 0, "t[1]"),
            ("rs256", "es256", 0, "rs256"),
        ] {
            let found = results(change).compare(Some(&results(base)), 10);
            let found = (found.new_failures, found.missing_names.join(" "));
            assert_eq!(found, (new_failures, missing.into()), "{base}: {change}");
        }
    }

    #[test]
    fn new_failures_come_first_and_the_counts_are_not_cut() {
        let found = results("a! b! c? d").compare(Some(&results("a! b c e")), 1);
        assert_eq!((found.passed, found.failed, found.skipped), (1, 2, 1));
        assert_eq!((found.missing, found.missing_names.len()), (2, 1));
        let (name, message) = ("b".into(), "b!".into());
        let is_new = true;
        assert_eq!(
            found.failures,
            [Failure {
                name,
                message,
                is_new
            }]
        );
    }

    #[test]
    fn only_the_last_try_of_a_test_counts() {
        let mut tried = results("a! a b b!");
        tried.keep_last_tries();
        let found = tried.compare(None, 10);
        assert_eq!((found.failed, found.failures[0].name.as_str()), (1, "b"));
    }

    #[test]
    fn totals_without_names_show_fewer_tests_and_more_skipped_ones() {
        let totals = |passed, skipped| {
            let mut results = Results::default();
            results.add_unnamed(Outcome::Passed, passed);
            results.add_unnamed(Outcome::Skipped, skipped);
            results
        };
        for (change, missing) in [(totals(6, 1), 0), (totals(3, 1), 2), (totals(5, 2), 1)] {
            assert_eq!(change.compare(Some(&totals(5, 1)), 10).missing, missing);
        }
    }
}
