//! A service that is put off until its provider serves again (sql/idempotent/money/money_deferrals.sql).

use anyhow::{Context, Result};
use serde_json::{Value, json};
use sqlx::{Connection, PgExecutor};
use time::{Duration, OffsetDateTime};
use uuid::Uuid;

use crate::support::api::Api;
use crate::support::budget::{
    alerts, amount, audit, charge, charge_spent, claim_funded, costly_task, expire, extend,
    hold_of, mark_dispatched, release, reserve, reserve_undispatched, reserve_with, service,
    service_with, settle, usd,
};
use crate::support::looks::count_from_zero;
use crate::support::queue::{claim, complete, create, start, status};
use crate::support::{Database, sqlstate};

/// `defer_service` so many seconds from now; gives until when the service is put off.
async fn defer(
    executor: impl PgExecutor<'_>,
    service_id: Uuid,
    seconds: f64,
) -> sqlx::Result<Option<OffsetDateTime>> {
    sqlx::query_scalar(
        "select d.deferred_until from devart.defer_service(
             $1, clock_timestamp() + make_interval(secs => $2), 'too many requests') d",
    )
    .bind(service_id)
    .bind(seconds)
    .fetch_one(executor)
    .await
}

/// A task of the service without an estimate.
async fn plain_task(db: &Database, service_id: Uuid) -> Result<Uuid> {
    Ok(create(&db.owner, json!({"title": "t", "service_id": service_id})).await?)
}

/// Lets the time of a deferral be over, for the service and its tasks.
async fn end(db: &Database, service_id: Uuid) -> Result<()> {
    for sql in [
        "update devart.service_registry set deferred_until = now() where id = $1",
        "update devart.tasks set run_at = now() where service_id = $1 and status = 'SCHEDULED'",
    ] {
        sqlx::query(sql).bind(service_id).execute(&db.owner).await?;
    }
    db.maintain().await?;
    Ok(())
}

