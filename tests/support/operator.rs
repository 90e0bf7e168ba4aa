//! Who makes and drops the databases of the tests, over connections that stay: a psql for each would be
//! a process and a login of its own.

use std::sync::OnceLock;
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result};
use sqlx::PgPool;
use sqlx::postgres::PgPoolOptions;
use tokio::runtime::Runtime;

use super::{cluster, leftovers};

/// No test needs its database for so long, however busy the machine is.
const LONGEST_TEST: Duration = Duration::from_secs(30 * 60);

/// Each test has a runtime that ends with it, so this one is another.
fn runtime() -> &'static Runtime {
    static RUNTIME: OnceLock<Runtime> = OnceLock::new();
    RUNTIME.get_or_init(|| Runtime::new().expect("a runtime"))
}

fn pool() -> &'static PgPool {
    static POOL: OnceLock<PgPool> = OnceLock::new();
    POOL.get_or_init(|| {
        let _entered = runtime().enter();
        PgPoolOptions::new()
            .acquire_timeout(Duration::from_secs(120))
            .connect_lazy(&cluster::shared().url("postgres"))
            .expect("the URL of a cluster")
    })
}

/// Copies a database to which nobody is connected.
pub async fn copy(template: &str, name: &str) -> Result<()> {
    // Block by block, as is usual, it takes twice the time and fills the log.
    let sql = format!("create database {name} template {template} strategy file_copy");
    runtime()
        .spawn(run(pool(), sql))
        .await?
        .context("a database")?;
    drop_in_the_end(name);
    Ok(())
}

/// Bounds every loop of a test that asks its database, or a program that needs it: one that goes on
/// for ever fails for want of it.
fn drop_in_the_end(name: &str) {
    let name = name.to_owned();
    runtime().spawn(async move {
        tokio::time::sleep(LONGEST_TEST).await;
        let is_there = "select exists (select from pg_database where datname = $1)";
        let is_there = sqlx::query_scalar(is_there).bind(&name).fetch_one(pool());
        if is_there.await.unwrap_or(false) {
            eprintln!("{name} is dropped under its test, which has gone on for {LONGEST_TEST:?}");
            drop_soon(&name);
        }
    });
}

/// What a test left in its database that it must not; nobody else uses it any more.
pub fn left_in(url: &str, audits_money: bool) -> Vec<String> {
    // The caller's thread may be one of another runtime, which nothing may block on.
    let ask = || runtime().block_on(leftovers::left_in(url, audits_money));
    match thread::scope(|scope| scope.spawn(ask).join()) {
        Ok(Ok(left)) => left,
        Ok(Err(error)) => vec![format!("the audit failed: {error}")],
        Err(_) => vec!["the audit panicked".to_owned()],
    }
}

/// Drops a database and whoever is connected to it. Nobody waits for that.
pub fn drop_soon(name: &str) {
    let (sql, name) = (
        format!("drop database {name} with (force)"),
        name.to_owned(),
    );
    let pool = pool();
    runtime().spawn(async move {
        if let Err(error) = run(pool, sql).await {
            eprintln!("{name} stays behind: {error}");
        }
    });
}

async fn run(pool: &PgPool, sql: String) -> sqlx::Result<()> {
    sqlx::query(sqlx::AssertSqlSafe(sql))
        .execute(pool)
        .await
        .map(drop)
}
