//! A database of an earlier version, with rows in it, becomes one of this version.
//!
//! `0.1.0.sql.gz` is what that version's `devart schema` printed, and so on;
//! those from 0.3.0 on also have the rows that the demo left. Tests that a fresh database is
//! right say nothing of what an old one keeps: a function under an old signature would still be
//! there, and a way around every rule that its successor got.

mod bodies;
mod campaigns;
mod dumps;
mod envelopes;
mod from_0_10;
mod from_0_11;
mod from_0_12;
mod from_0_5;
mod from_0_6;
mod from_0_7;
mod from_0_8;
mod from_0_9;
mod pending_roles;

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use devart_migrate::migrate;
use serde_json::{Value, json};
use sqlx::{AssertSqlSafe, PgConnection};
use tokio::runtime::Runtime;

use crate::support::queue::claim;
use crate::support::wait::eventually;
use crate::support::{Database, run_sql, snapshot};

/// Rows that 0.1.0 took; some of them are refused now.
const ROWS: &str = include_str!("rows.sql");

/// Their rows describe the schema and its defaults.
const REWRITTEN_BY_MIGRATE: [&str; 4] = [
    "devart.model_catalog",
    "devart.system_settings",
    "devart_private.idempotent_files",
    "devart_private.setting_defaults",
];

#[tokio::test]
async fn an_upgraded_database_is_like_a_fresh_one_and_keeps_its_rows() -> Result<()> {
    let db = Database::empty().await?;
    db.writes_money();
    let mut session = db.session().await?;
    install(&mut session, "0.1.0").await?;
    sqlx::raw_sql(ROWS).execute(&mut session).await?;
    migrate(&db.url()).await?;

    assert_like_a_fresh_one(&db).await?;

    let tasks: i64 = sqlx::query_scalar("select count(*) from devart.tasks")
        .fetch_one(&db.owner)
        .await?;
    assert_eq!(tasks, 8);
    let retired = "select count(*) from devart.system_settings
        where key in ('repeats_by_code', 'weak_signs')";
    assert_eq!(value(&db, retired).await?, 0);
    let agent = db.agent(&[]).await?;
    let claimed = claim(&db.owner, agent.id).await?.context("a task to do")?;
    assert_eq!(title(&db, claimed.task_id).await?, "waits");
    assert_eq!(status(&db, "too deep").await?, "FAILED");
    assert_eq!(status(&db, "depends").await?, "BLOCKED");
    Ok(())
}

#[tokio::test]
async fn a_database_with_rows_of_every_feature_keeps_each_value() -> Result<()> {
    keeps_each_value("0.3.0").await.map(drop)
}

#[tokio::test]
async fn a_database_with_model_calls_keeps_each_value() -> Result<()> {
    let db = keeps_each_value("0.4.0").await?;
    let (calls, readable): (i64, i64) = sqlx::query_as(
        "select count(*), count(*) filter (where b.request is not null and b.response is not null)
         from devart.model_calls c left join devart.model_call_bodies(c.id) b on true
         where c.outcome = 'succeeded'",
    )
    .fetch_one(&db.owner)
    .await?;
    assert!(calls > 0 && readable == calls, "{readable} of {calls}");
    Ok(())
}

#[tokio::test]
async fn calls_that_failed_before_an_upgrade_are_found_by_their_outcome() -> Result<()> {
    let db = Database::empty().await?;
    install(&mut db.session().await?, "0.5.0").await?;
    let failed = "
        set devart.project = 'support';
        insert into devart.model_calls (model_asked, model_used, route, streamed, outcome)
        values ('a', 'a', 'chat', false, 'provider_error'), ('b', 'b', 'chat', false, 'lost')";
    let mut session = db.session().await?;
    run_sql(&mut session, failed.to_owned()).await?;
    migrate(&db.url()).await?;

    let found: Vec<String> = sqlx::query_scalar(
        "select c.model_used || ' ' || o
         from unnest('{provider_error,lost}'::devart.model_call_outcome[]) o
         cross join devart.find_model_calls(outcome => o) f
         join devart.model_calls c on c.id = f order by 1",
    )
    .fetch_all(&mut session)
    .await?;
    assert_eq!(found, ["a provider_error", "b lost"]);
    Ok(())
}

