//! What 0.5.0 added to a database still works: projects, gateway keys, streams and tool calls.

use anyhow::{Context, Result};
use serde_json::json;

use super::{keeps_each_value, status};
use crate::support::Database;
use crate::support::gateway::{Gateway, MockProvider};
use crate::support::queue::{Claim, claim, complete};
use crate::support::statements::sql;

/// The key `helpdesk` of the project `support`. It is valid only in `0.5.0.sql.gz`.
const KEY: &str = "dvk_W16P5EiFxCw7_aqOWUdvUfmYAk4fAbzXNhPshjuE3uKI1";

const WAITING_TASK: &str = "Refund order 42";

#[tokio::test]
async fn keys_streams_and_a_task_that_waits_for_a_tool_survive() -> Result<()> {
    let db = keeps_each_value("0.5.0").await?;
    let streams: Vec<String> = sqlx::query_scalar(
        "select c.route from devart.model_calls c
         join devart_private.model_bodies b on b.call_id = c.id
         where b.stream is not null order by 1",
    )
    .fetch_all(&db.owner)
    .await?;
    assert_eq!(streams, ["chat", "messages", "responses"]);
    the_task_resumes_after_its_approval(&db).await?;
    the_key_is_charged_to_its_project(&db).await
}

async fn the_task_resumes_after_its_approval(db: &Database) -> Result<()> {
    assert_eq!(status(db, WAITING_TASK).await?, "AWAITING_APPROVAL");
    // The request must not expire as the dump grows older.
    let approve = "
        set local devart.project = 'support';
        set local session_replication_role = replica;
        update devart.approvals set expires_at = now() + interval '1 day' where status = 'PENDING';
        set local session_replication_role = origin;
        select devart.decide_approval(approval_id, 'approve') from devart.tool_calls
        where tool = 'refund'";
    sql(db, approve).await?;
    let agent = sqlx::query_scalar("select agent_id from devart.tool_calls where tool = 'refund'");
    let agent = agent.fetch_one(&db.owner).await?;
    let mut session = db.session().await?;
    let enter = sqlx::query("set devart.project = 'support'");
    enter.execute(&mut session).await?;
    let task: Claim = claim(&mut session, agent).await?.context("the task")?;
    for (tool, arguments, needs_approval, expected) in [
        ("send_email", r#"{"to":"ada@example.org"}"#, false, "replay"),
        ("refund", r#"{"order":42}"#, true, "run"),
    ] {
        let verdict: String = sqlx::query_scalar(
            "select verdict from devart.begin_tool_call($1, $2, $3, $4, 1, 'once', $5)",
        )
        .bind(task.task_id)
        .bind(task.lease_token)
        .bind(tool)
        .bind(arguments)
        .bind(needs_approval)
        .fetch_one(&mut session)
        .await?;
        assert_eq!(verdict, expected, "{tool}");
    }
    assert_eq!(complete(&mut session, &task).await?, "DONE");
    Ok(())
}

async fn the_key_is_charged_to_its_project(db: &Database) -> Result<()> {
    let provider = MockProvider::start(0).await?;
    let gateway = Gateway::start(db, &provider.url).await?;
    let request = json!({"model": "mock", "messages": [{"role": "user", "content": "Hello"}]});
    let client = gateway.http.with_token(KEY);
    let response = client.post("/v1/chat/completions", request).await?;
    response.expect(200);
    let charged: (String, bool) = sqlx::query_as(
        "select p.name, c.cost_usd > 0 from devart.model_calls c
         join devart.projects p on p.id = c.project_id order by c.created_at desc limit 1",
    )
    .fetch_one(&db.owner)
    .await?;
    assert_eq!(charged, ("support".to_owned(), true));
    Ok(())
}
