//! A batch of claims or completions has the effects of its tasks one by one
//! (pg_devart/src/tasks/batch.rs).

use anyhow::{Context, Result};
use serde_json::json;

use crate::support::queue::{
    claim, claim_batch, complete, complete_batch, create, create_many, history, status,
};
use crate::support::{Database, sqlstate};

const LIFE: [&str; 3] = ["TODO", "IN_PROGRESS", "DONE"];

#[tokio::test]
async fn batch_writes_the_same_history_as_single_calls() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let mut session = db.session_as(agent.caller()).await?;
    let single = create(&db.owner, json!({"title": "single"})).await?;
    create_many(&db.owner, 2).await?;
    create(&db.owner, json!({"title": "t", "parent_task_id": single})).await?;
    let held = claim(&mut session, agent.id).await?.context("a task")?;
    complete(&mut session, &held).await?;
    let batch = claim_batch(&mut session, agent.id, 10).await?;
    // The second time is a repetition, which changes nothing.
    for _ in 0..2 {
        assert_eq!(complete_batch(&mut session, &batch).await?, ["DONE"; 3]);
    }
    let histories: Vec<String> = sqlx::query_scalar(
        "select string_agg(
             (from_status, to_status, actor, agent_id, attempt, detail)::text, ' ' order by id)
         from devart.task_events group by task_id",
    )
    .fetch_all(&db.owner)
    .await?;
    assert_eq!(histories, vec![histories[0].clone(); 4]);
    assert_eq!(history(&db.owner, single).await?, LIFE);
    Ok(())
}

#[tokio::test]
async fn batch_unblocks_only_its_dependents() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    create_many(&db.owner, 8).await?;
    let mut batch = claim_batch(&db.owner, agent.id, 8).await?;
    let mut dependents = Vec::new();
    for places in [&[0][..], &[2], &[3, 5], &[2, 6], &[7]] {
        let tasks: Vec<_> = places.iter().map(|&place| batch[place].task_id).collect();
        dependents.push(create(&db.owner, json!({"title": "t", "depends_on": tasks})).await?);
    }
    batch.remove(2);
    batch.reverse();
    complete_batch(&db.owner, &batch).await?;
    let mut statuses = Vec::new();
    for dependent in dependents {
        statuses.push(status(&db.owner, dependent).await?);
    }
    assert_eq!(statuses, ["TODO", "BLOCKED", "TODO", "BLOCKED", "TODO"]);
    Ok(())
}

#[tokio::test]
async fn failed_batch_leaves_no_state_in_its_session() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    create_many(&db.owner, 3).await?;
    let mut session = db.session().await?;
    let batch = claim_batch(&mut session, agent.id, 3).await?;
    sqlx::raw_sql("alter table devart.tasks add check (status <> 'DONE' or title <> 'task 3')")
        .execute(&db.owner)
        .await?;
    let refused = complete_batch(&mut session, &batch).await;
    assert_eq!(sqlstate(&refused), "23514");
    complete(&mut session, &batch[0]).await?;
    assert_eq!(history(&db.owner, batch[0].task_id).await?, LIFE);
    assert_eq!(history(&db.owner, batch[1].task_id).await?, LIFE[..2]);
    Ok(())
}

#[tokio::test]
async fn user_trigger_sees_the_event_of_its_change() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    create_many(&db.owner, 3).await?;
    let mut session = db.session().await?;
    let batch = claim_batch(&mut session, agent.id, 3).await?;
    sqlx::raw_sql(
        "create function public.look() returns trigger language plpgsql as $$
         begin
             assert exists (
                 select from devart.task_events where task_id = new.id and to_status = new.status);
             return null;
         end
         $$;
         create trigger zz_look after update on devart.tasks
             for each row execute function public.look();",
    )
    .execute(&db.owner)
    .await?;
    assert_eq!(complete_batch(&mut session, &batch).await?, ["DONE"; 3]);
    Ok(())
}
