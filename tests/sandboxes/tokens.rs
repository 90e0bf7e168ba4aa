//! The program in a sandbox shows who it is by a token that is good once.

use anyhow::{Context, Result};
use futures::future::try_join_all;
use serde_json::json;
use sqlx::{Connection, FromRow, PgConnection};
use uuid::Uuid;

use super::World;
use crate::support::queue::{complete, expire_lease};
use crate::support::sandboxes::request;
use crate::support::{Database, run_sql, sqlstate};

/// Whom a token is for.
#[derive(Debug, FromRow)]
struct Identity {
    agent_id: Uuid,
    key_id: Option<String>,
    task_id: Uuid,
    lease_token: Uuid,
    sandbox_id: Uuid,
    next_token: String,
}

/// What the API does with a token.
async fn exchange(db: &Database, token: &str) -> Result<Option<Identity>> {
    exchange_as(db, token, None).await
}

/// The same for who has given a key.
async fn exchange_as(db: &Database, token: &str, key: Option<&str>) -> Result<Option<Identity>> {
    let mut login = PgConnection::connect(&db.authenticator_url()).await?;
    let exchange = sqlx::query_as("select * from devart_private.exchange_sandbox_token($1, $2)");
    let exchange = exchange.bind(token).bind(key);
    Ok(exchange.fetch_optional(&mut login).await?)
}

/// A session with the claims that the API signs then.
async fn session(db: &Database, identity: &Identity) -> Result<PgConnection> {
    let claims = json!({
        "sub": identity.agent_id, "role": "devart_agent", "task_id": identity.task_id,
        "attempt": 1, "lease_token": identity.lease_token, "sandbox_id": identity.sandbox_id,
    });
    let mut session = PgConnection::connect(&db.authenticator_url()).await?;
    let set = format!(
        "select set_config('role', 'devart_agent', false),
            set_config('request.jwt.claims', '{claims}', false)"
    );
    run_sql(&mut session, set).await?;
    Ok(session)
}

#[tokio::test]
async fn token_is_single_use_and_yields_its_successor() -> Result<()> {
    let mut world = World::create().await?;
    let id = world.running().await?;
    let first = world.runner.token(id).await?.context("a token")?;
    // The first one never arrived.
    let second = world.runner.token(id).await?.context("another token")?;
    let db = &world.db;
    assert!(exchange(db, &first).await?.is_none());
    let identity = exchange(db, &second).await?.context("whom it is for")?;
    assert_eq!(identity.agent_id, world.agent.id);
    assert_eq!(identity.task_id, world.held.task_id);
    assert_eq!(identity.lease_token, world.held.lease_token);
    assert_eq!((identity.sandbox_id, &identity.key_id), (id, &None));
    assert!(exchange(db, &second).await?.is_none());
    assert!(exchange(db, "nonsense").await?.is_none());
    assert_eq!(world.runner.token(id).await?, None);
    assert!(exchange(db, &identity.next_token).await?.is_some());
    Ok(())
}

#[tokio::test]
async fn token_exchange_is_idempotent_for_a_minute() -> Result<()> {
    const KEY: Option<&str> = Some("a key that nobody else knows");
    let mut world = World::create().await?;
    let id = world.running().await?;
    let token = world.runner.token(id).await?.context("a token")?;
    let db = &world.db;
    // Doubled on their way, all at once.
    let answers = try_join_all((0..16).map(|_| exchange_as(db, &token, KEY))).await?;
    let answers: Vec<Identity> = answers.into_iter().flatten().collect();
    assert_eq!(answers.len(), 16);
    let next = &answers[0].next_token;
    assert!(answers.iter().all(|it| it.next_token == *next));
    // The token lies in a file, the key does not.
    for key in [None, Some("a key that somebody else knows")] {
        assert!(exchange_as(db, &token, key).await?.is_none(), "{key:?}");
    }
    let later = "update devart_private.sandbox_identities
        set exchanged_at = exchanged_at - interval '61 s'";
    run_sql(&mut db.session().await?, later.to_owned()).await?;
    assert!(exchange_as(db, &token, KEY).await?.is_none());
    assert!(exchange_as(db, next, KEY).await?.is_some());
    Ok(())
}

