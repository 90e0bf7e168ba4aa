//! A task's descendants are cancelled with it, and a retry restores them.

use anyhow::{Context, Result};
use serde_json::{Value, json};
use sqlx::Connection;
use uuid::Uuid;

use crate::support::Database;
use crate::support::queue::{complete, create, start};
use crate::support::statements::sql;

/// The statuses of the parent and its descendants, in the order of their creation.
const OPEN: &str = "TODO DONE TODO SCHEDULED BLOCKED CANCELLED";
const CANCELLED: &str = "CANCELLED DONE CANCELLED CANCELLED CANCELLED CANCELLED";

/// Returns the parent. Its last child was cancelled on its own.
async fn family(db: &Database) -> Result<Uuid> {
    let child = async |of: Uuid, mut task: Value| {
        task["parent_task_id"] = json!(of);
        create(&db.owner, task).await
    };
    let parent = create(&db.owner, json!({"title": "parent"})).await?;
    let done = child(parent, json!({"title": "done"})).await?;
    let deep = child(done, json!({"title": "deep"})).await?;
    let held = start(&db.owner, done, db.agent(&[]).await?.id).await?;
    complete(&db.owner, &held.context("a claim")?).await?;
    child(parent, json!({"title": "later", "run_at": "2999-01-01"})).await?;
    child(parent, json!({"title": "blocked", "depends_on": [deep]})).await?;
    let unwanted = child(parent, json!({"title": "unwanted"})).await?;
    sql(db, &format!("select devart.cancel_task('{unwanted}')")).await?;
    Ok(parent)
}

async fn statuses(db: &Database) -> sqlx::Result<String> {
    let all = "select string_agg(status::text, ' ' order by created_at, id) from devart.tasks";
    sqlx::query_scalar(all).fetch_one(&db.owner).await
}

#[tokio::test]
async fn every_cancellation_reaches_the_descendants_unless_it_keeps_them() -> Result<()> {
    let db = Database::create().await?;
    let parent = family(&db).await?;
    let retry = format!("select devart.retry_task('{parent}')");
    for cancel in [
        format!("select devart.cancel_task('{parent}')"),
        format!("select devart.change_tasks('{{{parent}}}', 'cancel')"),
        format!("update devart.tasks set status = 'CANCELLED' where id = '{parent}'"),
    ] {
        sql(&db, &cancel).await?;
        assert_eq!(statuses(&db).await?, CANCELLED, "{cancel}");
        sql(&db, &retry).await?;
        assert_eq!(statuses(&db).await?, OPEN, "{cancel}");
    }
    let keep = format!("select devart.cancel_task('{parent}', descendants => false)");
    sql(&db, &keep).await?;
    db.maintain().await?;
    assert_eq!(statuses(&db).await?, OPEN.replacen("TODO", "CANCELLED", 1));
    Ok(())
}

#[tokio::test]
async fn a_descendant_that_is_locked_is_cancelled_by_maintenance() -> Result<()> {
    let db = Database::create().await?;
    let parent = family(&db).await?;
    let mut other = db.session().await?;
    let mut lock = other.begin().await?;
    sqlx::query("select from devart.tasks where title = 'later' for update")
        .execute(&mut *lock)
        .await?;
    let cancel = format!("update devart.tasks set status = 'CANCELLED' where id = '{parent}'");
    sql(&db, &cancel).await?;
    assert!(statuses(&db).await?.contains("SCHEDULED"));
    lock.commit().await?;

    db.maintain().await?;
    assert_eq!(statuses(&db).await?, CANCELLED);
    sql(&db, &format!("select devart.retry_task('{parent}')")).await?;
    assert_eq!(statuses(&db).await?, OPEN);
    Ok(())
}

#[tokio::test]
async fn a_child_that_is_being_created_does_not_escape() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let mut session = db.session_as(agent.caller()).await?;
    for child in [
        "select from devart.create_task('child', parent_task_id => $1)",
        "select from devart.create_tasks(jsonb_build_array(
            jsonb_build_object('title', 'child', 'parent_task_id', $1)))",
    ] {
        let parent = create(&db.owner, json!({"title": "parent"})).await?;
        start(&db.owner, parent, agent.id).await?;
        let mut creation = session.begin().await?;
        let query = sqlx::query(child).bind(parent);
        query.execute(&mut *creation).await?;

        let owner = db.owner.clone();
        let cancel = tokio::spawn(async move {
            let query = sqlx::query("select from devart.cancel_task($1)");
            query.bind(parent).execute(&owner).await
        });
        db.commit_beside(creation, cancel).await??;
    }
    assert_eq!(statuses(&db).await?, ["CANCELLED"; 4].join(" "));
    Ok(())
}
