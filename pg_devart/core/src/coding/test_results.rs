//! The results of a command's tests, and how they differ from those without the change.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use serde::{Deserialize, Deserializer, Serialize};

/// A word of at least this many hexadecimal digits is taken for a random value.
const RANDOM_DIGITS: usize = 8;
/// The lengths of the words of a UUID.
const UUID: [usize; 5] = [8, 4, 4, 4, 12];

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
    /// Whether its tests can be inside source files, which no run of the old tests restores. A
    /// failure that vanishes is then a missing test, even if others take its place.
    pub has_tests_in_sources: bool,
}

#[derive(Debug, Clone, Default)]
struct Tally {
    passed: u32,
    failed: u32,
    skipped: u32,
    /// Which of the tests with this name have failed, in the order of the report.
    failed_places: BTreeSet<u32>,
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
    /// Without those that count as `missing`.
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
    /// The tests that ran on the base, and are missing or skipped.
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
        if outcome == Outcome::Failed {
            let place = tally.passed + tally.failed + tally.skipped;
            tally.failed_places.insert(place);
        }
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
            tally.failed_places.clear();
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
        let mut failed = self.failures(before);
        failed.sort_by_key(|it| it.2 == 0);
        let unnamed = self.unnamed.failed.saturating_sub(before.unnamed.failed);
        let new_failures = failed.iter().fold(unnamed, |n, it| n.saturating_add(it.2));
        let missing = self.missing(before);
        // Beside named tests, an unnamed failure is that of a hook, which is gone once it is fixed.
        let ran = |it: &Tally| match before.unnamed.passed {
            0 => 0,
            _ => it.passed.saturating_add(it.failed),
        };
        let lost = ran(&before.unnamed).saturating_sub(ran(&self.unnamed));
        let unnamed = lost.saturating_sub(new_failures - unnamed);
        let skipped = self.unnamed.skipped.saturating_sub(before.unnamed.skipped);
        let skipped = skipped.min(unnamed);
        let newly_skipped = missing.iter().fold(skipped, |sum, (name, count)| {
            let skipped = |all: &Self| all.named.get(*name).map_or(0, |it| it.skipped);
            sum.saturating_add(skipped(self).saturating_sub(skipped(before)).min(*count))
        });
        let failure = |(name, it, new): &(&String, &Tally, u32)| Failure {
            name: (*name).clone(),
            message: it.message.clone(),
            is_new: *new > 0,
        };
        Tests {
            passed: total(|it| it.passed),
            failed: total(|it| it.failed),
            skipped: total(|it| it.skipped).saturating_sub(newly_skipped),
            has_unnamed_passes: self.unnamed.passed > 0,
            has_unnamed_failures: self.unnamed.failed > 0,
            is_compared: base.is_some(),
            new_failures,
            missing: missing.iter().fold(unnamed, |n, it| n.saturating_add(it.1)),
            failures: failed.iter().take(most).map(failure).collect(),
            missing_names: missing.iter().take(most).map(|it| it.0.clone()).collect(),
        }
    }

    /// Each name that has failed, with the number of its failures that are new.
    fn failures<'a>(&'a self, base: &Self) -> Vec<(&'a String, &'a Tally, u32)> {
        let mut old = Renamed::of(base, self, |it| it.failed);
        let failed = self.named.iter().filter(|it| it.1.failed > 0);
        Vec::from_iter(failed.map(|(name, it)| {
            let new = match base.named.get(name) {
                Some(before) => it.failed_places.difference(&before.failed_places).count() as u32,
                None => old.unmatched(name, it.failed),
            };
            (name, it, new)
        }))
    }

    /// Each name of the base that has run less often, with the difference.
    fn missing<'a>(&self, base: &'a Self) -> Vec<(&'a String, u32)> {
        let mut new = Renamed::of(self, base, |it| it.passed + it.failed);
        let has_new_tests = self.named.keys().any(|it| !base.named.contains_key(it));
        // A failure can stand for a file or a package, whose tests then take its place.
        let is_replaced = |name: &str| {
            let within = format!("{name} > ");
            let next = self.named.range(within.clone()..).next();
            !base.has_tests_in_sources
                && (has_new_tests || next.is_some_and(|it| it.0.starts_with(&within)))
        };
        let lost = |(name, before): (&'a String, &Tally)| {
            let ran = before.passed + before.failed;
            let count = match self.named.get(name) {
                Some(now) => ran.saturating_sub(now.passed + now.failed),
                None if is_replaced(name) => new.unmatched(name, before.passed),
                None => new.unmatched(name, ran),
            };
            (count > 0).then_some((name, count))
        };
        base.named.iter().filter_map(lost).collect()
    }
}

/// The tests whose names only one of two runs has, by their stems. Such a test takes the place of
/// one whose name differs only in its values.
struct Renamed(HashMap<String, u32>);

impl Renamed {
    fn of(run: &Results, other: &Results, count: fn(&Tally) -> u32) -> Self {
        let mut stems = HashMap::new();
        for (name, it) in &run.named {
            if !other.named.contains_key(name) {
                *stems.entry(stem(name)).or_default() += count(it);
            }
        }
        Self(stems)
    }

