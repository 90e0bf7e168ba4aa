//! What admins look through and mend: messages that were given up, deliveries, alerts, the audit
//! log.

use anyhow::Result;
use serde_json::json;

use super::each;
use crate::support::api::Api;
use crate::support::github::PAYLOAD;
use crate::support::looks::looks;
use crate::support::{Database, run_sql};

#[tokio::test]
async fn admin_replays_and_purges_dead_letters() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    run_sql(
        &mut db.session().await?,
        "insert into devart_private.outbox (topic, payload, buried_at)
         select 'telegram.alert', '{}', case when n <= 4 then now() end
         from generate_series(1, 5) n"
            .to_owned(),
    )
    .await?;
    let admin = api.client(db.person("admin").await?);
    let ids = async |query: &str| -> Result<Vec<i64>> {
        let rows = admin
            .get(&format!("/api/outbox?{query}"))
            .await?
            .expect(200);
        let ids = each(&rows["items"], "id").into_iter();
        Ok(ids.filter_map(serde_json::Value::as_i64).collect())
    };
    let buried = ids("buried=true").await?;
    assert_eq!(buried.len(), 4);
    assert_eq!(ids("topic=other").await?, [0; 0]);
    assert_eq!(ids(&format!("cursor={}", buried[1])).await?.len(), 3);
    let replay = json!({"ids": [buried[0]]});
    let replayed = admin.post("/api/outbox/replay", replay.clone()).await?;
    assert_eq!(replayed.expect(200)["count"], 1);
    // It is not buried any more.
    assert_eq!(
        admin.post("/api/outbox/purge", replay).await?.expect(200)["count"],
        0
    );
    let purge = admin.post("/api/outbox/purge", json!({"topic": "telegram.alert"}));
    assert_eq!(purge.await?.expect(200)["count"], 3);
    assert_eq!(ids("").await?.len(), 2);
    for body in [json!({}), json!({"ids": [], "topic": "t"})] {
        let refused = admin.post("/api/outbox/purge", body).await?;
        assert_eq!(refused.problem(422), "invalid_argument");
    }
    Ok(())
}

#[tokio::test]
async fn deliveries_alerts_and_changes_are_listed_newest_first() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    for delivery in ["first", "second"] {
        sqlx::query("select devart_private.receive_github_delivery($1, 'ping', $2::jsonb)")
            .bind(delivery)
            .bind(PAYLOAD)
            .execute(&db.owner)
            .await?;
    }
    let person = db.person("admin").await?;
    let admin = api.client(person);
    let listed = admin.get("/api/webhooks/deliveries").await?.expect(200);
    assert_eq!(each(&listed["items"], "delivery_id"), ["second", "first"]);
    admin
        .post("/api/stop", json!({"reason": "fire"}))
        .await?
        .expect(200);
    let alerts = admin.get("/api/alerts").await?.expect(200);
    assert_eq!(alerts["items"][0]["kind"], "stopped");
    assert_eq!(alerts["items"][0]["payload"]["reason"], "fire");
    let actor = format!("user:{}", person.id().unwrap_or_default());
    for (filter, is_found) in [
        ("table_name=stops".to_owned(), true),
        (format!("actor={}", actor.replace(':', "%3A")), true),
        ("table_name=stops&row_id=none".to_owned(), false),
    ] {
        let changes = admin
            .get(&format!("/api/audit?{filter}"))
            .await?
            .expect(200);
        let tables = each(&changes["items"], "table_name");
        assert_eq!(
            tables.first().is_some_and(|it| **it == "stops"),
            is_found,
            "{filter}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn few_rows_are_found_among_many() -> Result<()> {
    let db = Database::create().await?;
    let mut session = db.session().await?;
    for sql in [
        "insert into devart.audit_log (actor, action, table_name, row_id, after)
         select 'user:a', 'update', 'tasks', n::text, '{}' from generate_series(1, 10000) n",
        "insert into devart_private.outbox (topic, payload, buried_at)
         select 'telegram.alert', '{}', case when n = 1 then now() end
         from generate_series(1, 10000) n",
        "vacuum analyze devart.audit_log",
        "vacuum analyze devart_private.outbox",
    ] {
        run_sql(&mut session, sql.to_owned()).await?;
    }
    let places = ["audit_log", "audit_log_pkey", "outbox", "outbox_pkey"];
    for sql in [
        "select devart.audit_entries(row_id => '7')",
        "select devart.audit_entries(actor => 'user:b')",
        "select devart.outbox_rows(only_buried => true)",
        "select devart.outbox_rows()",
    ] {
        let looked_at = looks(&mut session, &places, sql).await?;
        assert!(looked_at < 500, "{sql}: {looked_at}");
    }
    Ok(())
}

#[tokio::test]
async fn alerts_are_deleted_after_a_month() -> Result<()> {
    let db = Database::create().await?;
    run_sql(
        &mut db.session().await?,
        "insert into devart.alerts (id, kind, payload)
         values (devart_private.first_id_at(now() - interval '31 days'), 'old', '{}');
         select devart_private.alert('new', 'k', '{}')"
            .to_owned(),
    )
    .await?;
    db.maintain().await?;
    let kinds: Vec<String> = sqlx::query_scalar("select kind from devart.alerts")
        .fetch_all(&db.owner)
        .await?;
    assert_eq!(kinds, ["new"]);
    Ok(())
}
