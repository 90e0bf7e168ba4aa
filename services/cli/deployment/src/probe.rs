//! Health probes for the database and the services.

use std::time::Duration;

use anyhow::{Context, Result, bail};
use devart_common::database;
use devart_kit::http_client;
use sqlx::{Connection, PgConnection};

/// The timeout of one probe.
const TIMEOUT: Duration = Duration::from_secs(3);

/// The server's password differs from the one in `.devart/env`. `devart up` fixes this.
#[derive(Debug)]
pub struct WrongPassword;

impl std::fmt::Display for WrongPassword {
    fn fmt(&self, f: &mut std::fmt::Formatter) -> std::fmt::Result {
        f.write_str("its password differs from the one in .devart/env")
    }
}

impl std::error::Error for WrongPassword {}

/// The health of one part of an installation.
#[derive(Debug)]
pub struct PartHealth {
    /// The part's name.
    pub name: &'static str,
    /// Its status text, or the reason why it is unhealthy.
    pub outcome: Result<String>,
}

/// The server's version.
pub async fn postgres(database_url: &str) -> Result<String> {
    let mut connection = connect(database_url).await?;
    let version: String = sqlx::query_scalar("select current_setting('server_version')")
        .fetch_one(&mut connection)
        .await
        .context("reading the server's version")?;
    connection.close().await.context("closing the connection")?;
    Ok(format!("PostgreSQL {version}"))
}

/// Connects with a timeout.
pub async fn connect(database_url: &str) -> Result<PgConnection> {
    const INVALID_PASSWORD: &str = "28P01";
    let connected = tokio::time::timeout(TIMEOUT, database::connect(database_url)).await;
    connected.context("timed out")?.map_err(|error| {
        let refused = error.downcast_ref::<sqlx::Error>();
        let refused = refused.and_then(|it| it.as_database_error()?.code());
        if refused.as_deref() == Some(INVALID_PASSWORD) {
            return WrongPassword.into();
        }
        error
    })
}

/// Whether the database has every migration.
pub async fn migrations(database_url: &str) -> Result<String> {
    match tokio::time::timeout(TIMEOUT, devart_migrate::outstanding(database_url))
        .await
        .context("timed out")??
    {
        0 => Ok("current".to_owned()),
        count => bail!("{count} not applied"),
    }
}

/// The base URL of a service on this machine.
pub fn local_url(port: u16) -> String {
    format!("http://127.0.0.1:{port}")
}

/// Checks a service's `/readyz`: its dependencies are available and the database is migrated.
pub async fn ready(url: &str) -> Result<String> {
    let client = http_client::toward(url)?
        .timeout(TIMEOUT)
        .build()
        .context("creating an HTTP client")?;
    let answer = client
        .get(format!("{url}/readyz"))
        .send()
        .await
        .with_context(|| format!("no response from {url}"))?;
    if !answer.status().is_success() {
        bail!(
            "not ready: {} {}",
            answer.status(),
            answer.text().await.unwrap_or_default()
        );
    }
    Ok(format!("ready at {url}"))
}
