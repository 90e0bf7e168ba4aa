//! Documents do what they say: their files are written, and their commands run in their order.

use anyhow::{Context, Result};

use crate::support::guides::{blocks, follow};

const DOCUMENT: &str = include_str!("../../docs/guides/workflows.md");

#[tokio::test]
async fn guide_leads_to_a_finished_run() -> Result<()> {
    let told = follow(DOCUMENT).await?;
    // As the document shows it, but for the times.
    let statuses = |text: &str| -> Vec<String> {
        let lines = text
            .lines()
            .filter(|line| line.contains(" s") || line.contains("SKIPPED"));
        lines
            .map(|line| {
                line.split_whitespace()
                    .take(2)
                    .collect::<Vec<_>>()
                    .join(" ")
            })
            .collect()
    };
    let shown = blocks(DOCUMENT)
        .into_iter()
        .find(|(language, _)| *language == "text");
    let shown = statuses(shown.context("the tree")?.1);
    let printed = statuses(&told);
    assert!(
        printed.windows(shown.len()).any(|part| part == shown),
        "{told}"
    );
    Ok(())
}