    /// Pairs `count` tests of the other run with these, and returns how many are left over.
    fn unmatched(&mut self, name: &str, count: u32) -> u32 {
        let free = self.0.entry(stem(name)).or_default();
        let matched = count.min(*free);
        *free -= matched;
        count - matched
    }
}

/// A name without its parameters, numbers, UUIDs, addresses and random words.
fn stem(name: &str) -> String {
    let name = name.strip_suffix(']').map_or(name, |it| {
        let last = it.rfind(" > ").unwrap_or(0);
        it[last..].find('[').map_or(it, |at| &it[..last + at])
    });
    let is_hex = |word: &str| word.bytes().all(|it| it.is_ascii_hexdigit());
    let words = Vec::from_iter(name.split(|it: char| !it.is_alphanumeric()));
    let (mut kept, mut rest) = (Vec::new(), words.as_slice());
    while let Some((word, others)) = rest.split_first() {
        if let Some((five, others)) = rest.split_first_chunk::<5>()
            && five.map(str::len) == UUID
            && five.iter().all(|it| is_hex(it))
        {
            rest = others;
            continue;
        }
        let is_random = word.len() >= RANDOM_DIGITS && is_hex(word)
            || word.strip_prefix("0x").is_some_and(is_hex);
        let word = word.replace(|it: char| it.is_ascii_digit(), "");
        kept.extend((!is_random && !word.is_empty()).then_some(word));
        rest = others;
    }
    kept.join(" ")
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
            ("a c?", "a", 0, ""),
            ("a b!", "a", 0, "b"),
            ("a file!", "a b c", 0, ""),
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
            ("a b!", "a b?", 0, "b"),
            ("a! a", "a a!", 1, ""),
            ("a! a", "a! a", 0, ""),
            (
                "u-550e8400-e29b-41d4-abcd-446655440000 at-0x7fa3",
                "u-0b1c2d3e-ffee-4c2a-9d1f-aabbccddeeff at-0x1bc0",
                0,
                "",
            ),
            ("a t[0.17]!", "a t[0.9]!", 0, ""),
            ("t[0.17]!", "t[0.9]! t[0.3]!", 1, ""),
            ("t[0.17]", "t[0.9]!", 1, ""),
            ("t[1]! t[2]", "t[1] t[2]!", 1, ""),
        ] {
            let found = results(change).compare(Some(&results(base)), 10);
            let found = (found.new_failures, found.missing_names.join(" "));
            assert_eq!(found, (new_failures, missing.into()), "{base}: {change}");
        }
    }

    #[test]
    fn new_failures_come_first_and_the_counts_are_not_cut() {
        let found = results("a! b! c? d").compare(Some(&results("a! b c e")), 1);
        assert_eq!((found.passed, found.failed, found.skipped), (1, 2, 0));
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
    fn a_test_that_is_newly_skipped_counts_once() {
        let found = results("a b? c?").compare(Some(&results("a b c?")), 10);
        assert_eq!((found.passed, found.skipped, found.missing), (1, 1, 1));
    }

    #[test]
    fn a_failing_test_inside_a_source_file_must_not_vanish() {
        let mut base = results("a b!");
        base.has_tests_in_sources = true;
        assert_eq!(results("a c").compare(Some(&base), 10).missing_names, ["b"]);
        assert_eq!(results("a b").compare(Some(&base), 10).missing, 0);
    }

    #[test]
    fn the_failure_of_a_package_is_no_test() {
        let mut fixed = Results::default();
        fixed.add("shop > a".into(), Outcome::Passed, "");
        let mut base = fixed.clone();
        base.add("shop".into(), Outcome::Failed, "");
        assert_eq!(fixed.compare(Some(&base), 10).missing, 0);
    }

    #[test]
    fn only_the_last_try_of_a_test_counts() {
        let mut tried = results("a! a b b!");
        tried.keep_last_tries();
        let found = tried.compare(None, 10);
        assert_eq!((found.failed, found.failures[0].name.as_str()), (1, "b"));
    }

    #[test]
    fn totals_without_names_must_be_no_lower() {
        let totals = |[passed, failed, skipped]: [u32; 3]| {
            let mut results = Results::default();
            results.add_unnamed(Outcome::Passed, passed);
            results.add_unnamed(Outcome::Failed, failed);
            results.add_unnamed(Outcome::Skipped, skipped);
            results
        };
        for (base, change, missing) in [
            ([5, 0, 1], [6, 0, 1], 0),
            ([5, 0, 1], [3, 0, 1], 2),
            ([5, 0, 1], [4, 0, 2], 1),
            ([5, 0, 1], [6, 0, 2], 0),
            ([5, 0, 0], [4, 1, 0], 0),
            ([5, 1, 0], [6, 0, 0], 0),
            ([5, 1, 0], [5, 0, 0], 1),
            ([0, 1, 0], [0, 0, 0], 0),
        ] {
            let found = totals(change).compare(Some(&totals(base)), 10);
            assert_eq!(found.missing, missing, "{base:?} {change:?}");
        }
    }
}
