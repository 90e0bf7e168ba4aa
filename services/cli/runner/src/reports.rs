//! Reads the result of each test from the reports that a command has written, and from its output.

mod files;
mod jest;
mod junit;
mod printed;
#[cfg(test)]
mod tests;
mod totals;

use std::path::Path;

use anyhow::Result;
use devart_common::colors::without_colors;
use devart_core::coding::test_results::{Outcome, Results};

use crate::environment::Variables;
use crate::output::CUT_MARK;
pub use files::Moment;

/// Begins the name of each report in `TMPDIR`.
const PREFIX: &str = "devart-report";
const NAME_CHARACTERS: usize = 300;
const MESSAGE_CHARACTERS: usize = 600;

/// The results of one command.
struct Reader {
    results: Results,
    /// Whether there is any report, even one of no tests.
    has_report: bool,
    /// The checkout's path with a slash, which differs between two runs.
    root: String,
}

impl Reader {
    fn new(work: &Path) -> Self {
        Self {
            results: Results::default(),
            has_report: false,
            root: format!("{}/", work.display()),
        }
    }

    /// `parts` lead from the file or the package to the test.
    fn add(&mut self, parts: &[&str], outcome: Outcome, message: &str) {
        let mut parts =
            Vec::from_iter(parts.iter().map(|it| it.trim()).filter(|it| !it.is_empty()));
        parts.dedup();
        let name = parts.join(" > ").replace(&self.root, "");
        let message = without_colors(message.trim()).replace(&self.root, "");
        self.results.add(name, outcome, &message);
    }
}

/// The variable that makes pytest write a report. pytest expands the number of the shell's command,
/// so that several runs keep theirs. With xunit2, it would warn about some fixtures.
pub fn pytest_options(variables: &Variables, temporary: &Path) -> (&'static str, String) {
    let name = "PYTEST_ADDOPTS";
    let own = variables.get(name).map_or("", String::as_str);
    let path = temporary.join(format!("{PREFIX}-pytest-$DEVART_COMMAND.xml"));
    let path = path.display();
    (
        name,
        format!("'--junitxml={path}' -o junit_family=xunit1 {own}"),
    )
}

/// `None` if the command has no report. The error says why its reports cannot be read.
pub fn read(
    directory: &Path,
    patterns: &[String],
    since: Moment,
    output: &str,
) -> Result<Option<Results>> {
    let mut reader = Reader::new(&directory.join("work"));
    let has_own = files::read(&mut reader, directory, patterns, since)?;
    if !has_own && !output.starts_with(CUT_MARK) {
        let output = without_colors(output);
        let filed = reader.results.compare(None, 0).passed;
        printed::read(&mut reader, &output);
        if reader.has_report {
            // Another suite of the same command may have left only its totals.
            let mut all = Reader::new(directory);
            totals::read(&mut all, &output);
            let others = all.results.compare(None, 0).passed.saturating_sub(filed);
            reader.results.add_unnamed(Outcome::Passed, others);
        } else {
            totals::read(&mut reader, &output);
        }
    }
    Ok(reader.has_report.then_some(reader.results))
}

pub fn short_name(name: &str) -> String {
    format!("{name:.NAME_CHARACTERS$}")
}

pub fn short_message(message: &str) -> String {
    format!("{message:.MESSAGE_CHARACTERS$}")
}
