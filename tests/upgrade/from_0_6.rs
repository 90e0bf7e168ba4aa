//! What 0.6.0 added to a database still works: conversations, files, streams, customers' budgets,
//! forks and committed calls.

use anyhow::{Context, Result};
use serde_json::json;
use uuid::Uuid;

use super::{keeps_each_value, status, value};
use crate::support::Database;
use crate::support::api::Api;
use crate::support::gateway::{Gateway, MockProvider};
use crate::support::queue::{claim, complete};
use crate::support::statements::sql;

const WAITING_TASK: &str = "Refund order 43";

#[tokio::test]
async fn a_conversation_a_fork_and_a_committed_call_survive() -> Result<()> {
    let db = keeps_each_value("0.6.0").await?;
    let provider = MockProvider::start(0).await?;
    let gateway = Gateway::start(&db, &provider.url).await?;
    let settings = [("API_MAINTAIN_INTERVAL_MS", "0")];
    let api = Api::start_with(&db.authenticator_url(), &settings).await?;
    let agent = value(&db, "select id from devart.agents where name = 'shop'").await?;
    let agent: Uuid = serde_json::from_value(agent)?;

    the_waiting_task_resumes(&db, &gateway, agent).await?;
    assert_eq!(provider.served().calls, 0);
    the_conversation_goes_on(&db, &api, agent).await?;
    let related = "select devart_private.related_tasks(id) = array[replay_of] from devart.tasks
        where title = 'Write to Bob' and replay_of is not null";
    assert_eq!(value(&db, related).await?, true);
    Ok(())
}

/// After one answer, a new system prompt gets the committed response, and neither effect asks.
async fn the_waiting_task_resumes(db: &Database, gateway: &Gateway, agent: Uuid) -> Result<()> {
    assert_eq!(status(db, WAITING_TASK).await?, "AWAITING_APPROVAL");
    // The request must not expire as the dump grows older.
    let approve = "
        set local session_replication_role = replica;
        update devart.approvals set expires_at = now() + interval '1 day' where status = 'PENDING';
        set local session_replication_role = origin;
        select devart.decide_approval(approval_id, 'approve') from devart.tool_calls
        where tool = 'refund'";
    sql(db, approve).await?;
    let prompt = format!("select description from devart.tasks where title = '{WAITING_TASK}'");
    let request = json!({
        "model": "mock",
        "tools": [{"type": "function", "function": {"name": "send_email"}}],
        "messages": [
            {"role": "system", "content": "You are a friendly support agent."},
            {"role": "user", "content": value(db, &prompt).await?},
        ],
    });
    let attempt = async || {
        let task = claim(&db.owner, agent).await?.context("the task")?;
        let token = format!(
            "devart.gateway_token('{}', '{}')",
            task.task_id, task.lease_token
        );
        let token = value(db, &token).await?;
        let client = gateway.http.with_token(token.as_str().context("a token")?);
        anyhow::Ok((
            task,
            client.post("/v1/chat/completions", request.clone()).await?,
        ))
    };
    assert_eq!(
        attempt().await?.1.header("x-devart-error"),
        "attempt_differs"
    );
    let answer = "select devart.decide_approval(id, 'same_work_everywhere')
        from devart.approvals where status = 'PENDING' and detail ? 'changed'";
    sql(db, answer).await?;
    let (task, response) = attempt().await?;
    let (id, lease) = (task.task_id, task.lease_token);
    assert_eq!(response.header("x-devart-replayed"), "true");
    for (call, expected) in [
        (
            r#"'send_email', '{"to":"ada@example.org"}', 1, 'once'"#,
            "replay",
        ),
        (r#"'refund', '{"order":43}', 1, 'once', true"#, "run"),
    ] {
        let begin =
            format!("select verdict from devart.begin_tool_call('{id}', '{lease}', {call})");
        assert_eq!(value(db, &begin).await?, expected, "{call}");
    }
    assert_eq!(complete(&db.owner, &task).await?, "DONE");
    Ok(())
}

async fn the_conversation_goes_on(db: &Database, api: &Api, agent: Uuid) -> Result<()> {
    let create = "select devart.create_task(
        'Chat 3', customer => 'ada', conversation => 'ada-1', required_capabilities => '{shop}')";
    sql(db, create).await?;
    let task = claim(&db.owner, agent).await?.context("the turn")?;
    let history = format!(
        "select jsonb_agg(h) from devart.conversation_history('{}', '{}') h",
        task.task_id, task.lease_token
    );
    let history = value(db, &history).await?;
    assert_eq!(history[0]["result"], "It arrives on Friday.");
    complete(&db.owner, &task).await?;

    let user = api.client(db.person("supervisor").await?);
    let first = &history[1];
    let path = format!("/api/tasks/{}", first["id"].as_str().context("an id")?);
    let files = first["files"].as_array().context("files")?;
    let input = files.iter().find(|it| it["name"] == "order.txt");
    let input = input.and_then(|it| it["id"].as_str()).context("the file")?;
    let content = user.get(&format!("{path}/files/{input}")).await?;
    assert_eq!(content.text, "\norder 42");
    let stream = user.get(&format!("{path}/stream")).await?;
    let chunk = "event: chunk\ndata: \"Your \"";
    assert!(stream.text.contains(chunk), "{}", stream.text);
    let budget = "select budget_usd = 5 from devart.budgets where customer = 'ada'";
    assert_eq!(value(db, budget).await?, true);
    Ok(())
}