#[tokio::test]
async fn deferral_blocks_claims_and_reservations_until_it_ends() -> Result<()> {
    let db = Database::create().await?;
    let (agent, id) = (
        db.agent(&[]).await?,
        service(&db.owner, "model", "10").await?,
    );
    let waiting = [
        plain_task(&db, id).await?,
        costly_task(&db.owner, "costly", id, "1").await?,
    ];
    let until = defer(&db.owner, id, 3600.0).await?.context("a moment")?;
    let new = plain_task(&db, id).await?;
    let other = create(&db.owner, json!({"title": "other"})).await?;
    for task in [waiting[0], waiting[1], new] {
        assert_eq!(status(&db.owner, task).await?, "SCHEDULED");
        assert!(start(&db.owner, task, agent.id).await?.is_none());
    }
    let claimed = claim_funded(&db.owner, agent.id, 10).await?;
    assert_eq!((claimed.len(), claimed[0].task_id), (1, other));

    let refused = reserve(&db.owner, id, "1").await?;
    assert_eq!(
        (&refused["admitted"], &refused["code"]),
        (&json!(false), &json!("service_deferred"))
    );
    let told: String = serde_json::from_value(refused["deferred_until"].clone())?;
    let told: OffsetDateTime = sqlx::query_scalar("select $1::timestamptz")
        .bind(told)
        .fetch_one(&db.owner)
        .await?;
    assert_eq!(told, until);

    end(&db, id).await?;
    assert_eq!(claim_funded(&db.owner, agent.id, 10).await?.len(), 3);
    assert_eq!(reserve(&db.owner, id, "1").await?["admitted"], true);
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn deferral_allows_settlements_and_incurred_charges() -> Result<()> {
    let db = Database::create().await?;
    let id = service(&db.owner, "model", "10").await?;
    let hold = hold_of(&reserve(&db.owner, id, "1").await?);
    defer(&db.owner, id, 60.0).await?;
    settle(&db.owner, hold, "0.5").await?;
    let charged = charge_spent(&db.owner, id, "1", None).await?;
    assert_eq!(charged["success"], true, "{charged}");
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn claim_dequeues_tasks_created_during_a_deferral() -> Result<()> {
    let db = Database::create().await?;
    let (agent, id) = (
        db.agent(&[]).await?,
        service(&db.owner, "model", "10").await?,
    );
    // As a transaction does that began before the deferral and ends after it.
    let mut late = db.session().await?;
    sqlx::raw_sql("begin").execute(&mut late).await?;
    for estimate in [None, Some(rust_decimal::Decimal::ONE)] {
        sqlx::query(
            "insert into devart.tasks (title, service_id, estimated_cost_usd)
             values ('late', $1, $2)",
        )
        .bind(id)
        .bind(estimate)
        .execute(&mut late)
        .await?;
    }
    defer(&db.owner, id, 3600.0).await?;
    sqlx::raw_sql("commit").execute(&mut late).await?;
    let count = |status: &'static str| {
        sqlx::query_scalar::<_, i64>(
            "select count(*) from devart.tasks where status = $1::devart.task_status",
        )
        .bind(status)
        .fetch_one(&db.owner)
    };
    assert_eq!(count("TODO").await?, 2);
    assert!(claim(&db.owner, agent.id).await?.is_none());
    assert_eq!(count("SCHEDULED").await?, 2);
    let asked: i64 = sqlx::query_scalar("select count(*) from devart.approvals")
        .fetch_one(&db.owner)
        .await?;
    assert_eq!(asked, 0, "there is nothing to ask people");
    Ok(())
}

#[tokio::test]
async fn maintenance_dequeues_deferred_tasks_that_no_claim_scans() -> Result<()> {
    let db = Database::create().await?;
    let id = service(&db.owner, "model", "10").await?;
    sqlx::query(
        "insert into devart.tasks (title, service_id) select 't', $1 from generate_series(1, 300)",
    )
    .bind(id)
    .execute(&db.owner)
    .await?;
    defer(&db.owner, id, 3600.0).await?;
    assert_eq!(db.maintain().await?["deferred"], 200);
    assert_eq!(db.maintain().await?["deferred"], 0);
    // Longer, and then over at once: also those that were put off for less.
    defer(&db.owner, id, 7200.0).await?;
    assert_eq!(defer(&db.owner, id, -1.0).await?, None);
    assert_eq!(db.maintain().await?["deferrals_ended"], 300);
    let waiting: i64 =
        sqlx::query_scalar("select count(*) from devart.tasks where status = 'TODO'")
            .fetch_one(&db.owner)
            .await?;
    assert_eq!(waiting, 300);
    Ok(())
}

#[tokio::test]
async fn claims_do_not_rescan_deferred_tasks() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let id = service(&db.owner, "model", "10").await?;
    sqlx::query(
        "insert into devart.tasks (title, service_id)
         select 't', $1 from generate_series(1, 20000)",
    )
    .bind(id)
    .execute(&db.owner)
    .await?;
    defer(&db.owner, id, 3600.0).await?;
    let mut session = db.session().await?;
    let mut looks = async || -> Result<i64> {
        count_from_zero(&mut session).await?;
        let mut transaction = session.begin().await?;
        assert!(claim(&mut *transaction, agent.id).await?.is_none());
        let looks = "select pg_stat_get_xact_tuples_fetched('devart.tasks_claim_idx'::regclass)";
        let looks = sqlx::query_scalar(looks)
            .fetch_one(&mut *transaction)
            .await?;
        transaction.rollback().await?;
        Ok(looks)
    };
    let first = looks().await?;
    assert!(first >= 19_000, "{first}");
    let more = looks().await?;
    assert!(more < 100, "{more}");
    let other = create(&db.owner, json!({"title": "other"})).await?;
    let claimed = claim(&mut session, agent.id).await?.expect("the other");
    assert_eq!(claimed.task_id, other);
    defer(&db.owner, id, -1.0).await?;
    assert!(claim(&mut session, agent.id).await?.is_some());
    Ok(())
}