#[tokio::test]
async fn work_in_flight_moves_into_the_default_project_without_a_rewrite() -> Result<()> {
    const FILE: &str = "select pg_relation_filenode('devart.tasks')::text";
    let db = Database::empty().await?;
    install(&mut db.session().await?, "0.4.0").await?;
    let in_flight = "
        set session_replication_role = replica;
        insert into devart.tasks (title, priority, lane_id, status, lease_token, lease_expires_at)
        values ('running', 'LOW', 1, 'IN_PROGRESS', gen_random_uuid(), now() + interval '1 hour');
        insert into devart.tasks (title, priority, lane_id, status, ready_at)
        values ('waiting', 'CRITICAL', 1, 'TODO', '2020-01-01');
        create table public.lease as
        select id, devart_private.unseal_lease_token(lease_token) as token
        from devart.tasks where title = 'running'";
    run_sql(&mut db.session().await?, in_flight.to_owned()).await?;
    let before: String = sqlx::query_scalar(FILE).fetch_one(&db.owner).await?;
    migrate(&db.url()).await?;

    let after: String = sqlx::query_scalar(FILE).fetch_one(&db.owner).await?;
    assert_eq!(before, after);
    let projects: Vec<String> = sqlx::query_scalar(
        "select distinct p.name from devart.tasks t left join devart.projects p on p.id = t.project_id",
    )
    .fetch_all(&db.owner)
    .await?;
    assert_eq!(projects, ["default"]);
    let complete = "select devart.complete_task(id, token) from public.lease";
    run_sql(&mut db.session().await?, complete.to_owned()).await?;
    assert_eq!(status(&db, "running").await?, "DONE");
    let agent = db.agent(&[]).await?;
    let claimed = claim(&db.owner, agent.id).await?.context("a task to do")?;
    assert_eq!(title(&db, claimed.task_id).await?, "waiting");
    Ok(())
}

