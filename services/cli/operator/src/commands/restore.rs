//! `devart restore`: a backup becomes a working database, also on a new server.
//!
//! The backup is restored and migrated under a temporary name, and then renamed. Until then nothing
//! changes for the services, and a failure leaves the existing database as it is.

mod replaced;

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use clap::Args;
use devart_common::{database, random};
use devart_core::libpq_url;
use sqlx::{AssertSqlSafe, Connection, PgConnection};

use super::backup::{self, DUMP_FILE, ROLES_FILE};
use super::recovery;
use crate::postgres_tools::Tool;
use crate::target::Target;

/// The arguments of `devart restore`.
#[derive(Debug, Args)]
pub struct Restore {
    /// A folder that `devart backup` wrote, or a file that `pg_dump --format=custom` wrote
    folder: PathBuf,
    /// Replace a database that has tables; it is disconnected and kept under another name
    #[arg(long)]
    replace: bool,
    /// Nothing has happened since the backup, as in a move: do not pause unfinished work
    #[arg(long)]
    nothing_happened: bool,
    /// A superuser's connection string; by default DATABASE_URL, or this clone's database
    #[arg(long)]
    database_url: Option<String>,
}

/// Creates the missing roles, restores the database and migrates it.
pub async fn run(it: Restore) -> Result<()> {
    let folder = it.folder.display();
    let is_backup = [ROLES_FILE, DUMP_FILE]
        .iter()
        .all(|file| it.folder.join(file).is_file());
    let is_dump = it.folder.is_file();
    ensure!(
        is_backup || is_dump,
        "{folder} is not a complete backup: expected a folder with {ROLES_FILE} and {DUMP_FILE}, \
         as `devart backup` writes it, or a file from `pg_dump --format=custom`"
    );
    let target = Target::given_or_found(it.database_url)?;
    target.announce()?;
    let options = database::options(&target.url)?;
    let name = options.get_database().unwrap_or(options.get_username());
    let other = if name == "postgres" {
        "template1"
    } else {
        "postgres"
    };
    let server = database::connect(&with_database(&target.url, other)?).await;
    let mut server = server.context("could not connect to the database server")?;
    let exists = exists(&mut server, name).await?;
    let has_tables = exists && has_tables(&target).await?;
    ensure!(
        !has_tables || it.replace,
        "the database {name} is not empty; add --replace to put the backup in its place and keep \
         it under another name, or name a new database in DATABASE_URL"
    );

    let suffix = random::word(8).to_lowercase();
    let (staged, kept) = (
        format!("devart_restoring_{suffix}"),
        format!("devart_replaced_{suffix}"),
    );
    let create = format!("create database {staged} template template0 encoding 'UTF8'");
    execute(&mut server, create.clone())
        .await
        .context("creating a database")?;
    let restored = async {
        let url = with_database(&target.url, &staged)?;
        if is_dump {
            let extension = extension_of(&it.folder, &mut server).await?;
            let roles = extension + &standard_roles(&url).await?;
            execute(&mut server, format!("drop database {staged} with (force)")).await?;
            execute(&mut server, create).await?;
            fill(&url, roles, &it.folder).await?;
        } else {
            let roles = std::fs::read_to_string(it.folder.join(ROLES_FILE));
            let roles = roles.with_context(|| format!("reading {ROLES_FILE}"))?;
            fill(&url, roles, &it.folder.join(DUMP_FILE)).await?;
        }
        let old = match has_tables && !it.nothing_happened {
            true => Some(target.connect().await?),
            false => None,
        };
        let prepare = async || match it.nothing_happened {
            true => Ok(None),
            false => recover(&url, old).await.map(Some),
        };
        rename(&mut server, &staged, name, exists.then_some(&kept), prepare).await
    };
    let recovered = match restored.await {
        Ok(recovered) => recovered,
        Err(error) => {
            let _ = execute(&mut server, format!("drop database {staged} with (force)")).await;
            return Err(error.context(format!("{name} is unchanged")));
        }
    };
    say!("Restored {folder} into the database {name}.");
    if let Some((status, lines)) = recovered {
        for line in lines {
            say!("{line}");
        }
        status.print();
    }
    if is_dump {
        say!("A dump has no passwords. On a new server, set those of the logins with devart init.");
    }
    if exists {
        say!("The previous database is kept. To delete it: DROP DATABASE {kept};");
    }
    if target.is_of_clone() {
        say!("Restart the services: devart down && devart up");
    }
    server.close().await.context("closing the connection")
}

/// Pauses the restored work and repeats the revocations of `old`, whose other sessions it ends
/// first. Returns the recovery status and the lines of a report.
async fn recover(url: &str, old: Option<PgConnection>) -> Result<(recovery::Status, Vec<String>)> {
    let mut db = database::connect(url).await?;
    let mut lines = Vec::new();
    if let Some(mut old) = old {
        let disconnect = "select pg_terminate_backend(pid, 5000) from pg_stat_activity
            where datname = current_database() and pid <> pg_backend_pid()";
        sqlx::query(disconnect).execute(&mut old).await?;
        lines = replaced::carry_over(&mut old, &mut db).await?;
        let _ = old.close().await;
    }
    let paused = recovery::begin(&mut db).await;
    paused.context("pausing the restored work")?;
    let status = recovery::Status::of(&mut db).await?;
    db.close().await.context("closing the connection")?;
    Ok((status, lines))
}