#[tokio::test]
async fn available_fallback_is_used_or_else_the_earliest_deferral_end() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let second = service(&db.owner, "second", "10").await?;
    let first = service_with(
        &db.owner,
        json!({"name": "first", "budget_usd": 10, "substitute_service_id": second}),
    )
    .await?;
    costly_task(&db.owner, "t", first, "1").await?;
    defer(&db.owner, first, 3600.0).await?;
    let delegated = reserve(&db.owner, first, "1").await?;
    assert_eq!(
        (&delegated["admitted"], &delegated["code"]),
        (&json!(true), &json!("service_deferred"))
    );
    assert_eq!(delegated["service_id"], json!(second));
    assert_eq!(claim_funded(&db.owner, agent.id, 5).await?.len(), 1);

    let waits = costly_task(&db.owner, "u", first, "1").await?;
    let until = defer(&db.owner, second, 60.0).await?;
    assert!(claim(&db.owner, agent.id).await?.is_none());
    let run_at: Option<OffsetDateTime> =
        sqlx::query_scalar("select run_at from devart.tasks where id = $1")
            .bind(waits)
            .fetch_one(&db.owner)
            .await?;
    assert_eq!(run_at, until);
    // The substitute is back before its time.
    defer(&db.owner, second, 0.0).await?;
    db.maintain().await?;
    assert_eq!(claim_funded(&db.owner, agent.id, 5).await?.len(), 1);
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn deferrals_in_one_fallback_chain_are_serialized() -> Result<()> {
    let db = Database::create().await?;
    let last = service(&db.owner, "last", "10").await?;
    let before = async |name: &str, substitute: Uuid| {
        let columns = json!({"name": name, "substitute_service_id": substitute});
        service_with(&db.owner, columns).await
    };
    let next = before("next", last).await?;
    let first = before("first", next).await?;
    defer(&db.owner, first, 1800.0).await?;
    defer(&db.owner, last, 2400.0).await?;
    // As earlier deferrals leave them while tasks wait.
    sqlx::query(
        "insert into devart_private.deferral_times (service_id, held_until)
         select $1, now() + make_interval(mins => m) from unnest('{10,20}'::int[]) m",
    )
    .bind(first)
    .execute(&db.owner)
    .await?;

    let (mut one, mut other) = (db.session().await?, db.session().await?);
    let mut putting_off = one.begin().await?;
    defer(&mut *putting_off, next, 900.0).await?;
    let second = tokio::spawn(async move { defer(&mut other, last, 300.0).await });
    db.until_one_waits("the second waits for the first").await;
    defer(&mut *putting_off, next, 300.0).await?;
    putting_off.commit().await?;
    assert!(second.await??.is_some());
    Ok(())
}

