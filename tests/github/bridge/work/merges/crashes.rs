//! Each pull request is merged once, whenever the bridge is killed.

use anyhow::Result;
use devart_mocks::github::Trouble;

use super::{MERGE, Row, Work};
use crate::support::wait::eventually;

impl Work {
    async fn assert_merged_once(&self, rows: &[Row], commits_before: usize) -> Result<()> {
        for row in rows {
            self.until_merged(row).await;
            let blob = |tree: &str| self.git(&["rev-parse", &format!("{tree}:{}", row.path)]);
            assert_eq!(blob("main")?, blob(&row.branch)?);
        }
        self.settle().await;
        assert_eq!(self.commits()?, commits_before + rows.len());
        assert_eq!(self.audited("merge").await?, rows.len());
        let calls = "select count(*) from devart.tool_calls
            where tool = 'merge_change' and outcome = 'succeeded'";
        assert_eq!(self.read(calls).await?, rows.len());
        Ok(())
    }

    fn commits(&self) -> Result<usize> {
        Ok(self.git(&["rev-list", "--count", "main"])?.parse()?)
    }
}

#[tokio::test]
async fn the_bridge_is_killed_before_and_after_github_merges() -> Result<()> {
    let mut work = Work::for_merges("needs_approval => false, ready => true").await?;
    let (mut rows, commits) = (Vec::new(), work.commits()?);
    for request in [MERGE, "/merge-async/"] {
        // Each starts from the merge before it, so that it needs no trial.
        let assign = format!("devart.assign('Greet {}', 'acme/app') -> 'id'", rows.len());
        let id = serde_json::from_value(work.read(&assign).await?)?;
        let row = &*rows.push_mut(work.publish_turn(id, 0).await?);
        work.until_state(row, "ready", "").await;
        let before = work.requests(request);
        work.github.plan(request, [Trouble::Unanswered]);
        work.accept(row.id, "merge").await?;
        eventually(request, async || {
            (work.requests(request) > before).then_some(())
        })
        .await;
        work.restart().await?;
        work.settle().await;
    }
    work.assert_merged_once(&rows, commits).await
}
