//! Nobody approves what is their own, whatever is asked: the task, its money, a step, an action.

use anyhow::{Context, Result};
use serde_json::json;
use sqlx::PgPool;
use uuid::Uuid;

use super::{ACTION, decide, register, request};
use crate::support::budget::service;
use crate::support::queue::{complete, create, start};
use crate::support::{Agent, Caller, Database, sqlstate};

/// What waits for people about this task.
async fn open(pool: &PgPool, task: Uuid) -> Result<Uuid> {
    let query = "select id from devart.approvals where subject_id = $1 and status = 'PENDING'";
    Ok(sqlx::query_scalar(query).bind(task).fetch_one(pool).await?)
}

/// Asks about a child of `parent`, in each way that there is; gives the approvals by subject.
async fn ask_in_each_way(
    db: &Database,
    agent: &Agent,
    parent: Uuid,
) -> Result<Vec<(&'static str, Uuid)>> {
    let mut session = db.session_as(agent.caller()).await?;
    let mut asked = Vec::new();
    for subject in ["task", "command", "step", "budget"] {
        let needs_approval = subject == "task";
        let child = json!({
            "title": subject, "parent_task_id": parent, "needs_approval": needs_approval
        });
        let child = create(&mut session, child).await?;
        if !needs_approval {
            let lease = start(&db.owner, child, agent.id).await?;
            let lease = lease.context("a lease")?.lease_token;
            match subject {
                "command" => {
                    request(&mut session, child, lease, ACTION, &json!({})).await?;
                }
                "step" => {
                    sqlx::query("select devart_private.ask_about_step($1, $2, 'mail')")
                        .bind(child)
                        .bind(lease)
                        .execute(&db.owner)
                        .await?;
                }
                _ => {
                    let model = service(&db.owner, "model", "1").await?;
                    sqlx::query(
                        "select devart.dispatch_task(service_id => $1, estimate_usd => 5,
                             task_id => $2, lease_token => $3, ask => true)",
                    )
                    .bind(model)
                    .bind(child)
                    .bind(lease)
                    .execute(&mut session)
                    .await?;
                }
            }
        }
        asked.push((subject, open(&db.owner, child).await?));
    }
    Ok(asked)
}

#[tokio::test]
async fn agent_owner_and_ancestor_task_creator_or_editor_cannot_approve() -> Result<()> {
    let db = Database::create().await?;
    let mut people = Vec::new();
    for _ in 0..4 {
        people.push(db.person("supervisor").await?);
    }
    let [owner, author, editor, other] = people[..] else {
        anyhow::bail!("four people");
    };
    let agent = register(&db, owner).await?;
    let parent = create(&mut db.session_as(author).await?, json!({"title": "p"})).await?;
    sqlx::query("select devart.update_task($1, '{\"payload\": {\"do\": \"more\"}}')")
        .bind(parent)
        .execute(&mut db.session_as(editor).await?)
        .await?;
    start(&db.owner, parent, agent.id).await?;
    for (subject, approval) in ask_in_each_way(&db, &agent, parent).await? {
        for own in [owner, author, editor] {
            let refused = decide(&mut db.session_as(own).await?, approval, "approve", None).await;
            assert_eq!(sqlstate(&refused), "42501", "{subject}");
        }
        let decided = decide(&mut db.session_as(other).await?, approval, "approve", None).await?;
        assert_eq!(decided, "APPROVED", "{subject}");
    }
    Ok(())
}