#[tokio::test]
async fn a_deferral_does_not_wait_for_maintenance_that_waits_for_money() -> Result<()> {
    let db = Database::create().await?;
    let (id, other) = (
        service(&db.owner, "model", "10").await?,
        service(&db.owner, "other", "10").await?,
    );
    // As an earlier deferral leaves it that was ended before its time.
    let until: OffsetDateTime = sqlx::query_scalar(
        "insert into devart_private.deferral_times (service_id, held_until, has_ended)
         values ($1, now() + interval '1 hour', true) returning held_until",
    )
    .bind(id)
    .fetch_one(&db.owner)
    .await?;
    expire(&db.owner, hold_of(&reserve(&db.owner, other, "1").await?)).await?;
    let (mut one, mut session) = (db.session().await?, db.session().await?);
    let mut spending = one.begin().await?;
    charge(&mut *spending, other, "1", None).await?;
    let deferring = async {
        db.until_one_waits("maintenance waits for the money").await;
        sqlx::raw_sql("set lock_timeout = '5s'")
            .execute(&mut session)
            .await?;
        sqlx::query("select devart.defer_service($1, $2)")
            .bind(id)
            .bind(until)
            .execute(&mut session)
            .await?;
        spending.commit().await
    };
    let (maintained, deferred) = tokio::join!(db.maintain(), deferring);
    deferred?;
    assert_eq!(maintained?["holds_expired"], 1);
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn agent_defers_only_services_it_uses_and_never_shortens_a_deferral() -> Result<()> {
    let db = Database::create().await?;
    let (agent, id) = (
        db.agent(&[]).await?,
        service(&db.owner, "model", "10").await?,
    );
    let mut session = db.session_as(agent.caller()).await?;
    assert_eq!(sqlstate(&defer(&mut session, id, 60.0).await), "42501");
    reserve(&mut session, id, "1").await?;
    let first = defer(&mut session, id, 600.0).await?;
    assert!(first.is_some());
    for sooner in [0.0, -5.0, 60.0] {
        assert_eq!(defer(&mut session, id, sooner).await?, first, "{sooner}");
    }
    assert!(defer(&mut session, id, 700.0).await? > first);

    let supervisor = db.person("supervisor").await?;
    let mut session = db.session_as(supervisor).await?;
    assert!(defer(&mut session, id, 60.0).await? < first);
    assert_eq!(defer(&mut session, id, 0.0).await?, None);
    let audited: i64 = sqlx::query_scalar(
        "select count(*) from devart.audit_log
         where table_name = 'service_registry' and action = 'update'",
    )
    .fetch_one(&db.owner)
    .await?;
    assert_eq!(audited, 4);
    Ok(())
}

#[tokio::test]
async fn agent_deferral_is_capped_and_a_prolonged_one_alerts() -> Result<()> {
    let db = Database::create().await?;
    db.set("outbox_topics", json!(["telegram.alert"])).await?;
    let (agent, id) = (
        db.agent(&[]).await?,
        service(&db.owner, "model", "10").await?,
    );
    let mut session = db.session_as(agent.caller()).await?;
    hold_of(&reserve(&mut session, id, "0").await?);
    let with_nothing = defer(&mut session, id, 60.0).await;
    assert_eq!(sqlstate(&with_nothing), "42501");
    reserve(&mut session, id, "1").await?;
    let mut minutes = async || -> Result<f64> {
        defer(&mut session, id, 1e6).await?;
        Ok(sqlx::query_scalar(
            "select extract(epoch from deferred_until - now())::float8 / 60
             from devart.service_registry",
        )
        .fetch_one(&db.owner)
        .await?)
    };
    assert_eq!(minutes().await?.round(), 15.0);
    for (passed, told) in [(20, 0), (20, 0), (20, 1), (20, 1), (40, 1)] {
        for sql in [
            "update devart.service_registry set deferred_until = deferred_until - $1::interval",
            "update devart_private.deferral_runs
             set began_at = began_at - $1::interval, held_until = held_until - $1::interval",
        ] {
            sqlx::query(sql)
                .bind(format!("{passed} minutes"))
                .execute(&db.owner)
                .await?;
        }
        minutes().await?;
        let alerts = alerts(&db.owner).await?;
        assert_eq!(alerts.len(), told, "{alerts:?}");
    }
    let alert = alerts(&db.owner).await?.remove(0);
    assert_eq!(
        (&alert["kind"], &alert["service"], &alert["actor"]),
        (
            &json!("service_deferred"),
            &json!("model"),
            &json!(format!("agent:{}", agent.id))
        )
    );
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn agent_may_defer_after_releasing_its_hold_until_its_task_ends() -> Result<()> {
    let db = Database::create().await?;
    let (agent, id) = (
        db.agent(&[]).await?,
        service(&db.owner, "model", "10").await?,
    );
    let task = create(&db.owner, json!({"title": "t"})).await?;
    let claimed = claim(&db.owner, agent.id).await?.context("the task")?;
    let mut session = db.session_as(agent.caller()).await?;
    let request = json!({"estimate_usd": 1, "task_id": task});
    let hold = hold_of(&reserve_with(&mut session, id, request).await?);
    assert!(release(&mut session, hold).await?);
    assert!(defer(&mut session, id, 60.0).await?.is_some());
    complete(&mut session, &claimed).await?;
    assert_eq!(sqlstate(&defer(&mut session, id, 600.0).await), "42501");
    audit(&db.owner).await;
    Ok(())
}

#[tokio::test]
async fn deferral_has_a_maximum_length_and_a_valid_time() -> Result<()> {
    let db = Database::create().await?;
    let id = service(&db.owner, "model", "10").await?;
    db.set("max_defer_seconds", json!(100)).await?;
    let until = defer(&db.owner, id, 1e6).await?.context("a moment")?;
    let now: OffsetDateTime = sqlx::query_scalar("select clock_timestamp()")
        .fetch_one(&db.owner)
        .await?;
    assert!(until <= now + Duration::seconds(100));
    for until in [
        "infinity",
        "-infinity",
        "1969-12-31",
        "9999-12-31",
        "4000-01-01 BC",
    ] {
        let refused = sqlx::query("select devart.defer_service($1, $2::text::timestamptz)")
            .bind(id)
            .bind(until)
            .execute(&db.owner)
            .await;
        assert_eq!(sqlstate(&refused), "22023", "{until}");
    }
    let missing = sqlx::query("select devart.defer_service($1, null)")
        .bind(id)
        .execute(&db.owner)
        .await;
    assert_eq!(sqlstate(&missing), "22023");
    let unknown = defer(&db.owner, Uuid::now_v7(), 1.0).await;
    assert_eq!(sqlstate(&unknown), "P0002");
    Ok(())
}

#[tokio::test]
async fn api_defers_a_service_and_shows_it_in_every_view() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = db.agent(&[]).await?;
    let id = service(&db.owner, "model", "10").await?;
    let task = costly_task(&db.owner, "t", id, "1").await?;
    let claimed = claim_funded(&db.owner, agent.id, 1).await?;
    let client = api.client(agent.caller());
    let path = format!("/api/services/{id}/defer");
    let body = json!({"seconds": 90.5, "reason": "429 from the provider"});
    let deferred = client.post(&path, body).await?.expect(200);
    assert_eq!(deferred["deferred_reason"], "429 from the provider");
    for list in ["/api/services", "/api/services/status"] {
        let shown: Value = client.get(list).await?.expect(200)["items"][0].clone();
        assert_eq!(
            shown["deferred_until"], deferred["deferred_until"],
            "{list}"
        );
        assert_eq!(shown["deferred_reason"], "429 from the provider", "{list}");
    }
    let dispatch = json!({
        "service_id": id, "estimate_usd": 1, "task_id": task,
        "lease_token": claimed[0].lease_token,
    });
    let refused = client.post("/api/tasks/dispatch", dispatch).await?;
    assert_eq!(refused.problem(402), "service_deferred");
    assert_eq!(
        status(&db.owner, task).await?,
        "IN_PROGRESS",
        "it stays with its agent"
    );
    for body in [
        json!({}),
        json!({"seconds": 1, "until": "2030-01-01T00:00:00Z"}),
        json!({"seconds": -5}),
        json!({"seconds": 1e300}),
        json!({"seconds": "inf"}),
        json!({"until": "soon"}),
        json!({"seconds": 1, "more": 1}),
    ] {
        let answer = client.post(&path, body.clone()).await?;
        assert!([400, 422].contains(&answer.status), "{body}: {answer:?}");
    }
    Ok(())
}

#[tokio::test]
async fn dispatched_hold_may_grow_and_an_undispatched_one_waits() -> Result<()> {
    let db = Database::create().await?;
    let id = service(&db.owner, "model", "10").await?;
    let stream = hold_of(&reserve(&db.owner, id, "1").await?);
    let unsent = hold_of(&reserve_undispatched(&db.owner, id, "1").await?);
    defer(&db.owner, id, 60.0).await?;
    let wider = extend(&db.owner, stream, "2").await?;
    assert_eq!(
        amount(&wider, "held_usd"),
        usd("3"),
        "its provider serves it"
    );
    let refused = extend(&db.owner, unsent, "2").await?;
    assert_eq!(refused["code"], "service_deferred");
    assert_eq!(amount(&refused, "held_usd"), usd("1"));
    assert!(refused["deferred_until"].is_string(), "{refused}");
    assert!(mark_dispatched(&db.owner, unsent).await?);
    assert_eq!(extend(&db.owner, unsent, "2").await?["admitted"], true);
    audit(&db.owner).await;
    Ok(())
}
