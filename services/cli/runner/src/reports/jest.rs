//! The file that `jest --json` writes.

use anyhow::Result;
use devart_core::coding::test_results::Outcome;
use serde::Deserialize;

use super::Reader;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Report {
    test_results: Vec<File>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct File {
    name: String,
    status: String,
    message: Option<String>,
    assertion_results: Vec<Test>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Test {
    ancestor_titles: Vec<String>,
    title: String,
    status: String,
    failure_messages: Option<Vec<String>>,
}

pub(super) fn read(reader: &mut Reader, text: &str) -> Result<()> {
    for file in serde_json::from_str::<Report>(text)?.test_results {
        let tests = &file.assertion_results;
        if file.status == "failed" && tests.iter().all(|it| it.status != "failed") {
            reader.add(
                &[&file.name],
                Outcome::Failed,
                file.message.as_deref().unwrap_or_default(),
            );
        }
        for test in tests {
            let titles = [&file.name]
                .into_iter()
                .chain(&test.ancestor_titles)
                .chain([&test.title]);
            let outcome = match test.status.as_str() {
                "passed" => Outcome::Passed,
                "failed" => Outcome::Failed,
                _ => Outcome::Skipped,
            };
            let message = test.failure_messages.iter().flatten().next();
            let parts = Vec::from_iter(titles.map(String::as_str));
            reader.add(&parts, outcome, message.map_or("", String::as_str));
        }
    }
    Ok(())
}
