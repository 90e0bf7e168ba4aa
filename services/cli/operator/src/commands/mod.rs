//! One file for each command that does more than call a module.

pub mod agent;
pub mod approval;
pub mod costs;
pub mod github;
pub mod knowledge;
pub mod marketplace;
pub mod migrate;
pub mod model;
pub mod outbox;
pub mod sandbox;
pub mod schedule;
pub mod service_account;
pub mod settings;
pub mod stop;
pub mod telegram;
pub mod token;
pub mod user;
pub mod why;
pub mod workflow;

use anyhow::{Context, Result};
use devart_common::database;
use devart_common::installation::Installation;
use devart_common::layout::Layout;
use sqlx::PgConnection;

/// Connects to this installation's database, or without one to that of `DATABASE_URL`.
async fn connect() -> Result<PgConnection> {
    let installation = Layout::find().and_then(|layout| Installation::open(&layout));
    match (installation, std::env::var("DATABASE_URL")) {
        (Ok(installation), _) => installation.connect().await,
        (Err(_), Ok(url)) => database::connect(&url)
            .await
            .context("connecting to the database of DATABASE_URL"),
        (Err(error), Err(_)) => Err(error.context("no database: DATABASE_URL is not set either")),
    }
}
