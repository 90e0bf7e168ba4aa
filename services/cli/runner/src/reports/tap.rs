//! The Test Anything Protocol, as tape, node-tap, Bats and Node.js print it.

use std::sync::LazyLock;

use devart_core::coding::test_results::Outcome;
use regex::Regex;

use super::Reader;

/// The groups are `not`, the description, and the directive.
static POINT: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"^(not )?ok \d+(?: -)?(.*?)(?: # *((?i:skip|todo)\b.*|time=.*))?$")
        .expect("a valid pattern")
});
static PLAN: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(?m)^1\.\.\d+\r?$").expect("a valid pattern"));

/// A stream without a plan has ended early, and is no report.
pub(super) fn read(reader: &mut Reader, output: &str) {
    if !PLAN.is_match(output) {
        return;
    }
    // tape names a test in a comment before its assertions. The others nest their subtests.
    let (mut comment, mut subtests) = ("", Vec::<(usize, &str)>::new());
    let is_tapes = output.contains("TAP version") && !output.contains("# Subtest: ");
    let mut is_in_yaml = false;
    for line in output.lines() {
        let text = line.trim();
        let depth = line.len() - line.trim_start().len();
        if is_in_yaml || text == "---" && depth > 0 {
            is_in_yaml = text != "...";
        } else if let Some(name) = text.strip_prefix("# Subtest: ") {
            subtests.retain(|it| it.0 < depth);
            subtests.push((depth, name));
        } else if let Some(name) = text.strip_prefix("# ") {
            comment = name;
        } else if let Some(point) = POINT.captures(text) {
            let directive = point.get(3).map_or("", |it| it.as_str());
            let outcome = match point.get(1) {
                _ if !directive.is_empty() && !directive.starts_with("time=") => Outcome::Skipped,
                Some(_) => Outcome::Failed,
                None => Outcome::Passed,
            };
            subtests.retain(|it| it.0 < depth);
            let mut parts = Vec::from_iter(subtests.iter().map(|it| it.1));
            parts.extend(is_tapes.then_some(comment));
            parts.push(&point[2]);
            reader.add(&parts, outcome, directive);
            reader.has_report = true;
        }
    }
}
