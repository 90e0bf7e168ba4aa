//! `devart telegram`: links Telegram users to devart accounts.

use anyhow::{Context, Result};
use clap::Subcommand;
use devart_common::database;
use sqlx::{Connection, PgConnection};

use crate::{names, people};

/// The subcommands of `devart telegram`.
#[derive(Debug, Subcommand)]
pub enum Telegram {
    /// Print the command that a user sends to the bot to link their account
    Link {
        #[arg(value_parser = names::email)]
        email: String,
    },
    /// Unlink a user's Telegram account
    Unlink {
        #[arg(value_parser = names::email)]
        email: String,
    },
}

/// Runs the command on the database.
pub async fn run(command: &Telegram) -> Result<()> {
    let mut connection = super::connect_to_change().await?;
    match command {
        Telegram::Link { email } => link(&mut connection, email).await?,
        Telegram::Unlink { email } => unlink(&mut connection, email).await?,
    }
    connection.close().await.context("closing the connection")
}

async fn link(connection: &mut PgConnection, email: &str) -> Result<()> {
    let id = people::account(connection, email).await?;
    let code: String = sqlx::query_scalar("select code from devart.create_telegram_link_code($1)")
        .bind(id)
        .fetch_one(connection)
        .await
        .map_err(database::explain)
        .context("creating a code")?;
    say!("Within ten minutes, send this to the bot in a private chat: /link {code}");
    Ok(())
}

async fn unlink(connection: &mut PgConnection, email: &str) -> Result<()> {
    let id = people::account(connection, email).await?;
    let was_linked = sqlx::query_scalar("select devart.unlink_telegram($1)")
        .bind(id)
        .fetch_one(connection)
        .await
        .map_err(database::explain)
        .context("removing the link")?;
    match was_linked {
        true => say!("{email} is not linked to Telegram any more"),
        false => say!("{email} was not linked to Telegram"),
    }
    Ok(())
}
