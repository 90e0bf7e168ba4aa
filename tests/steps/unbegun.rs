//! Steps that are saved without having been begun, and read for a replay in pages.

use anyhow::Result;
use serde_json::{Value, json};
use uuid::Uuid;

use super::{at_work, begin, complete, next};
use crate::support::api::Api;
use crate::support::queue::{Claim, create, expire_lease};
use crate::support::run_sql;
use crate::support::statements::sql;

fn step(held: &Claim, key: &str) -> Value {
    json!({
        "task_id": held.task_id, "lease_token": held.lease_token, "key": key, "effect": "pure",
        "result": {"n": 1}, "milliseconds": 2000,
    })
}

#[tokio::test]
async fn a_batch_saves_only_new_steps_of_held_tasks_and_waits_for_no_lock() -> Result<()> {
    let (db, agent, held) = at_work().await?;
    let (api, other) = (Api::start(&db).await?, db.agent(&[]).await?);
    let http = api.agent(&agent);
    for _ in 0..2 {
        create(&db.owner, json!({"title": "t"})).await?;
    }
    let (locked, foreign) = (next(&db, &agent).await?, next(&db, &other).await?);
    begin(&db.owner, &held, "taken", "once").await?;
    let mut stale = step(&held, "stale");
    stale["lease_token"] = json!(Uuid::nil());
    let mut locker = db.session().await?;
    let id = locked.task_id;
    let lock = format!("begin; select from devart.tasks where id = '{id}' for update");
    run_sql(&mut locker, lock).await?;

    let items = json!({"items": [
        step(&held, "taken"), stale, step(&locked, "a"), step(&foreign, "a"), step(&held, "a"),
    ]});
    let saved = http.post("/api/steps", items).await?.expect(200);
    assert_eq!(saved["saved"], json!([false, false, false, false, true]));
    run_sql(&mut locker, "rollback".to_owned()).await?;
    let replayed = begin(&db.owner, &held, "a", "pure").await?;
    assert_eq!(replayed.result, Some(json!({"n": 1})));
    let steps = "select string_agg(concat_ws(' ', key, status,
        round(extract(epoch from finished_at - started_at))), ', ' order by key)
        from devart.task_steps";
    let steps: String = sqlx::query_scalar(steps).fetch_one(&db.owner).await?;
    assert_eq!(steps, "a DONE 2, taken RUNNING");

    let mut once = step(&held, "b");
    once["effect"] = json!("once");
    for items in [json!([once]), json!([step(&held, "b"), step(&held, "b")])] {
        let refused = http.post("/api/steps", json!({"items": items})).await?;
        refused.expect(422);
    }
    // The API remembers the key's owner after this request, and the next statement checks the key.
    let items = |key| json!({"items": [step(&held, key)]});
    http.post("/api/steps", items("b")).await?.expect(200);
    sql(
        &db,
        "update devart_private.agent_api_keys set revoked_at = now()",
    )
    .await?;
    http.post("/api/steps", items("c")).await?.expect(401);
    Ok(())
}

#[tokio::test]
async fn an_attempt_reads_its_steps_in_pages_and_begins_those_with_consequences() -> Result<()> {
    let (db, agent, held) = at_work().await?;
    let api = Api::start_with(
        &db.authenticator_url(),
        &[("API_RATE_LIMIT_PER_PRINCIPAL", "1")],
    )
    .await?;
    let http = api.agent(&agent);
    let path = |route| format!("/api/tasks/{}/{route}", held.task_id);
    let lease = json!({"lease_token": held.lease_token});
    let naming = http.post(&path("step-names"), lease).await?.expect(200);
    assert_eq!(naming["has_steps"], false);
    for first in (0..1000).step_by(100) {
        let items = Vec::from_iter((first..first + 100).map(|it| step(&held, &format!("a{it}"))));
        let saved = http.post("/api/steps", json!({"items": items})).await?;
        saved.expect(200);
    }
    for key in ["external", "large", "running", "with a call"] {
        begin(&db.owner, &held, key, "pure").await?;
        let size = if key == "large" { 9000 } else { 1 };
        if key == "with a call" {
            let call = "select devart.begin_tool_call(
                id, devart_private.unseal_lease_token(lease_token), 't') from devart.tasks";
            sql(&db, call).await?;
        }
        if key != "running" {
            complete(&db.owner, &held, key, json!("x".repeat(size))).await?;
        }
    }
    let mark = "update devart.task_steps set trust = 'external' where key = 'external'";
    sql(&db, mark).await?;
    expire_lease(&db.owner, held.task_id).await?;
    db.maintain().await?;

    let mut lease = json!({"lease_token": next(&db, &agent).await?.lease_token});
    let naming = http.post(&path("step-names"), lease.clone()).await?;
    assert_eq!(naming.expect(200)["has_steps"], true);
    let first = http.post(&path("recorded-steps"), lease.clone()).await?;
    let first = first.expect(200);
    let item = json!({
        "key": "a0", "is_replayable": true, "result": {"n": 1}, "tries": 1, "cost_usd": null,
    });
    assert_eq!(first["items"][0], item);
    assert_eq!(first["items"].as_array().map(Vec::len), Some(1000));
    lease["cursor"] = first["next_cursor"].clone();
    let rest = http.post(&path("recorded-steps"), lease).await?.expect(200);
    let to_begin = ["external", "large", "running", "with a call"].map(|key| {
        json!({"key": key, "is_replayable": false, "result": null, "tries": 1, "cost_usd": null})
    });
    assert_eq!(rest, json!({"items": to_begin, "next_cursor": null}));
    Ok(())
}