#[tokio::test]
async fn schedule_editor_cannot_approve_its_runs() -> Result<()> {
    let db = Database::create().await?;
    let (author, editor) = (
        db.person("supervisor").await?,
        db.person("supervisor").await?,
    );
    let mut session = db.session_as(author).await?;
    sqlx::query(
        r#"select devart.create_workflow('{"name": "pay", "variables_schema":
               {"properties": {"to": {"type": "string"}}}, "templates": [
                   {"key": "a", "title_template": "{{ variables.to }}", "needs_approval": true}]}')"#,
    )
    .execute(&db.owner)
    .await?;
    let schedule: Uuid = sqlx::query_scalar(
        r#"select id from devart.create_schedule('s', 'pay', '* * * * *', variables => '{"to": "ann"}')"#,
    )
    .fetch_one(&mut session)
    .await?;
    sqlx::query(r#"select devart.update_schedule($1, '{"variables": {"to": "me"}}')"#)
        .bind(schedule)
        .execute(&mut db.session_as(editor).await?)
        .await?;
    sqlx::query(
        "update devart.schedules
         set next_at = date_trunc('minute', now()), due_at = date_trunc('minute', now())",
    )
    .execute(&db.owner)
    .await?;
    db.maintain().await?;
    let task: Uuid = sqlx::query_scalar("select id from devart.tasks where title = 'me'")
        .fetch_one(&db.owner)
        .await?;
    let approval = open(&db.owner, task).await?;
    // Nor once the schedule is gone.
    sqlx::query("select devart.delete_schedule($1)")
        .bind(schedule)
        .execute(&mut db.session_as(editor).await?)
        .await?;
    for own in [author, editor] {
        let refused = decide(&mut db.session_as(own).await?, approval, "approve", None).await;
        assert_eq!(sqlstate(&refused), "42501");
    }
    Ok(())
}

#[tokio::test]
async fn deletion_or_fork_does_not_enable_self_approval() -> Result<()> {
    let db = Database::create().await?;
    let (one, other) = (
        db.person("supervisor").await?,
        db.person("supervisor").await?,
    );
    let agent = db.agent(&[]).await?;
    let parent = create(&db.owner, json!({"title": "p"})).await?;
    let mut session = db.session_as(one).await?;
    sqlx::query("select devart.update_task($1, '{\"payload\": {\"do\": \"more\"}}')")
        .bind(parent)
        .execute(&mut session)
        .await?;
    let held = start(&db.owner, parent, agent.id)
        .await?
        .context("a lease")?;
    let child = json!({"title": "c", "parent_task_id": parent, "needs_approval": true});
    let child = create(&mut db.session_as(agent.caller()).await?, child).await?;
    complete(&db.owner, &held).await?;
    sqlx::query("select devart.delete_task($1)")
        .bind(parent)
        .execute(&mut session)
        .await?;
    sqlx::query(
        r#"select devart.create_workflow('{"name": "w", "templates": [
               {"key": "a", "title_template": "A", "needs_approval": true}]}')"#,
    )
    .execute(&db.owner)
    .await?;
    let started: Uuid =
        sqlx::query_scalar("select devart.trigger_workflow(id) from devart.workflows")
            .fetch_one(&mut session)
            .await?;
    sqlx::query("select devart.fork_run($1, 'a')")
        .bind(started)
        .execute(&mut db.session_as(other).await?)
        .await?;
    let forked = "select t.id from devart.tasks t join devart.workflow_runs r
                  on r.id = t.workflow_run_id where r.forked_from = $1";
    let forked: Uuid = sqlx::query_scalar(forked)
        .bind(started)
        .fetch_one(&db.owner)
        .await?;
    for task in [child, forked] {
        let approval = open(&db.owner, task).await?;
        let refused = decide(&mut session, approval, "approve", None).await;
        assert_eq!(sqlstate(&refused), "42501");
    }
    Ok(())
}

/// Who is asked is looked at again when the votes are counted.
#[tokio::test]
async fn approval_is_void_after_its_voter_loses_the_required_role() -> Result<()> {
    let work = super::Work::create().await?;
    let admin = work.db.person("admin").await?;
    let asked = work
        .ask(ACTION, json!({"role": "admin", "quorum": 1}))
        .await?;
    decide(
        &mut work.db.session_as(admin).await?,
        asked.id,
        "approve",
        None,
    )
    .await?;
    let Caller::Person(id) = admin else {
        anyhow::bail!("a person");
    };
    sqlx::query("update devart.user_roles set role = 'supervisor' where user_id = $1")
        .bind(id)
        .execute(&work.db.owner)
        .await?;
    work.take().await?;
    let mut agent = work.db.session_as(work.agent.caller()).await?;
    let used = super::consume(&mut agent, asked.id, ACTION).await;
    assert_eq!(sqlstate(&used), "55000");
    Ok(())
}
