//! Reads the result of each test from the reports that a command has written, and from its output.

mod files;
mod jest;
mod junit;
mod printed;
mod tap;
#[cfg(test)]
mod tests;
mod totals;

use std::io::Read;
use std::path::Path;

use anyhow::Result;
use devart_common::colors::without_colors;
use devart_core::coding::test_results::{Outcome, Results};
use devart_snapshot::Folder;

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
    node: Option<NodeFailures>,
}

/// The JUnit XML of Node.js omits the failure of a test that has children, and that of its hooks.
#[derive(Default)]
struct NodeFailures {
    /// By the comments at its end.
    counted: u32,
    named: u32,
}

impl Reader {
    fn new(work: &Path) -> Self {
        Self {
            results: Results::default(),
            has_report: false,
            root: format!("{}/", work.display()),
            node: None,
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

/// The variables that make pytest write a report, and `go test` name each test.
pub fn requests(
    variables: &Variables,
    home: &Path,
    temporary: &Path,
) -> [(&'static str, String); 2] {
    let own = |name: &str| variables.get(name).cloned();
    // pytest expands the number of the shell's command, so that several runs keep theirs. With
    // xunit2, it would warn about some fixtures.
    let path = temporary.join(format!("{PREFIX}-pytest-$DEVART_COMMAND.xml"));
    let (path, pytest) = (path.display(), own("PYTEST_ADDOPTS").unwrap_or_default());
    let go = own("GOFLAGS").or_else(|| stored_go_flags(home));
    [
        (
            "PYTEST_ADDOPTS",
            format!("'--junitxml={path}' -o junit_family=xunit1 {pytest}"),
        ),
        (
            "GOFLAGS",
            format!("-test.v=true {}", go.unwrap_or_default()),
        ),
    ]
}

/// Those of `go env -w`, which the variable would override.
fn stored_go_flags(home: &Path) -> Option<String> {
    let file = Folder::open(home).ok()?.read(".config/go/env").ok()?;
    let text = std::io::read_to_string(file.take(1 << 20)).ok()?;
    let flags = text.lines().find_map(|it| it.strip_prefix("GOFLAGS="));
    flags.map(str::to_owned)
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
    let output = without_colors(output);
    if let Some(NodeFailures { counted, named }) = reader.node {
        // Only the printed list has the hook of a suite, and omits a parent whose child has failed.
        let failed = printed::failures_of_node(&output).unwrap_or(counted);
        let unnamed = failed.saturating_sub(named);
        reader.results.add_unnamed(Outcome::Failed, unnamed);
    }
    if !has_own && !output.starts_with(CUT_MARK) {
        let has_file = reader.has_report;
        if !has_file {
            tap::read(&mut reader, &output);
        }
        let named = reader.results.compare(None, 0);
        // The totals of tape count a skipped test as passed.
        let filed = named.passed + if has_file { 0 } else { named.skipped };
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
