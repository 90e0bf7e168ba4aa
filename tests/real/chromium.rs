//! Headless Chromium in the runner's sandbox.

use anyhow::Result;
use serde_json::json;

use crate::runner::World;
use crate::support::queue;
use crate::support::wait::eventually;

/// Chromium's own sandbox needs user namespaces. Playwright turns it off too.
const SCRIPT: &str = r#"set -e
echo '<body><script>document.body.append("sum-", 40 + 2)</script>' >page.html
chromium-headless-shell --no-sandbox --disable-background-networking --screenshot=page.png \
    --dump-dom "file://$PWD/page.html"
test -s page.png"#;

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn chromium_renders_a_page_in_the_sandbox() -> Result<()> {
    let world = World::start().await?;
    let _runner = world.run(&["--sandbox"], SCRIPT)?;
    let id = world
        .create(json!({"title": "Render", "max_retries": 0}))
        .await?;
    let task = eventually("the task has ended", async || {
        let task = queue::task(&world.db.owner, id).await.ok()?;
        task.finished_at.is_some().then_some(task)
    })
    .await;
    assert!(
        json!(task.result).to_string().contains("sum-42"),
        "{task:?}"
    );
    Ok(())
}
