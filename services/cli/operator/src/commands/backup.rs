//! `devart backup`: the database and the roles that it needs, in a new folder.

use std::fs::DirBuilder;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use clap::Args;
use sqlx::{Connection, PgConnection};

use crate::postgres_tools::Tool;
use crate::target::Target;

/// The script that creates the roles and the extension.
pub(super) const ROLES_FILE: &str = "roles.sql";
/// The output of `pg_dump --format=custom`.
pub(super) const DUMP_FILE: &str = "database.dump";

/// The arguments of `devart backup`.
#[derive(Debug, Args)]
pub struct Backup {
    /// A folder that does not exist yet
    folder: PathBuf,
    /// A superuser's connection string; by default DATABASE_URL, or this clone's database
    #[arg(long)]
    database_url: Option<String>,
}

/// Writes a consistent backup while devart keeps running.
pub async fn run(it: Backup) -> Result<()> {
    let target = Target::given_or_found(it.database_url)?;
    let mut db = target.connect().await?;
    let database = target.describe()?;
    ensure!(
        has_devart(&mut db).await?,
        "devart is not installed in {database}"
    );
    let roles = roles(&mut db).await?;
    let pg_dump = Tool::for_server("pg_dump", &mut db).await?;
    db.close().await.context("closing the connection")?;

    let folder = it.folder.display();
    ensure!(
        !it.folder.exists(),
        "{folder} already exists; name a new folder"
    );
    std::fs::create_dir_all(it.folder.parent().unwrap_or(Path::new("")))
        // A backup contains password hashes and everything that agents have read.
        .and_then(|()| DirBuilder::new().mode(0o700).create(&it.folder))
        .with_context(|| format!("creating {folder}"))?;
    if let Err(error) = write(&it.folder, &pg_dump, &target.url, &roles) {
        let _ = std::fs::remove_dir_all(&it.folder);
        return Err(error);
    }
    say!("Backed up {database} to {folder}");
    say!("To restore it: devart restore {folder}");
    Ok(())
}

/// The content of [`ROLES_FILE`] for this database.
pub(super) async fn roles(db: &mut PgConnection) -> Result<String> {
    let script = sqlx::query_scalar(include_str!("backup.sql")).fetch_one(db);
    script
        .await
        .context("reading the roles, which needs a superuser")
}

fn write(folder: &Path, pg_dump: &Tool, url: &str, roles: &str) -> Result<()> {
    let dump = folder.join(DUMP_FILE);
    pg_dump.run(
        url,
        &["--format=custom".as_ref(), "--file".as_ref(), dump.as_ref()],
    )?;
    // Written last, so that restore refuses a backup that was interrupted.
    let file = folder.join(ROLES_FILE);
    std::fs::write(&file, roles)
        .and_then(|()| std::fs::File::open(&file)?.sync_all())
        .with_context(|| format!("writing {}", file.display()))
}

async fn has_devart(db: &mut PgConnection) -> sqlx::Result<bool> {
    let sql = "select to_regclass('devart_private.migrations') is not null";
    sqlx::query_scalar(sql).fetch_one(db).await
}
