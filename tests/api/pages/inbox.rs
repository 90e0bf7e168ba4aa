//! What each person puts off in their inbox, and what else waits there.

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::each;
use crate::support::api::Api;
use crate::support::http::Http;
use crate::support::queue::{claim, create, fail};
use crate::support::{Database, run_sql};

async fn titles(client: &Http, query: &str) -> Result<Vec<String>> {
    let inbox = client.get(&format!("/api/inbox{query}")).await?.expect(200);
    let titles = each(&inbox["items"], "title").into_iter();
    let titles = titles.filter_map(Value::as_str);
    Ok(titles.map(str::to_owned).collect())
}

#[tokio::test]
async fn snoozed_item_is_hidden_for_one_user_until_due() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = db.agent(&[]).await?;
    for title in ["first", "second"] {
        create(&db.owner, json!({"title": title})).await?;
        let attempt = claim(&db.owner, agent.id).await?.context("the task")?;
        fail(&db.owner, &attempt, false).await?;
    }
    let ada = api.client(db.person("supervisor").await?);
    let bob = api.client(db.person("viewer").await?);
    let first = ada.get("/api/inbox").await?.expect(200)["items"][0].clone();
    assert_eq!(first["cost_usd"], 0);
    let path = format!(
        "/api/inbox/{}/snooze",
        first["id"].as_str().context("an id")?
    );
    let tomorrow = "select to_char(now() + interval '1 day', 'YYYY-MM-DD\"T\"HH24:MI:SS\"Z\"')";
    let tomorrow: String = sqlx::query_scalar(tomorrow).fetch_one(&db.owner).await?;
    let put_off = ada.post(&path, json!({"until": tomorrow})).await?;
    assert!(put_off.expect(200)["snoozed_until"].is_string());
    assert_eq!(titles(&ada, "").await?, ["second"]);
    assert_eq!(titles(&ada, "?snoozed=true").await?, ["first"]);
    assert_eq!(titles(&bob, "").await?, ["first", "second"]);
    let overview = ada.get("/api/overview").await?.expect(200);
    assert_eq!(overview["waiting"], json!([{"kind": "task", "items": 1}]));
    run_sql(
        &mut db.session().await?,
        "update devart_private.snoozes set until = now()".to_owned(),
    )
    .await?;
    assert_eq!(titles(&ada, "").await?, ["first", "second"]);
    ada.post(&path, json!({"until": tomorrow}))
        .await?
        .expect(200);
    let back = ada.post(&path, json!({"until": null})).await?.expect(200);
    assert_eq!(back["snoozed_until"], Value::Null);
    assert_eq!(titles(&ada, "").await?, ["first", "second"]);
    let too_late = ada.post(&path, json!({"until": "2990-01-01T00:00:00Z"}));
    assert_eq!(too_late.await?.problem(422), "invalid_argument");
    Ok(())
}

#[tokio::test]
async fn stuck_task_appears_in_the_inbox() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let id = create(&db.owner, json!({"title": "left"})).await?;
    claim(&db.owner, agent.id).await?.context("the task")?;
    // As if periodic work stood still.
    let expire = "
        update devart.tasks set lease_expires_at = now() - interval '10 minutes' where id = $1";
    sqlx::query(expire).bind(id).execute(&db.owner).await?;
    let mut viewer = db.session_as(db.person("viewer").await?).await?;
    let waiting: Vec<(String, Option<String>)> =
        sqlx::query_as("select kind, title from devart.inbox()")
            .fetch_all(&mut viewer)
            .await?;
    assert_eq!(waiting, [("stuck".to_owned(), Some("left".to_owned()))]);
    Ok(())
}

#[tokio::test]
async fn dismissed_failure_returns_when_the_task_fails_again() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = db.agent(&[]).await?;
    let id = create(&db.owner, json!({"title": "broken"})).await?;
    let ada = api.client(db.person("supervisor").await?);
    let bob = api.client(db.person("viewer").await?);
    let path = format!("/api/tasks/{id}/acknowledge");
    let early = ada.post(&path, json!({})).await?;
    assert_eq!(early.status, 409);
    for _ in 0..2 {
        let attempt = claim(&db.owner, agent.id).await?.context("the task")?;
        fail(&db.owner, &attempt, false).await?;
        assert_eq!(titles(&bob, "?kind=task").await?, ["broken"]);
        assert!(titles(&bob, "?kind=run").await?.is_empty());
        ada.post(&path, json!({})).await?.expect(204);
        assert!(titles(&bob, "").await?.is_empty());
        let task = ada.get(&format!("/api/tasks/{id}")).await?.expect(200);
        assert_eq!(task["status"], "FAILED");
        let retry = format!("/api/tasks/{id}/retry");
        ada.post(&retry, json!({})).await?.expect(200);
    }
    let noted = "
        select count(*) from devart.audit_log
        where table_name = 'acknowledged_failures' and row_id = $1 and actor like 'user:%'";
    let noted: i64 = sqlx::query_scalar(noted)
        .bind(id.to_string())
        .fetch_one(&db.owner)
        .await?;
    assert_eq!(noted, 2);
    Ok(())
}
