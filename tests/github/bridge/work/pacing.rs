//! Pull requests that wait for the bridge's pacing or for GitHub's limits.

use anyhow::Result;
use devart_mocks::github::Trouble;
use serde_json::json;

use super::{Work, assert_has};

/// Any failure that counted as an attempt would be the last one.
const ONE_ATTEMPT: (&str, &str) = ("OUTBOX_MAX_ATTEMPTS", "1");

#[tokio::test]
async fn the_pull_request_after_a_burst_waits_and_holds_up_nothing() -> Result<()> {
    let hourly = ("GITHUB_NEW_PULL_INTERVAL_MS", "3600000");
    let mut work = Work::create_with(&[ONE_ATTEMPT, hourly]).await?;
    let mut turns = Vec::new();
    for _ in 0..10 {
        turns.push(work.new_issue().await?);
    }
    // This opens the first pull request, and prepares another commit for it.
    let update = work.second_turn().await?;
    for turn in &turns {
        work.propose(turn, &work.greeting(turn)?).await?;
    }
    work.until("select count(*) = 1 and every(last_error is not null) from devart_private.outbox")
        .await;
    assert_eq!(work.requests("POST /repos/acme/app/pulls?"), 10);
    let waiting = work.read("select o from devart_private.outbox o").await?;
    assert_eq!(waiting["attempt"], 0);
    assert_has(&waiting["last_error"], "paced");
    let is_late = "select next_attempt_at > now() + '30 min' from devart_private.outbox";
    assert_eq!(work.read(is_late).await?, true);

    let id = work.propose(&update, &work.greeting(&update)?).await?;
    work.until(&format!(
        "devart.proposal('{id}') ->> 'state' = 'published'"
    ))
    .await;

    let due = "update devart_private.outbox set next_attempt_at = now()";
    work.bridge = None;
    sqlx::query(due).execute(&work.pool).await?;
    work.restart().await?;
    work.settle().await;
    assert!(turns.iter().all(|it| work.pulls(it).len() == 1));
    Ok(())
}

#[tokio::test]
async fn a_throttled_pull_request_arrives_later_even_in_a_renamed_repository() -> Result<()> {
    let work = Work::create_with(&[ONE_ATTEMPT]).await?;
    let turn = work.new_issue().await?;
    let change = work.greeting(&turn)?;
    work.act("rename", json!({"name": "acme/renamed"}))?;
    let limited = Trouble::Limited {
        status: 403,
        retry_after: 1,
    };
    work.github.plan("POST /repos/acme/app/pulls", [limited]);
    let proposal = work.outcome(&work.propose(&turn, &change).await?).await?;
    assert_eq!(proposal["state"], "published", "{}", proposal["error"]);
    assert_eq!(work.requests("POST /repos/acme/app/pulls?"), 2);
    let pull = &work.github.seen()["acme/renamed#2"]["issue"];
    assert_eq!(pull["branch"], turn.branch);
    assert_eq!(work.pulls(&turn).len(), 1);
    Ok(())
}