/// Returns the statement that creates the extension at the version of a dump. The dump does not
/// name the version, but its grants and views refer to that version's functions.
async fn extension_of(dump: &Path, server: &mut PgConnection) -> Result<String> {
    let migrations = Tool::for_server("pg_restore", server)
        .await?
        .run_offline(&[
            "--data-only".as_ref(),
            "--schema=devart_private".as_ref(),
            "--table=migrations".as_ref(),
            "--file=-".as_ref(),
            std::path::absolute(dump)?.as_ref(),
        ])?;
    Ok(match devart_migrate::release_of(&migrations)? {
        Some(version) => format!("create extension pg_devart version '{version}';"),
        None => "create extension pg_devart;".to_owned(),
    })
}

/// A dump has no roles. Installs devart in an empty database, and returns the script for its roles.
async fn standard_roles(url: &str) -> Result<String> {
    devart_migrate::migrate(url).await?;
    let mut db = database::connect(url).await?;
    let roles = backup::roles(&mut db).await?;
    db.close().await.context("closing the connection")?;
    Ok(roles)
}

async fn fill(url: &str, roles: String, dump: &Path) -> Result<()> {
    let mut db = database::connect(url).await?;
    execute(&mut db, roles)
        .await
        .context("creating the roles and the extension pg_devart")?;
    let pg_restore = Tool::for_server("pg_restore", &mut db).await?;
    restore_dump(&pg_restore, url, &std::path::absolute(dump)?)?;
    execute(&mut db, devart_migrate::OWNERSHIP.to_owned())
        .await
        .context("restoring the owner of the extension's functions")?;
    devart_migrate::migrate(url).await?;
    // A dump has no statistics, and plans made without them read whole tables.
    execute(&mut db, "analyze".to_owned())
        .await
        .context("analyzing")?;
    db.close().await.context("closing the connection")
}

/// Restores everything but the schema `devart`, which came with the extension.
fn restore_dump(pg_restore: &Tool, url: &str, dump: &Path) -> Result<()> {
    let contents = pg_restore.run_offline(&["--list".as_ref(), dump.as_ref()])?;
    // Otherwise the dump of any other database would become an empty installation.
    ensure!(
        contents.contains(" TABLE DATA devart_private migrations "),
        "{} is not a complete dump of a devart database",
        dump.display()
    );
    let entries = contents.split_inclusive('\n');
    let entries: String = entries
        .filter(|it| !it.contains(" SCHEMA - devart "))
        .collect();
    let list = std::env::temp_dir().join(format!("devart-restore-{}", random::word(16)));
    std::fs::write(&list, entries).with_context(|| format!("writing {}", list.display()))?;
    let arguments = [
        "--exit-on-error".as_ref(),
        "--use-list".as_ref(),
        list.as_ref(),
        dump.as_ref(),
    ];
    let restored = pg_restore.run(url, &arguments);
    let _ = std::fs::remove_file(&list);
    restored.map(drop)
}

/// Renames the restored database to its final name, and the existing database to `kept`. `prepare`
/// runs once the existing database no longer accepts connections.
async fn rename<T>(
    server: &mut PgConnection,
    staged: &str,
    name: &str,
    kept: Option<&str>,
    prepare: impl AsyncFnOnce() -> Result<T>,
) -> Result<T> {
    let quoted = format!("\"{}\"", name.replace('"', "\"\""));
    let mut renames = format!("alter database {staged} rename to {quoted};");
    let Some(kept) = kept else {
        let prepared = prepare().await?;
        execute(server, renames).await?;
        return Ok(prepared);
    };
    renames.insert_str(0, &format!("alter database {quoted} rename to {kept};"));
    let allow = |name: &str, is_allowed: bool| {
        format!("alter database {name} allow_connections {is_allowed};")
    };
    execute(server, allow(&quoted, false)).await?;
    let renamed = async {
        let prepared = prepare().await?;
        sqlx::query(
            "select pg_terminate_backend(pid, 5000) from pg_stat_activity where datname = $1",
        )
        .bind(name)
        .execute(&mut *server)
        .await?;
        // The statements are sent together, so they run in one transaction.
        execute(server, renames + &allow(kept, true)).await?;
        anyhow::Ok(prepared)
    };
    let renamed = renamed.await;
    if renamed.is_err() {
        execute(server, allow(&quoted, true)).await?;
    }
    renamed.context("renaming the databases")
}

async fn exists(server: &mut PgConnection, name: &str) -> sqlx::Result<bool> {
    let sql = "select exists (select from pg_database where datname = $1)";
    sqlx::query_scalar(sql).bind(name).fetch_one(server).await
}

async fn has_tables(target: &Target) -> Result<bool> {
    let mut db = target.connect().await?;
    let sql = "select exists (select from pg_stat_user_tables)";
    let has_tables = sqlx::query_scalar(sql).fetch_one(&mut db).await?;
    db.close().await.context("closing the connection")?;
    Ok(has_tables)
}

/// The same server and login with another database, whose name needs no escaping.
fn with_database(url: &str, name: &str) -> Result<String> {
    let url = libpq_url::rewrite(url)?;
    let separator = if url.contains('?') { '&' } else { '?' };
    Ok(libpq_url::rewrite(&format!(
        "{url}{separator}dbname={name}"
    ))?)
}

async fn execute(db: &mut PgConnection, script: String) -> sqlx::Result<()> {
    sqlx::raw_sql(AssertSqlSafe(script))
        .execute(db)
        .await
        .map(drop)
}
