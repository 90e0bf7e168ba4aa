//! The output of `go test -v`, `go test -json` and `cargo test`, which names each test.

use std::collections::HashMap;

use devart_core::coding::test_results::Outcome;
use serde::Deserialize;

use super::{MESSAGE_CHARACTERS, Reader};

/// The tests of one package or program, whose last line has yet to come.
#[derive(Default)]
struct Pending<'a> {
    tests: Vec<(&'a str, Outcome)>,
    messages: HashMap<&'a str, String>,
    /// The test to which the next lines of output belong.
    current: Option<&'a str>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct GoEvent {
    package: String,
    output: String,
}

impl<'a> Pending<'a> {
    fn note(&mut self, line: &str) {
        if let Some(name) = self.current {
            let message = self.messages.entry(name).or_default();
            if message.len() < MESSAGE_CHARACTERS {
                message.extend([line.trim(), "\n"]);
            }
        }
    }

    /// A program that has passed may have printed the failures of tests that it runs itself.
    fn end(&mut self, reader: &mut Reader, place: &str, has_passed: bool) {
        let Self {
            tests, messages, ..
        } = std::mem::take(self);
        for (name, outcome) in tests {
            if !has_passed || outcome != Outcome::Failed {
                let message = messages.get(name).map_or("", String::as_str);
                reader.add(&[place, name], outcome, message);
                reader.has_report = true;
            }
        }
    }
}

pub(super) fn read(reader: &mut Reader, output: &str) {
    let mut packages = HashMap::<String, String>::new();
    for line in output.lines().filter(|it| it.starts_with("{\"Time\"")) {
        if let Ok(GoEvent { package, output }) = serde_json::from_str(line) {
            packages.entry(package).or_default().push_str(&output);
        }
    }
    packages.values().for_each(|it| read_go(reader, it));
    read_go(reader, output);
    read_cargo(reader, output);
}

/// The length of the list with which `node --test` ends, if it has printed one.
pub(super) fn failures_of_node(output: &str) -> Option<u32> {
    let list = output.split_once("✖ failing tests:")?.1;
    let pairs = list.lines().zip(list.lines().skip(1));
    // A test that is marked as "todo" has a comment.
    let is_failure = |(place, name): &(&str, &str)| {
        place.starts_with("test at ") && name.starts_with('✖') && !name.contains("ms) # ")
    };
    pairs.filter(is_failure).count().try_into().ok()
}

fn read_go(reader: &mut Reader, output: &str) {
    // Without -v, it names only failures.
    if !output.contains("=== RUN ") {
        return;
    }
    let mut pending = Pending::default();
    for line in output.lines() {
        let mut words = line.split_whitespace();
        match [words.next(), words.next(), words.next()] {
            [Some("==="), Some("RUN" | "CONT" | "NAME"), name] => pending.current = name,
            [
                Some("---"),
                Some(word @ ("PASS:" | "FAIL:" | "SKIP:")),
                Some(name),
            ] => {
                let outcome = match word {
                    "PASS:" => Outcome::Passed,
                    "FAIL:" => Outcome::Failed,
                    _ => Outcome::Skipped,
                };
                pending.tests.push((name, outcome));
                pending.current = Some(name);
            }
            [Some(word @ ("ok" | "FAIL")), Some(package), _]
                if line.starts_with("ok  \t") || line.starts_with("FAIL\t") =>
            {
                let has_failed_test = pending.tests.iter().any(|it| it.1 == Outcome::Failed);
                pending.end(reader, package, word == "ok");
                if word == "FAIL" && !has_failed_test {
                    reader.add(&[package], Outcome::Failed, line);
                }
            }
            [Some("PASS" | "FAIL"), None, _] | [Some("==="), ..] => pending.current = None,
            _ => pending.note(line),
        }
    }
}

fn read_cargo(reader: &mut Reader, output: &str) {
    let (mut pending, mut place) = (Pending::default(), String::new());
    for line in output.lines() {
        let trimmed = line.trim_start();
        if let Some((source, program)) = trimmed
            .strip_prefix("Running ")
            .and_then(|it| it.split_once(" ("))
        {
            // The program's name ends with a hash of its settings.
            let name = program
                .rsplit('/')
                .next()
                .and_then(|it| it.rsplit_once('-'));
            let source = source.trim_start_matches("unittests ");
            place = format!("{} {source}", name.map_or("", |it| it.0));
        } else if trimmed.starts_with("Doc-tests ") {
            trimmed.clone_into(&mut place);
        } else if let Some(totals) = line.strip_prefix("test result: ") {
            // With --quiet or --nocapture, some tests have no line of their own.
            for (outcome, count) in super::totals::counts(totals) {
                let named = pending.tests.iter().filter(|it| it.1 == outcome).count();
                let unnamed = count.saturating_sub(named.try_into().unwrap_or(u32::MAX));
                reader.results.add_unnamed(outcome, unnamed);
            }
            pending.end(reader, &place, totals.starts_with("ok"));
            reader.results.has_tests_in_sources = true;
            reader.has_report = true;
        } else if let Some((name, result)) = line
            .strip_prefix("test ")
            .and_then(|it| it.rsplit_once(" ... "))
        {
            let name = name.trim_end_matches(" - should panic");
            let (word, reason) = result.split_once(", ").unwrap_or((result, ""));
            pending.tests.extend(match word {
                "ok" => Some((name, Outcome::Passed)),
                "FAILED" => Some((name, Outcome::Failed)),
                "ignored" => Some((name, Outcome::Skipped)),
                _ => None,
            });
            pending
                .messages
                .extend((!reason.is_empty()).then(|| (name, reason.to_owned())));
        } else if line.starts_with("---- ") || line == "failures:" {
            pending.current = line
                .strip_prefix("---- ")
                .and_then(|it| it.strip_suffix(" stdout ----"));
        } else {
            pending.note(line);
        }
    }
}
