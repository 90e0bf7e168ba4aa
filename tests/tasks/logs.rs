//! Task logs: order, bounds and the lease.

use anyhow::{Context, Result};
use serde_json::{Value, json};

use crate::support::Database;
use crate::support::api::Api;
use crate::support::queue::{Claim, claim, complete, create};

/// Appends `count` lines of `length` characters; returns `accepted` and `truncated`.
async fn append(db: &Database, held: &Claim, count: i32, length: i32) -> Result<(i32, bool)> {
    let sql =
        "select * from devart.append_task_logs($1, $2, array_fill(repeat('x', $4), array[$3]))";
    let query = sqlx::query_as(sql)
        .bind(held.task_id)
        .bind(held.lease_token);
    Ok(query.bind(count).bind(length).fetch_one(&db.owner).await?)
}

fn column(log: &Value, name: &str) -> Value {
    let items = log["items"].as_array().into_iter().flatten();
    items.map(|item| item[name].clone()).collect()
}

#[tokio::test]
async fn lines_are_appended_under_the_lease_and_read_in_order() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = db.agent(&[]).await?;
    let (http, viewer) = (api.agent(&agent), api.client(db.person("viewer").await?));
    let id = create(&db.owner, json!({"title": "t"})).await?;
    let held = claim(&db.owner, agent.id).await?.context("a task")?;
    let path = format!("/api/tasks/{id}/logs");
    let body = |lines: Value| json!({"lease_token": held.lease_token, "lines": lines});

    let lines = json!([{"message": "a\u{0}b"}, {"message": "", "level": "error"}]);
    let appended = http.post(&path, body(lines)).await?.expect(200);
    assert_eq!(appended, json!({"accepted": 2, "truncated": false}));
    http.post(&path, body(json!([]))).await?.expect(200);
    let long = json!([{"message": "é".repeat(9000)}]);
    http.post(&path, body(long)).await?.expect(200);
    let too_many = json!(vec![json!({"message": "m"}); 1001]);
    http.post(&path, body(too_many)).await?.problem(422);
    complete(&db.owner, &held).await?;
    let late = http.post(&path, body(json!([{"message": "late"}]))).await?;
    assert_eq!(late.problem(409), "lease_lost");

    let log = viewer.get(&path).await?.expect(200);
    let cut = format!("{} [line truncated]", "é".repeat(8192));
    assert_eq!(column(&log, "message"), json!(["a␀b", "", cut]));
    assert_eq!(column(&log, "level"), json!(["info", "error", "info"]));
    assert_eq!(column(&log, "attempt"), json!([1, 1, 1]));
    assert_eq!(log["truncated"], false);
    let next = viewer.get(&format!("{path}?after=1&limit=1")).await?;
    assert_eq!(column(&next.expect(200), "seq"), json!([2]));
    Ok(())
}

#[tokio::test]
async fn a_full_log_ends_with_one_mark() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let (agent, viewer) = (db.agent(&[]).await?, db.person("viewer").await?);
    let viewer = api.client(viewer);
    // By bytes: 1,024 lines of 8 KiB. By lines: 50,000, of which the first are skipped here.
    for (length, skipped, fitting) in [(8192, 0, 24), (1, 48_990, 10)] {
        let id = create(&db.owner, json!({"title": "t"})).await?;
        let held = claim(&db.owner, agent.id).await?.context("a task")?;
        assert_eq!(append(&db, &held, 1000, length).await?, (1000, false));
        sqlx::query("update devart.task_logs set seq = seq + $2 where task_id = $1")
            .bind(id)
            .bind(skipped)
            .execute(&db.owner)
            .await?;
        assert_eq!(append(&db, &held, 1000, length).await?, (fitting, true));
        assert_eq!(append(&db, &held, 1, 0).await?, (0, true));
        let end = format!("/api/tasks/{id}/logs?after={}", skipped + 1000 + fitting);
        let end = viewer.get(&end).await?.expect(200);
        let mark = "[log truncated: a task keeps at most 50000 lines and 8 MiB]";
        assert_eq!(column(&end, "message"), json!([mark]));
        assert_eq!(end["truncated"], true);
        complete(&db.owner, &held).await?;
    }
    Ok(())
}