#[tokio::test]
async fn sandbox_token_works_until_its_lease_or_sandbox_ends() -> Result<()> {
    for end in ["the task", "the lease", "the sandbox", "a stop"] {
        let mut world = World::create().await?;
        let id = world.running().await?;
        let token = world.runner.token(id).await?.context("a token")?;
        let db = &world.db;
        let identity = exchange(db, &token).await?.context("whom it is for")?;
        let mut inside = session(db, &identity).await?;
        let act = format!(
            "select devart.create_task('child', parent_task_id => '{}')",
            world.held.task_id
        );
        run_sql(&mut inside, act.clone()).await?;
        match end {
            "the task" => drop(complete(&db.owner, &world.held).await?),
            "the lease" => expire_lease(&db.owner, world.held.task_id).await?,
            "a stop" => {
                let stop = "select devart.emergency_stop('why')".to_owned();
                run_sql(&mut db.session().await?, stop).await?;
            }
            _ => {
                let terminate = format!("select devart.terminate_sandbox('{id}')");
                run_sql(&mut db.session().await?, terminate).await?;
            }
        }
        assert_eq!(sqlstate(&run_sql(&mut inside, act).await), "42501", "{end}");
        assert!(exchange(db, &identity.next_token).await?.is_none(), "{end}");
    }
    Ok(())
}

/// What a cluster says of when a sandbox began is by the cluster's clock.
#[tokio::test]
async fn each_sandbox_start_gets_a_token_despite_clock_skew() -> Result<()> {
    let mut world = World::create().await?;
    let mut session = world.db.session_as(world.agent.caller()).await?;
    let id = request(&mut session, json!({"task_id": world.held.task_id})).await?;
    for _ in 0..2 {
        world.runner.sees(id, "PROVISIONING").await?;
        let token = world.runner.token(id).await?.context("a token")?;
        let identity = exchange(&world.db, &token).await?;
        let next = identity.context("whom it is for")?.next_token;
        let begun = json!([{"id": id, "phase": "RUNNING", "started_at": "2999-01-01T00:00:00Z"}]);
        world.runner.report(begun).await?;
        assert_eq!(world.runner.token(id).await?, None, "it has shown itself");
        assert!(exchange(&world.db, &next).await?.is_some());
        let awakened = "update devart.agent_sandboxes set status = 'SUSPENDED';
                        update devart.agent_sandboxes set status = 'PROVISIONING'";
        run_sql(&mut world.db.session().await?, awakened.to_owned()).await?;
    }
    Ok(())
}

#[tokio::test]
async fn sandbox_without_a_task_gets_no_token() -> Result<()> {
    let mut world = World::create().await?;
    let id = world.running_for_no_task().await?;
    assert_eq!(world.runner.token(id).await?, None);
    assert_eq!(world.runner.token(Uuid::now_v7()).await?, None);
    Ok(())
}

#[tokio::test]
async fn access_to_a_sandbox_token_requires_the_right_to_issue_agent_keys() -> Result<()> {
    let mut world = World::create().await?;
    let sandbox = world.running().await?;
    let for_the_task = json!({"agent_id": world.agent.id, "task_id": world.held.task_id});
    for (scopes, expected) in [
        (&["agents"][..], "42501"),
        (&["agents", "tasks"], "42501"),
        (&["agents", "money"], "42501"),
        (&["agents", "tasks", "money"], "ok"),
    ] {
        let script = world.db.account("supervisor", scopes).await?;
        let mut session = world.db.session_as(script.caller()).await?;
        let asked = request(&mut session, for_the_task.clone()).await;
        assert_eq!(sqlstate(&asked), expected, "{scopes:?}");
        for action in ["exec", "read", "write", "logs"] {
            let sql = format!("select devart.use_sandbox('{sandbox}', '{action}')");
            let used = run_sql(&mut session, sql).await;
            assert_eq!(sqlstate(&used), expected, "{scopes:?}: {action}");
        }
    }
    Ok(())
}
