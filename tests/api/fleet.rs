//! Heartbeats and waiting claims of many agents, which share statements.

use anyhow::{Context, Result};
use futures::future::try_join_all;
use reqwest::Method;
use serde_json::{Value, json};

use crate::support::api::Api;
use crate::support::http::{Answer, Http, send};
use crate::support::queue::{claim, create, create_many};
use crate::support::wait::eventually;
use crate::support::{Agent, Database};

const HEARTBEAT: &str = "/api/agents/heartbeat";
const REVOKE: &str =
    "update devart_private.agent_api_keys set revoked_at = now() where agent_id = $1";

async fn poll(http: Http, key: &'static str, seconds: u32) -> Result<Answer> {
    let request = http
        .request(Method::POST, "/api/tasks/claim")
        .header("idempotency-key", key);
    send(request.json(&json!({"wait_seconds": seconds}))).await
}

async fn until_waiting(api: &Api, claims: f64) {
    eventually("the claims wait", async || {
        (api.metric("devart_waiting_claims").await.ok()? == claims).then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_locked_task_a_bad_detail_and_a_revoked_key_fail_alone_in_a_batch() -> Result<()> {
    let db = Database::create().await?;
    let agents = try_join_all((0..5).map(|_| db.agent(&[]))).await?;
    create_many(&db.owner, 6).await?;
    for n in [0, 1, 2, 3, 4, 4] {
        claim(&db.owner, agents[n].id).await?.context("a task")?;
    }
    let api = Api::start(&db).await?;
    for agent in &agents {
        api.agent(agent)
            .put(HEARTBEAT, json!({}))
            .await?
            .expect(200);
    }
    sqlx::query(REVOKE)
        .bind(agents[3].id)
        .execute(&db.owner)
        .await?;
    let mut lock = db.owner.begin().await?;
    sqlx::query("select from devart.tasks where agent_id = $1 for update")
        .bind(agents[1].id)
        .execute(&mut *lock)
        .await?;

    let claims = |it: &Agent| json!({"sub": it.id, "key_id": it.key_id}).to_string();
    let batch =
        "select answer -> 'leases_extended' from devart_private.agent_heartbeats_as($1, $2, $3)";
    let extended: Vec<Option<Value>> = sqlx::query_scalar(batch)
        .bind(agents.iter().map(|it| it.id).collect::<Vec<_>>())
        .bind(agents.iter().map(claims).collect::<Vec<_>>())
        .bind(["{}", "{}", "[]", "{}", "{}"])
        .fetch_all(&sqlx::PgPool::connect(&db.authenticator_url()).await?)
        .await?;
    assert_eq!(json!(extended), json!([1, null, null, null, 2]));

    let beat = |n: usize, detail: Value| {
        let http = api.agent(&agents[n]);
        tokio::spawn(async move { http.put(HEARTBEAT, json!({"detail": detail})).await })
    };
    let [locked, revoked, good] = [1, 3, 4].map(|n| beat(n, json!({})));
    beat(2, json!([])).await??.problem(422);
    revoked.await??.problem(401);
    assert_eq!(good.await??.expect(200)["leases_extended"], 2);
    lock.rollback().await?;
    assert_eq!(locked.await??.expect(200)["leases_extended"], 1);
    Ok(())
}

#[tokio::test]
async fn a_repeated_heartbeat_does_what_agent_heartbeat_does() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.generalist(&["a"]).await?;
    create_many(&db.owner, 1).await?;
    let task = claim(&db.owner, agent.id).await?.context("a task")?;
    sqlx::query("select devart.pause('agent', $1)")
        .bind(agent.id)
        .execute(&db.owner)
        .await?;
    let detail = json!({"pid": 1, "lease_tokens": [task.lease_token]});
    let beat = async |sql: &'static str, detail: &Value| -> sqlx::Result<Option<Value>> {
        sqlx::query_scalar(sql)
            .bind(agent.id)
            .bind(detail)
            .fetch_one(&db.owner)
            .await
    };
    let times = async || -> sqlx::Result<(String, String)> {
        let sql =
            "select a.last_heartbeat_at::text, (t.lease_expires_at - a.last_heartbeat_at)::text
                   from devart.agents a, devart.tasks t";
        sqlx::query_as(sql).fetch_one(&db.owner).await
    };
    let repeat = "select (devart_private.repeat_heartbeats(array[$1], array[$2]))[1]";
    let first = beat("select devart.agent_heartbeat($1, $2)", &detail).await?;
    let before = times().await?;
    for other in [
        json!({"pid": 2, "lease_tokens": [task.lease_token]}),
        json!({"pid": 1, "lease_tokens": [agent.id]}),
        json!({"pid": 1, "lease_tokens": []}),
        json!({"pid": 1, "lease_tokens": 1}),
        json!(1),
    ] {
        assert_eq!(beat(repeat, &other).await?, None, "{other}");
    }
    for sql in [
        "select from devart.tasks for update",
        "select from devart.agents for update",
    ] {
        let mut lock = db.owner.begin().await?;
        sqlx::query(sql).execute(&mut *lock).await?;
        assert_eq!(beat(repeat, &detail).await?, None, "{sql}");
        lock.rollback().await?;
    }
    assert_eq!(times().await?, before);
    assert_eq!(beat(repeat, &detail).await?, first);
    let after = times().await?;
    assert!(after.0 != before.0 && after.1 == before.1, "{after:?}");

    let api = Api::start(&db).await?;
    let (http, body) = (api.agent(&agent), json!({"detail": detail}));
    http.put(HEARTBEAT, body.clone()).await?.expect(200);
    sqlx::query(REVOKE)
        .bind(agent.id)
        .execute(&db.owner)
        .await?;
    http.put(HEARTBEAT, body).await?.problem(401);
    Ok(())
}

#[tokio::test]
async fn an_idle_agents_next_poll_is_still_served_replayed_or_refused() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agents = try_join_all((0..4).map(|_| db.agent(&[]))).await?;
    let ask = |n: usize, key: &'static str, seconds: u32| poll(api.agent(&agents[n]), key, seconds);
    for answer in try_join_all((0..4).map(|n| ask(n, "empty", 1))).await? {
        answer.expect(204);
    }
    create_many(&db.owner, 2).await?;
    sqlx::query(REVOKE)
        .bind(agents[0].id)
        .execute(&db.owner)
        .await?;
    ask(0, "revoked", 30).await?.problem(401);
    ask(1, "served", 30).await?.expect(200);
    let lost = ask(2, "repeated", 0).await?.expect(200);
    assert_eq!(ask(2, "repeated", 30).await?.expect(200), lost);
    sqlx::query("select from devart.set_agent_activation($1, false)")
        .bind(agents[3].id)
        .execute(&db.owner)
        .await?;
    ask(3, "deactivated", 30).await?.problem(403);
    Ok(())
}

#[tokio::test]
async fn a_task_that_becomes_free_without_a_wake_up_reaches_a_waiting_claim() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let task = json!({"title": "t", "required_capabilities": ["a"]});
    let locked = create(&db.owner, task.clone()).await?;
    let mut lock = db.owner.begin().await?;
    sqlx::query("select from devart.tasks for update")
        .execute(&mut *lock)
        .await?;
    let other = tokio::spawn(poll(api.agent(&db.agent(&["b"]).await?), "other", 30));
    let able = api.agent(&db.agent(&["a", "b"]).await?);
    let first = tokio::spawn(poll(able.clone(), "first", 30));
    until_waiting(&api, 2.0).await;
    let behind = create(&db.owner, task).await?;
    assert_eq!(
        first.await??.expect(200)["items"][0]["task_id"],
        json!(behind)
    );
    let second = tokio::spawn(poll(able, "second", 30));
    until_waiting(&api, 2.0).await;
    lock.rollback().await?;
    assert_eq!(
        second.await??.expect(200)["items"][0]["task_id"],
        json!(locked)
    );
    other.abort();
    until_waiting(&api, 0.0).await;
    Ok(())
}
