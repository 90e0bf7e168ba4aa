//! `devart service-account`: service accounts and their keys.

mod through_api;

use anyhow::{Context, Result};
use clap::{Args, Subcommand, ValueEnum};
use devart_common::database;
use serde_json::Value;
use sqlx::{Connection, PgConnection};
use time::OffsetDateTime;
use uuid::Uuid;

use crate::lists;
use crate::names;
use crate::people::Role;
use crate::remote::Remote;
use crate::table::Format;

/// The subcommands of `devart service-account`.
#[derive(Debug, Subcommand)]
pub enum ServiceAccount {
    /// Create a service account and print its key, which is shown only once
    Add(Add),
    /// List service accounts, their active keys, and why any is broken
    List(Format),
    /// Take over an account, so that its keys keep working when their issuer leaves
    Adopt(Named),
    /// Create a second key; the old key works until it is revoked
    Rotate(Named),
    /// Revoke a key immediately
    Revoke(Revoke),
    /// Delete a service account and revoke its keys
    Remove(Named),
}

/// An area that a service account may change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Scope {
    Tasks,
    /// Agents. Registering one also needs the scopes tasks and money, which its key grants
    Agents,
    /// Services, prices, budgets, charges
    Money,
    Settings,
    /// Stop and pause
    Stops,
    /// Documents in the knowledge base
    Knowledge,
    /// `devart config`, for all projects. Needs the role admin in the project default
    Config,
}

/// A new account.
#[derive(Debug, Args)]
pub struct Add {
    #[arg(value_parser = names::name)]
    name: String,
    /// Role, which limits what the account can read and change
    #[arg(long)]
    role: Role,
    /// Area that the account may change; may be repeated
    #[arg(long = "scope")]
    scopes: Vec<Scope>,
    /// Days until the key expires; default: never
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=3660))]
    days: Option<u16>,
}

/// An account by its name.
#[derive(Debug, Args)]
pub struct Named {
    #[arg(value_parser = names::name)]
    name: String,
}

/// A key of an account.
#[derive(Debug, Args)]
pub struct Revoke {
    #[arg(value_parser = names::name)]
    name: String,
    /// The key, as shown by `list`
    #[arg(value_parser = names::name)]
    key_id: String,
}

impl Scope {
    fn as_str(self) -> &'static str {
        match self {
            Self::Tasks => "tasks",
            Self::Agents => "agents",
            Self::Money => "money",
            Self::Settings => "settings",
            Self::Stops => "stops",
            Self::Knowledge => "knowledge",
            Self::Config => "config",
        }
    }
}

/// Runs the command on the database, or through the API.
pub async fn run(command: ServiceAccount) -> Result<()> {
    if let ServiceAccount::List(format) = &command
        && lists::SERVICE_ACCOUNTS
            .print(*format, &serde_json::json!({}))
            .await?
    {
        return Ok(());
    }
    if matches!(command, ServiceAccount::Adopt(_)) {
        return through_api::run(&Remote::to_change().await?, command).await;
    }
    let is_read_only = matches!(command, ServiceAccount::List(_));
    if let Some(remote) = Remote::instead_of_database(is_read_only)? {
        return through_api::run(&remote, command).await;
    }
    let mut connection = super::connect_for(is_read_only).await?;
    match command {
        ServiceAccount::Add(it) => add(&mut connection, &it).await?,
        ServiceAccount::List(_) => list(&mut connection).await?,
        ServiceAccount::Adopt(_) => unreachable!("it uses the API"),
        ServiceAccount::Rotate(it) => rotate(&mut connection, &it.name).await?,
        ServiceAccount::Revoke(it) => revoke(&mut connection, &it).await?,
        ServiceAccount::Remove(it) => remove(&mut connection, &it.name).await?,
    }
    connection.close().await.context("closing the connection")
}

async fn add(connection: &mut PgConnection, it: &Add) -> Result<()> {
    let scopes: Vec<&str> = it.scopes.iter().copied().map(Scope::as_str).collect();
    let created: Value = sqlx::query_scalar(
        "select devart.create_service_account(
            $1, $2::text::devart.app_role, $3::text[]::devart.area[],
            now() + make_interval(days => $4))",
    )
    .bind(&it.name)
    .bind(it.role.name())
    .bind(scopes)
    .bind(it.days.map(i32::from))
    .fetch_one(connection)
    .await
    .map_err(database::explain)
    .with_context(|| format!("creating the service account {}", it.name))?;
    print_key(&created)
}