async fn keeps_each_value(version: &str) -> Result<Database> {
    let db = Database::empty().await?;
    install(&mut db.session().await?, version).await?;
    db.set("retention_days_tasks", json!(45)).await?;
    let before = snapshot::rows(&db.owner).await?;
    migrate(&db.url()).await?;

    // A setting that somebody changed is kept; the others follow their defaults.
    let settings: (Value, Value) = sqlx::query_as(
        "select devart_private.setting('retention_days_tasks'),
             devart_private.setting('max_held_percent')",
    )
    .fetch_one(&db.owner)
    .await?;
    assert_eq!(settings, (json!(45), json!(100)));
    assert_like_a_fresh_one(&db).await?;
    let filled = before.iter().filter(|(_, rows)| !rows.is_empty());
    assert!(filled.count() > 40, "the dump has rows");
    for (table, rows) in &before {
        if REWRITTEN_BY_MIGRATE.contains(&table.as_str()) {
            continue;
        }
        // A row may have more columns now, a table more rows, and a passage more search terms.
        let is_kept = match table.as_str() {
            "devart.knowledge_base" => {
                "r @> (old - 'search') and (old ->> 'search' is null
                 or tsvector_to_array((r ->> 'search')::tsvector)
                     @> tsvector_to_array((old ->> 'search')::tsvector))"
            }
            // An assignment waits because of its kind.
            "devart.task_waits" => {
                "r @> (old - 'is_assignment') or old -> 'is_assignment' = 'true' and exists (
                     select from devart.tasks t where t.id::text = old ->> 'task_id'
                       and t.kind = 'assignment' and t.status = 'WAITING')"
            }
            // Chains have become lists, which bodies.rs reads.
            "devart_private.model_bodies" => {
                "r @> (old - '{members,messages,member_parts,message_parts}'::text[])
                 and (old ->> 'member_parts' is null or r @> (old - 'members' - 'messages'))"
            }
            "devart_private.model_messages" => "r @> (old - 'previous')",
            // An agent with capabilities must ask for general tasks.
            "devart.agents" => "r @> (old - 'takes_general_tasks')",
            // A waiting diff shows the verdict that today's rules give it.
            "devart.approvals" => {
                "r @> old or old ->> 'status' = 'PENDING' and r #> '{detail,proposal}' ? 'verdict'
                 and r @> (old #- '{detail,proposal,is_verified}'
                     #- '{detail,proposal,verification_text}')"
            }
            // The ETag was only a cache.
            "devart_private.issues" => "r @> (old - 'pull_etag')",
            // The role has moved to pending_members, which pending_roles.rs reads.
            "devart_private.invitations" => "r @> (old - 'role')",
            _ => "r @> old",
        };
        let table = match table.as_str() {
            "devart_private.issues" => "devart_private.coding_conversations",
            "devart_private.issue_turns" => "devart_private.coding_turns",
            table => table,
        };
        let lost = format!(
            "with kept as materialized (select to_jsonb(t) as r from {table} t)
             select old::text from unnest($1::text[]::jsonb[]) old
             where not exists (select from kept where {is_kept}) limit 1"
        );
        let lost: Option<String> = sqlx::query_scalar(AssertSqlSafe(lost))
            .bind(rows)
            .fetch_optional(&db.owner)
            .await?;
        assert_eq!(lost, None, "{table}");
    }
    let agent = db.agent(&["after-upgrade"]).await?;
    let create = "select devart.create_task('new', required_capabilities => '{after-upgrade}')";
    sqlx::query(create).execute(&db.owner).await?;
    claim(&db.owner, agent.id).await?.context("a task to do")?;
    Ok(db)
}

