//! A database that is away, closed or silent.

use std::time::Duration;

use anyhow::{Context, Result};
use devart_kit::config::{PoolArgs, Pooler};
use devart_kit::db::{self, OneTrip};
use serde_json::json;
use sqlx::{Connection, PgConnection};

use crate::support::api::Api;
use crate::support::network::{Network, State};
use crate::support::queue::{claim, complete, create, status};
use crate::support::wait::{eventually, within};
use crate::support::{Database, cluster, run_sql};

#[tokio::test(flavor = "multi_thread")]
async fn leases_and_holds_that_nobody_could_renew_get_one_fresh_period() -> Result<()> {
    let db = Database::create().await?;
    let agent = db.agent(&[]).await?;
    let mut held = Vec::new();
    for title in ["alive", "dead"] {
        create(&db.owner, json!({"title": title})).await?;
        held.push(claim(&db.owner, agent.id).await?.context("a task")?);
    }
    let outage = "
        insert into devart.service_registry (name, budget_usd) values ('paid', 10);
        select devart.reserve_charge(id, 1) from devart.service_registry where name = 'paid';
        update devart.holds set expires_at = now() - interval '2 minutes';
        update devart.tasks set lease_expires_at
            = now() - interval '1 minute' * case title when 'alive' then 2 else 4 end;
        update devart_private.maintenance set ran_at = now() - interval '3 minutes'";
    run_sql(&mut db.session().await?, outage.to_owned()).await?;
    let _api = Api::start(&db).await?;
    eventually(
        "the lease that ended before the outage expires",
        async || (status(&db.owner, held[1].task_id).await.ok()? == "TODO").then_some(()),
    )
    .await;
    db.maintain().await?;
    let open = sqlx::query_scalar("select count(*) from devart.holds where status = 'HELD'");
    let open: i64 = open.fetch_one(&db.owner).await?;
    assert_eq!(open, 1);
    assert_eq!(complete(&db.owner, &held[0]).await?, "DONE");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_database_that_accepts_no_connections_is_a_503() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let user = api.client(db.person("supervisor").await?);
    let mut session = db.session().await?;
    let allow = |is_allowed: bool| {
        let sql = format!(
            "alter database {} allow_connections {is_allowed}",
            db.name()
        );
        db.cluster().psql("postgres", &sql)
    };
    allow(false)?;
    let disconnect = "select pg_terminate_backend(pid, 5000) from pg_stat_activity
        where datname = current_database() and usename = 'authenticator'";
    run_sql(&mut session, disconnect.to_owned()).await?;
    let refused = user.get("/api/tasks").await;
    allow(true)?;
    assert_eq!(refused?.status, 503);
    user.get("/api/tasks").await?.expect(200);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_scheduler_leaves_a_silent_connection() -> Result<()> {
    let db = Database::create().await?;
    let mut network = Network::new();
    let target = db.cluster().port();
    let port = network.lead_to(target).await?;
    let url = db.authenticator_url();
    let url = url.replace(&format!(":{target}/"), &format!(":{port}/"));
    let settings = [
        ("DATABASE_STATEMENT_TIMEOUT_MS", "3000"),
        ("API_MAINTAIN_INTERVAL_MS", "1"),
    ];
    let api = Api::start_with(&url, &settings).await?;
    network.set(State::Silent);
    let anybody = api.client(db.person("viewer").await?);
    assert_eq!(anybody.get("/readyz").await?.status, 503);
    network.set(State::Whole);
    let agent = db.agent(&[]).await?;
    let task = create(&db.owner, json!({"title": "t"})).await?;
    claim(&db.owner, agent.id).await?;
    let expire = "update devart.tasks set lease_expires_at = now() - interval '1 hour'";
    sqlx::query(expire).execute(&db.owner).await?;
    within(
        Duration::from_secs(60),
        "the task is requeued",
        async || (status(&db.owner, task).await.ok()? == "TODO").then_some(()),
    )
    .await;
    eventually("the other pools have recovered", async || {
        let ready = anybody.get("/readyz").await.ok()?;
        let listed = anybody.get("/api/tasks").await.ok()?;
        (ready.status == 200 && listed.status == 200).then_some(())
    })
    .await;
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn pool_slot_survives_an_unresponsive_server() -> Result<()> {
    let db = Database::create().await?;
    let mut network = Network::new();
    let target = db.cluster().port();
    let port = network.lead_to(target).await?;
    let url = db.authenticator_url();
    let url = url.replace(&format!(":{target}/"), &format!(":{port}/"));
    let args = PoolArgs {
        max_connections: 1,
        acquire_timeout: Duration::from_secs(20),
        statement_timeout: Duration::from_secs(1),
        pooler: Pooler::None,
        direct_url: None,
    };
    let pool = db::lazy_pool(db::connect_options(&url, "a service", &args)?, &args);
    let ask = async || sqlx::query("select").execute(OneTrip::Alone(&pool)).await;
    // Directly after a statement, and after the time from which an idle connection is pinged.
    for idle in [0, 1500] {
        eventually("the pool has a connection", async || ask().await.ok()).await;
        network.set(State::Silent);
        tokio::time::sleep(Duration::from_millis(50 + idle)).await;
        network.set(State::Whole);
        let met_silence = ask().await.is_err();
        assert!(!met_silence || idle == 0);
    }
    eventually("the pool has a connection", async || ask().await.ok()).await;
    assert_eq!(pool.size(), 1);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_commit_that_no_standby_has_confirmed_is_not_acknowledged_again() -> Result<()> {
    let cluster = cluster::durable().await?;
    let url = cluster.url(cluster::DATABASE);
    let mut observer = PgConnection::connect(&url).await?;
    let require = |names: &str| {
        let set = format!("alter system set synchronous_standby_names = '{names}'");
        cluster.psql("postgres", &set)?;
        cluster.psql("postgres", "select pg_reload_conf()")
    };
    require("absent")?;
    let send = |sql: &'static str| {
        let url = url.clone();
        tokio::spawn(async move {
            let mut session = PgConnection::connect(&url).await?;
            sqlx::query(sql).execute(&mut session).await
        })
    };
    // Ends the session that waits for the standby, which makes its commit visible.
    let mut end_wait = async || {
        let end = "select pg_terminate_backend(pid, 5000) from pg_stat_activity
            where wait_event = 'SyncRep'";
        let ended = sqlx::query(end).execute(&mut observer).await;
        ended.map(|it| it.rows_affected() > 0)
    };
    let mut waits = async |sql| -> Result<bool> {
        let request = send(sql);
        while !request.is_finished() {
            end_wait().await?;
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        Ok(request.await?.is_err())
    };
    // The setting takes effect some time after the reload.
    while !waits("select pg_logical_emit_message(true, 'probe', '')").await? {}
    let create = "select devart.create_task('t', idempotency_key => 'key')";
    assert!(waits(create).await?);
    assert!(
        waits(create).await?,
        "the repeated request was acknowledged"
    );
    require("")?;
    let count = sqlx::query_scalar("select count(*) from devart.tasks");
    let count: i64 = count.fetch_one(&mut observer).await?;
    assert_eq!(count, 1);
    send(create).await??;
    Ok(())
}

/// Postgres waits for its standbys only in a transaction that has an id and has written WAL.
#[tokio::test]
async fn a_repeated_request_waits_for_the_standbys() -> Result<()> {
    let db = Database::create().await?;
    let mut session = db.session().await?;
    for request in [
        "devart.create_task('t', idempotency_key => 'key')",
        "devart_private.begin_idempotent('agent:a', 'key', 'hash')",
    ] {
        run_sql(&mut session, format!("select {request}")).await?;
        run_sql(&mut session, format!("begin; select {request}")).await?;
        let writes = sqlx::query_scalar("select pg_current_xact_id_if_assigned() is not null");
        let writes: bool = writes.fetch_one(&mut session).await?;
        assert!(writes, "{request}");
        run_sql(&mut session, "commit".to_owned()).await?;
    }
    Ok(())
}
