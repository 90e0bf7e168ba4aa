//! The totals that Jest, Vitest, Mocha, `node --test`, tape, pytest and unittest print. They show
//! that fewer tests have run, but not which.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use devart_core::coding::test_results::Outcome;
use regex::Regex;

use super::Reader;

fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("a valid pattern")
}

static LINES: LazyLock<Regex> = LazyLock::new(|| {
    regex(concat!(
        r"(?m)\bTests: +(?<jest>\d.*\d+ total)\r?$",
        r"|\bTests  +(\d.*\(\d+\))\r?$",
        r"|^(?:\S+ test: )?  (\d+ (?:passing|pending|failing))\b",
        r"|^(?:=+ )?((?:\d+ (?:subtests? )?[a-z]+(?:, )?)+) in [\d.]+s\b",
    ))
});
static PAIR: LazyLock<Regex> = LazyLock::new(|| regex(r"(\d+) ([a-z]+)"));
static NODE: LazyLock<Regex> =
    LazyLock::new(|| regex(r"(?m)^(?:\S+ test: )?[#ℹ] ([a-z]+) +(\d+)\r?$"));
static UNITTEST: LazyLock<Regex> =
    LazyLock::new(|| regex(r"(?m)^Ran (\d+) tests? in [\d.]+s\s+(?:OK|FAILED)(?: \((.*)\))?"));

fn outcome(word: &str) -> Option<Outcome> {
    match word {
        "pass" | "passed" | "passing" | "xpassed" => Some(Outcome::Passed),
        "cancelled"
        | "error"
        | "errors"
        | "fail"
        | "failed"
        | "failing"
        | "failures"
        | "unexpected successes" => Some(Outcome::Failed),
        "expected failures" | "ignored" | "pending" | "skipped" | "todo" | "xfailed" => {
            Some(Outcome::Skipped)
        }
        _ => None,
    }
}

/// Reads a text such as "1 failed, 2 passed".
pub(super) fn counts(text: &str) -> Vec<(Outcome, u32)> {
    let pairs = PAIR.captures_iter(text);
    pairs
        .filter_map(|it| outcome(&it[2]).zip(it[1].parse().ok()))
        .collect()
}

pub(super) fn read(reader: &mut Reader, output: &str) {
    let (mut all, mut failed_in_jest) = (Vec::new(), 0);
    for line in LINES.captures_iter(output) {
        let text = line
            .iter()
            .skip(1)
            .flatten()
            .next()
            .map_or("", |it| it.as_str());
        for (outcome, count) in counts(text) {
            match (outcome, line.name("jest")) {
                (Outcome::Failed, Some(_)) => failed_in_jest = count.saturating_add(failed_in_jest),
                _ => all.push((outcome, count)),
            }
        }
    }
    all.extend(
        NODE.captures_iter(output)
            .filter_map(|it| outcome(&it[1]).zip(it[2].parse().ok())),
    );
    for line in UNITTEST.captures_iter(output) {
        let mut passed: u32 = line[1].parse().unwrap_or_default();
        let details = line.get(2).map_or("", |it| it.as_str()).split(", ");
        for (word, count) in details.filter_map(|it| it.split_once('=')) {
            let count = count.parse().unwrap_or_default();
            all.extend(outcome(word).map(|it| (it, count)));
            passed = passed.saturating_sub(count);
        }
        all.push((Outcome::Passed, passed));
    }
    let named = failures_of_jest(output);
    if named.len() == failed_in_jest as usize {
        for ((file, name), message) in named {
            reader.add(
                &[file, &name.replace(" › ", " > ")],
                Outcome::Failed,
                message,
            );
        }
    } else if failed_in_jest > 0 {
        all.push((Outcome::Failed, failed_in_jest));
    }
    reader.has_report = !all.is_empty() || failed_in_jest > 0;
    for (outcome, count) in all {
        reader.results.add_unnamed(outcome, count);
    }
}

/// By file and name. Jest repeats them at the end.
fn failures_of_jest(output: &str) -> BTreeMap<(&str, &str), &str> {
    let (mut failures, mut file) = (BTreeMap::new(), None);
    let mut lines = output
        .lines()
        .map(str::trim)
        .filter(|it| !it.is_empty())
        .peekable();
    while let Some(line) = lines.next() {
        if let Some(rest) = line.strip_prefix("FAIL ") {
            file = rest.trim().split(" (").next();
        } else if let (Some(file), Some(name)) = (file, line.strip_prefix("● "))
            && name != "Console"
        {
            failures.insert((file, name), lines.peek().copied().unwrap_or_default());
        }
    }
    failures
}
