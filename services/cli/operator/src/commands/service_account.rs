//! `devart service-account`: service accounts and their keys.

use anyhow::{Context, Result, ensure};
use clap::{Args, Subcommand, ValueEnum};
use serde_json::{Value, json};
use time::format_description::well_known::Rfc3339;
use time::{Duration, OffsetDateTime};

use crate::names;
use crate::people::Role;
use crate::remote::Remote;
use crate::table::{Column, Format};

const ACCOUNTS: &str = "/api/service-accounts";
const COLUMNS: &[Column] = &[
    ("NAME", "name"),
    ("ROLE", "role"),
    ("SCOPES", "scopes"),
    ("KEYS", "keys"),
    ("PROBLEM", "problem"),
];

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

/// Runs the command.
pub async fn run(command: ServiceAccount) -> Result<()> {
    let remote = &match command {
        ServiceAccount::Adopt(_) => Remote::to_change().await?,
        _ => Remote::to_operate(matches!(command, ServiceAccount::List(_))).await?,
    };
    match command {
        ServiceAccount::Add(it) => add(remote, &it).await?,
        ServiceAccount::Adopt(it) => {
            let account = path(remote, &it.name).await?;
            remote.post_empty(&format!("{account}/adopt")).await?;
            say!("Adopted {}. Its keys now depend on your role.", it.name);
            say!("Their issuer may have kept a copy: rotate and revoke them when you can.");
        }
        ServiceAccount::Rotate(it) => {
            let keys = format!("{}/keys", path(remote, &it.name).await?);
            print_key(&remote.post(&keys, &json!({})).await?)?;
        }
        ServiceAccount::Revoke(it) => {
            ensure!(
                it.key_id.chars().all(|it| it.is_ascii_alphanumeric()),
                "expected a key id, as shown by `devart service-account list`"
            );
            let account = path(remote, &it.name).await?;
            remote
                .delete(&format!("{account}/keys/{}", it.key_id))
                .await?;
            say!("Revoked.");
        }
        ServiceAccount::Remove(it) => {
            remote.delete(&path(remote, &it.name).await?).await?;
            say!("Removed.");
        }
        ServiceAccount::List(format) => {
            let accounts = remote.all(ACCOUNTS).await?;
            format.list(accounts, COLUMNS, "There are no service accounts.");
        }
    }
    Ok(())
}

async fn add(remote: &Remote, it: &Add) -> Result<()> {
    let scopes: Vec<&str> = it.scopes.iter().copied().map(Scope::as_str).collect();
    let mut body = json!({"name": it.name, "role": it.role.name(), "scopes": scopes});
    if let Some(days) = it.days {
        let expires_at = OffsetDateTime::now_utc() + Duration::days(days.into());
        body["expires_at"] = json!(expires_at.format(&Rfc3339)?);
    }
    print_key(&remote.post(ACCOUNTS, &body).await?)
}

async fn path(remote: &Remote, name: &str) -> Result<String> {
    let path = remote.path_of(ACCOUNTS, name).await?;
    path.with_context(|| format!("there is no service account {name}"))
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
