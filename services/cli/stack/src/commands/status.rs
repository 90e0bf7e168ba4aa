//! `devart status`: the health of each part.

use anyhow::{Context, Result, bail};
use devart_common::installation::Installation;
use devart_common::layout::Layout;
use devart_operator::commands::stop;
use devart_operator::target::Target;
use sqlx::{Connection, PgConnection};

use crate::deployment;
use crate::health::{self, PartHealth};

/// Prints one line per part, per stop and per service that is put off; an error when a part is not
/// well.
pub async fn run(layout: &Layout) -> Result<()> {
    let parts = health::all(layout).await?;
    report(&parts, Installation::open(layout)?.database_url()?).await
}

/// The same outside a clone, for the database of `DATABASE_URL`.
pub async fn run_deployed() -> Result<()> {
    let target = Target::find()?;
    report(&deployment::health::all(&target).await?, &target.url).await
}

async fn report(parts: &[PartHealth], database_url: &str) -> Result<()> {
    for part in parts {
        match &part.outcome {
            Ok(what) => say!("  {:<15} ok      {what}", part.name),
            Err(error) => say!("  {:<15} FAILED  {error:#}", part.name),
        }
    }
    // A database that cannot be asked has its line above.
    let _ = what_waits(database_url).await;
    if parts.iter().any(|part| part.outcome.is_err()) {
        bail!("some parts are unhealthy; run `devart doctor` for fixes");
    }
    Ok(())
}

/// Says what people have stopped, and which services are put off until their provider serves again.
async fn what_waits(database_url: &str) -> Result<()> {
    let mut connection = health::connect(database_url).await?;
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
         order by s.deferred_until
         limit 20",
    )
    .fetch_all(connection)
    .await
    .context("listing deferred services")
}