#[tokio::test]
async fn the_limit_of_running_tasks_follows_its_default_unless_it_was_set() -> Result<()> {
    for version in ["0.2.0", "0.3.0"] {
        for (own, expected) in [(None, 10_000), (Some(500), 500)] {
            let db = Database::empty().await?;
            install(&mut db.session().await?, version).await?;
            if let Some(own) = own {
                db.set("max_tasks_in_hand", json!(own)).await?;
            }
            migrate(&db.url()).await?;
            let limit: Value =
                sqlx::query_scalar("select devart_private.setting('max_tasks_in_hand')")
                    .fetch_one(&db.owner)
                    .await?;
            assert_eq!(limit, json!(expected), "{version}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn an_agent_at_work_goes_on_with_the_lease_token_that_it_has() -> Result<()> {
    const TOKEN: &str = "01900000-0000-7000-8000-0000000000ff";
    let db = Database::empty().await?;
    let mut session = db.session().await?;
    install(&mut session, "0.2.0").await?;
    let at_work = format!(
        "set session_replication_role = replica;
         insert into devart.tasks (title, priority, lane_id, status, lease_token, lease_expires_at)
         values ('at work', 'LOW', 1, 'IN_PROGRESS', '{TOKEN}', now() + interval '1 hour')"
    );
    run_sql(&mut session, at_work).await?;
    migrate(&db.url()).await?;
    let complete = format!("select devart.complete_task(id, '{TOKEN}') from devart.tasks");
    run_sql(&mut db.session().await?, complete).await?;
    assert_eq!(status(&db, "at work").await?, "DONE");
    Ok(())
}

#[tokio::test]
async fn no_task_changes_before_the_migration() -> Result<()> {
    let db = Database::empty().await?;
    install(&mut db.session().await?, "0.11.0").await?;
    for change in [
        "select devart.create_task('new')",
        "update devart.tasks set title = 'edited'",
        "update devart.tasks set max_retries = 1",
    ] {
        let error = sqlx::raw_sql(change).execute(&db.owner).await;
        let error = error.expect_err(change).to_string();
        assert!(error.contains("Run devart migrate"), "{error}");
    }
    migrate(&db.url()).await.map(drop)
}

/// Requests go on meanwhile, and they are not less bound than before and after.
#[tokio::test]
async fn triggers_are_there_while_migrate_waits_between_tables_and_functions() -> Result<()> {
    const TRIGGERS: &str = "select t.tgrelid::regclass || ' ' || t.tgname from pg_trigger t
         where not t.tgisinternal order by 1";
    let db = Database::empty().await?;
    let mut reader = db.session().await?;
    install(&mut reader, "0.2.0").await?;
    let before: Vec<String> = sqlx::query_scalar(TRIGGERS).fetch_all(&db.owner).await?;
    // Only what comes after all incremental files wants it for itself.
    sqlx::raw_sql("begin; select from devart_private.idempotent_files")
        .execute(&mut reader)
        .await?;
    let url = db.url();
    let migrating = std::thread::spawn(move || Runtime::new()?.block_on(migrate(&url)));
    eventually("migrate waits for the reader", async || {
        sqlx::query(
            "select from pg_locks l join pg_database d on d.oid = l.database
             where d.datname = current_database() and not l.granted
               and l.relation = 'devart_private.idempotent_files'::regclass",
        )
        .fetch_optional(&db.owner)
        .await
        .ok()?
    })
    .await;
    let meanwhile: Vec<String> = sqlx::query_scalar(TRIGGERS).fetch_all(&db.owner).await?;
    sqlx::raw_sql("commit").execute(&mut reader).await?;
    migrating.join().expect("it does not panic")?;

    let missing: Vec<&String> = before.iter().filter(|it| !meanwhile.contains(it)).collect();
    assert!(missing.is_empty(), "{missing:#?}");
    assert_like_a_fresh_one(&db).await
}

#[tokio::test]
async fn user_view_that_blocks_the_upgrade_is_named() -> Result<()> {
    let db = Database::empty().await?;
    let mut session = db.session().await?;
    install(&mut session, "0.2.0").await?;
    sqlx::raw_sql("create view public.my_money as select * from devart.service_status")
        .execute(&mut session)
        .await?;
    let error = migrate(&db.url()).await.expect_err("it is in the way");
    let named = "view my_money depends on view devart.service_status: drop your dependent objects";
    assert!(format!("{error:#}").contains(named), "{error:#}");
    Ok(())
}

#[tokio::test]
async fn rows_that_are_no_longer_valid_can_end_or_be_changed() -> Result<()> {
    let db = Database::empty().await?;
    db.writes_money();
    let mut session = db.session().await?;
    install(&mut session, "0.1.0").await?;
    sqlx::raw_sql(ROWS).execute(&mut session).await?;
    migrate(&db.url()).await?;

    assert_eq!(status(&db, "no number").await?, "FAILED");
    let told: Vec<String> = sqlx::query_scalar(
        "select e.detail ->> 'error' from devart.task_events e
         join devart.tasks t on t.id = e.task_id where t.title = 'no number'",
    )
    .fetch_all(&db.owner)
    .await?;
    assert_eq!(told, ["estimated_cost_usd was no number"]);

    let done = db.maintain().await?;
    assert_eq!(done.get("failed"), None, "{done}");
    for (title, expected) in [
        ("endless", "SCHEDULED"),
        ("nobodys", "TODO"),
        ("stuck", "TODO"),
    ] {
        assert_eq!(status(&db, title).await?, expected, "{title}");
    }
    // Each of these rows can be changed.
    for (change, rows) in [
        (
            "update devart_private.agent_api_keys set revoked_at = now()",
            2,
        ),
        ("update devart.approvals set last_vote_at = now()", 1),
        ("update devart.tasks set title = title || '.'", 8),
    ] {
        let changed = sqlx::query(change).execute(&db.owner).await?;
        assert_eq!(changed.rows_affected(), rows, "{change}");
    }
    let never_ends: Vec<bool> = sqlx::query_scalar(
        "select expires_at is null from devart_private.agent_api_keys order by key_id",
    )
    .fetch_all(&db.owner)
    .await?;
    assert_eq!(never_ends, [true, false]);
    let prices: Vec<(String, String)> = sqlx::query_as(
        "select unit, (effective_from at time zone 'UTC')::date::text from devart.service_prices",
    )
    .fetch_all(&db.owner)
    .await?;
    assert_eq!(prices, [("token".to_owned(), "1970-01-01".to_owned())]);
    Ok(())
}

#[tokio::test]
async fn history_and_ledger_keep_their_rows_and_take_new_ones() -> Result<()> {
    const FIRST: &str = "select (select count(*) from devart_private.task_events_first),
        (select count(*) from devart_private.charges_first), (select max(id) from devart.task_events)";
    let db = Database::empty().await?;
    db.writes_money();
    let mut session = db.session().await?;
    install(&mut session, "0.1.0").await?;
    sqlx::raw_sql(ROWS).execute(&mut session).await?;
    migrate(&db.url()).await?;

    let (events, charges, last): (i64, i64, i64) =
        sqlx::query_as(FIRST).fetch_one(&db.owner).await?;
    assert_eq!((events, charges), (4, 4));
    let spent: String = sqlx::query_scalar("select sum(amount_usd)::text from devart.charges")
        .fetch_one(&db.owner)
        .await?;
    assert_eq!(spent, "3.000000", "what was no number counts nothing");
    let agent = db.agent(&[]).await?;
    claim(&db.owner, agent.id).await?.context("a task to do")?;
    let (more, _, next): (i64, i64, i64) = sqlx::query_as(FIRST).fetch_one(&db.owner).await?;
    assert!(more > events, "the claim is in the history");
    assert_eq!(next - last, more - events, "numbers go on where they ended");
    Ok(())
}

async fn install(session: &mut PgConnection, version: &str) -> Result<()> {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("upgrade/{version}.sql.gz"));
    let unpacked = Command::new("gzip").arg("-dc").arg(&file).output()?;
    ensure!(unpacked.status.success(), "unpacking {}", file.display());
    // The rows were dumped on PostgreSQL 15. From 17 on, a partition inherits the identity column.
    let mut script = String::new();
    for line in String::from_utf8(unpacked.stdout)?.split_inclusive('\n') {
        if line.starts_with("INSERT INTO devart_private.task_events_") {
            script += &line.replacen(" VALUES", " OVERRIDING SYSTEM VALUE VALUES", 1);
        } else {
            script += line;
        }
    }
    sqlx::raw_sql(AssertSqlSafe(script))
        .execute(session)
        .await?;
    Ok(())
}

async fn assert_like_a_fresh_one(db: &Database) -> Result<()> {
    let fresh = snapshot::catalog(&Database::create().await?.owner).await?;
    let upgraded = snapshot::catalog(&db.owner).await?;
    let fresh: BTreeSet<String> = fresh.into_iter().collect();
    let upgraded: BTreeSet<String> = upgraded.into_iter().collect();
    let differences: Vec<&String> = fresh.symmetric_difference(&upgraded).collect();
    assert!(differences.is_empty(), "{differences:#?}");
    Ok(())
}

async fn value(db: &Database, query: &str) -> Result<Value> {
    let query = AssertSqlSafe(format!("select to_jsonb(({query}))"));
    Ok(sqlx::query_scalar(query).fetch_one(&db.owner).await?)
}

async fn title(db: &Database, task_id: uuid::Uuid) -> sqlx::Result<String> {
    sqlx::query_scalar("select title from devart.tasks where id = $1")
        .bind(task_id)
        .fetch_one(&db.owner)
        .await
}

async fn status(db: &Database, title: &str) -> sqlx::Result<String> {
    sqlx::query_scalar("select status::text from devart.tasks where title = $1")
        .bind(title)
        .fetch_one(&db.owner)
        .await
}
