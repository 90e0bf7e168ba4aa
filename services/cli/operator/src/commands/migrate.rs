//! `devart migrate`: brings a database to the current schema.

use anyhow::Result;

use crate::target::Target;

/// Migrates the named database, that of `DATABASE_URL`, or this clone's.
pub async fn run(database_url: Option<String>) -> Result<()> {
    let target = Target::given_or_found(database_url)?;
    target.announce()?;
    let report = devart_migrate::migrate(&target.url).await?;
    for name in &report.applied {
        say!("  applied {name}");
    }
    say!(
        "extension pg_devart {}, {} incremental files applied, {} idempotent files run",
        report.extension,
        report.applied.len(),
        report.idempotent
    );
    Ok(())
}
