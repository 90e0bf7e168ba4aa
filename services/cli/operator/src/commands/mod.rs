//! One file for each command that does more than call a module.

pub mod agent;
pub mod approval;
pub mod assign;
pub mod audit;
pub mod backup;
pub mod budget;
pub mod call;
pub mod campaign;
pub mod checkout;
pub mod config;
pub mod costs;
pub mod erase;
pub mod github;
pub mod group;
pub mod key;
pub mod knowledge;
pub mod limit;
pub mod login;
pub mod marketplace;
pub mod migrate;
pub mod model;
pub mod outbox;
pub mod policy;
pub mod project;
mod proposal;
pub mod recovery;
pub mod repo;
pub mod restore;
pub mod retention;
pub mod sandbox;
pub mod schedule;
pub mod service;
pub mod service_account;
pub mod settings;
pub mod share;
pub mod slack;
pub mod stop;
pub mod task;
pub mod telegram;
pub mod token;
pub mod tool;
pub mod user;
pub mod webhook;
pub mod whoami;
pub mod why;
pub mod workflow;

use anyhow::Result;
use sqlx::PgConnection;

use crate::target::Target;

/// Connects to the database of [`Target::find`], for a command that only reads.
async fn connect() -> Result<PgConnection> {
    Target::find()?.connect_to_project().await
}

/// Connects and says which database it is, for a command that changes something.
async fn connect_to_change() -> Result<PgConnection> {
    let target = Target::find()?;
    let connection = target.connect_to_project().await?;
    target.announce()?;
    Ok(connection)
}

/// Calls [`connect`] or [`connect_to_change`], depending on `is_read_only`.
async fn connect_for(is_read_only: bool) -> Result<PgConnection> {
    match is_read_only {
        true => connect().await,
        false => connect_to_change().await,
    }
}