#[derive(sqlx::FromRow)]
struct Account {
    name: String,
    role: String,
    scopes: String,
    problem: Option<String>,
    key_id: Option<String>,
    expires_at: Option<OffsetDateTime>,
}

async fn list(connection: &mut PgConnection) -> Result<()> {
    let accounts: Vec<Account> = sqlx::query_as(
        "select a.name, a.role::text, array_to_string(a.scopes, ',') as scopes, k.key_id,
            k.expires_at, devart.service_account_problem(a.id) as problem
         from devart.service_accounts a
         left join lateral jsonb_to_recordset(devart.service_account_keys(a.id))
             as k (key_id text, expires_at timestamptz) on true
         where a.project_id = (select devart.current_project())
         order by a.name, k.key_id",
    )
    .fetch_all(connection)
    .await
    .context("reading the service accounts")?;
    if accounts.is_empty() {
        say!("There are no service accounts.");
        return Ok(());
    }
    say!(
        "{:<24} {:<10} {:<12} {:<10}  SCOPES",
        "NAME",
        "ROLE",
        "KEY",
        "UNTIL"
    );
    for it in accounts {
        let until = it.expires_at.map(|at| at.date().to_string());
        say!(
            "{:<24} {:<10} {:<12} {:<10}  {}",
            it.name,
            it.role,
            it.key_id.as_deref().unwrap_or("-"),
            until.as_deref().unwrap_or("-"),
            it.scopes
        );
        if let Some(problem) = it.problem {
            say!("  {problem}");
        }
    }
    Ok(())
}

async fn rotate(connection: &mut PgConnection, name: &str) -> Result<()> {
    let id = id_of(connection, name).await?;
    let key: Value = sqlx::query_scalar("select devart.rotate_service_key($1)")
        .bind(id)
        .fetch_one(connection)
        .await
        .map_err(database::explain)
        .with_context(|| format!("creating a key for {name}"))?;
    print_key(&key)
}

async fn revoke(connection: &mut PgConnection, it: &Revoke) -> Result<()> {
    let id = id_of(connection, &it.name).await?;
    sqlx::query("select devart.revoke_service_key($1, $2)")
        .bind(id)
        .bind(&it.key_id)
        .execute(connection)
        .await
        .map_err(database::explain)
        .with_context(|| format!("revoking the key {}", it.key_id))?;
    say!("Revoked.");
    Ok(())
}

async fn remove(connection: &mut PgConnection, name: &str) -> Result<()> {
    let id = id_of(connection, name).await?;
    sqlx::query("select devart.delete_service_account($1)")
        .bind(id)
        .execute(connection)
        .await
        .map_err(database::explain)
        .with_context(|| format!("removing {name}"))?;
    say!("Removed.");
    Ok(())
}

async fn id_of(connection: &mut PgConnection, name: &str) -> Result<Uuid> {
    sqlx::query_scalar(
        "select id from devart.service_accounts
         where name = $1 and project_id = (select devart.current_project())",
    )
    .bind(name)
    .fetch_optional(connection)
    .await
    .context("looking for the service account")?
    .with_context(|| format!("there is no service account {name}"))
}

fn print_key(answer: &Value) -> Result<()> {
    let key = answer.get("api_key").and_then(Value::as_str);
    say!("{}", key.context("the response has no key")?);
    Ok(())
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct Program {
        #[command(subcommand)]
        _command: ServiceAccount,
    }

    fn is_accepted(arguments: &[&str]) -> bool {
        Program::try_parse_from([&["devart"], arguments].concat()).is_ok()
    }

    #[test]
    fn an_account_has_a_name_and_a_role() {
        assert!(is_accepted(&["add", "ci", "--role", "viewer"]));
        let scoped = [
            "add", "ci", "--role", "admin", "--scope", "tasks", "--scope", "money",
        ];
        assert!(is_accepted(&scoped));
        for arguments in [
            &["add", "ci"][..],
            &["add", " ", "--role", "viewer"],
            &["add", "ci", "--role", "owner"],
            &["add", "ci", "--role", "admin", "--scope", "people"],
            &["add", "ci", "--role", "admin", "--days", "0"],
            &["revoke", "ci"],
        ] {
            assert!(!is_accepted(arguments), "{arguments:?}");
        }
    }
}
