//! `devart status`: the health of each part.

use anyhow::{Context, Result, bail};
use devart_operator::commands::stop;
use devart_operator::target::Target;
use sqlx::{Connection, PgConnection};

use crate::health;
use crate::probe::{self, PartHealth};

/// Reports on the deployment of `DATABASE_URL`.
pub async fn run() -> Result<()> {
    let target = Target::find()?;
    report(&health::all(&target).await?, &target.url).await
}

/// Prints each part, stop and deferred service. Fails if a part is unhealthy.
pub async fn report(parts: &[PartHealth], database_url: &str) -> Result<()> {
    for part in parts {
        match &part.outcome {
            Ok(what) => say!("  {:<15} ok      {what}", part.name),
            Err(error) => say!("  {:<15} FAILED  {error:#}", part.name),
        }
    }
    // An unreachable database was already reported above.
    let _ = what_waits(database_url).await;
    if parts.iter().any(|part| part.outcome.is_err()) {
        bail!("some parts are unhealthy; run `devart doctor` for fixes");
    }
    Ok(())
}

/// Prints the stops and pauses in force, and the services deferred until their provider recovers.
async fn what_waits(database_url: &str) -> Result<()> {
    let mut connection = probe::connect(database_url).await?;
    stop::still_stopped(&mut connection).await?;
    for service in deferred_services(&mut connection).await? {
        say!("  {:<15} waits   {service}", "service");
    }
    connection.close().await.context("closing the connection")
}

async fn deferred_services(connection: &mut PgConnection) -> Result<Vec<String>> {
    sqlx::query_scalar(
        "select format('%s until %s UTC', s.name, date_trunc('second', s.deferred_until at time zone 'UTC'))
         from devart.service_registry s
         where s.deferred_until > now()
         order by s.deferred_until",
    )
    .fetch_all(connection)
    .await
    .context("listing deferred services")
}
