//! Many at once: just enough votes decide, and one use counts.

use anyhow::{Result, ensure};
use futures::future::join_all;
use serde_json::json;
use uuid::Uuid;

use super::{ACTION, Work, consume, decide};
use crate::support::queue::{create_many, history};
use crate::support::{Database, sqlstate};

#[tokio::test]
async fn concurrent_votes_stop_at_the_quorum() -> Result<()> {
    votes(Database::create().await?).await
}

pub async fn votes(db: Database) -> Result<()> {
    let work = Work::of(db).await?;
    let asked = work.ask(ACTION, json!({"quorum": 3})).await?;
    let mut judges = Vec::new();
    for _ in 0..12 {
        judges.push(work.judge().await?);
    }
    let votes = judges.iter_mut();
    let votes = join_all(votes.map(|judge| decide(judge, asked.id, "approve", None))).await;
    let count = |expected: &str| {
        let is_it = |it: &&sqlx::Result<String>| match it {
            Ok(status) => status == expected,
            refused => sqlstate(refused) == expected,
        };
        votes.iter().filter(is_it).count()
    };
    let counts = (count("PENDING"), count("APPROVED"), count("55000"));
    ensure!(counts == (2, 1, 9), "the votes were answered by {counts:?}");
    let history = history(&work.db.owner, work.task).await?;
    let expected = ["TODO", "IN_PROGRESS", "AWAITING_APPROVAL", "TODO"];
    ensure!(history == expected, "the task went through {history:?}");
    Ok(())
}

#[tokio::test]
async fn only_one_concurrent_use_of_an_approval_succeeds() -> Result<()> {
    uses(Database::create().await?).await
}

pub async fn uses(db: Database) -> Result<()> {
    let work = Work::of(db).await?;
    let asked = work.ask(ACTION, json!({})).await?;
    decide(&mut work.judge().await?, asked.id, "approve", None).await?;
    work.take().await?;
    let mut agents = Vec::new();
    for _ in 0..16 {
        agents.push(work.db.session_as(work.agent.caller()).await?);
    }
    let uses = agents.iter_mut();
    let uses = join_all(uses.map(|agent| consume(agent, asked.id, ACTION))).await;
    let counted = uses.iter().filter(|it| it.is_ok()).count();
    ensure!(counted == 1, "{counted} uses counted");
    Ok(())
}

#[tokio::test]
async fn concurrent_tasks_do_not_exceed_a_grant() -> Result<()> {
    uses_of_a_grant(Database::create().await?).await
}

pub async fn uses_of_a_grant(db: Database) -> Result<()> {
    let work = Work::of(db).await?;
    sqlx::query("select devart.request_grant('command', 'ls', 5, now() + interval '1 day')")
        .execute(&work.db.owner)
        .await?;
    let approval: Uuid = sqlx::query_scalar("select id from devart.approvals")
        .fetch_one(&work.db.owner)
        .await?;
    decide(&mut work.judge().await?, approval, "approve", None).await?;
    create_many(&work.db.owner, 12).await?;
    let asked = join_all((0..12).map(async |_| -> Result<String> {
        let mut agent = work.db.session_as(work.agent.caller()).await?;
        let status = sqlx::query_scalar(
            "select r.status::text from devart.claim_next_task() c,
                 devart.request_approval(c.task_id, c.lease_token, 'ls') r",
        );
        Ok(status.fetch_one(&mut agent).await?)
    }))
    .await;
    let granted = asked.into_iter().collect::<Result<Vec<_>>>()?;
    let granted = granted.iter().filter(|it| *it == "APPROVED").count();
    ensure!(granted == 5, "{granted} uses were granted");
    Ok(())
}
