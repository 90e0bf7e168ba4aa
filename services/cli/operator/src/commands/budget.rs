//! `devart budget`: spending limits of agents, tasks, runs, users and the installation.

use anyhow::{Context, Result, bail};
use clap::{Args, Subcommand};
use rust_decimal::Decimal;
use serde_json::{Value, json};
use uuid::Uuid;

use super::model;
use crate::api;
use crate::ids::GivenId;
use crate::remote::{Remote, without_nulls};
use crate::table::{Column, Format, number};

const COLUMNS: &[Column] = &[
    ("SCOPE", "scope"),
    ("ID", "scope_id"),
    ("NAME", "name"),
    ("BUDGET", "budget_usd"),
    ("SPENT", "spent_usd"),
    ("HELD", "held_usd"),
    ("RESETS", "window_end"),
];

/// What can be done with budgets.
#[derive(Debug, Subcommand)]
pub enum Budget {
    /// List budgets and their spending; `service list` shows those of services
    List(Format),
    /// Create or change a budget
    #[command(allow_missing_positional = true)]
    Set {
        #[command(flatten)]
        owner: Owner,
        /// Dollars per day, week or month, such as 20/day; a plain amount never resets
        #[arg(value_name = "USD[/PERIOD]", value_parser = model::budget)]
        amount: (Decimal, &'static str),
    },
    /// Remove a budget
    Remove(Owner),
}

/// Whose spending a budget limits.
#[derive(Debug, Args)]
pub struct Owner {
    /// What the budget limits; `total` is the whole installation
    #[arg(value_parser = ["agent", "task", "run", "user", "total"])]
    scope: String,
    /// An id, an agent's name or a user's email address; omit it for `total`
    #[arg(value_parser = GivenId::or_name)]
    name: Option<GivenId>,
}

/// Runs the command through the API.
pub async fn run(command: Budget) -> Result<()> {
    match command {
        Budget::List(format) => {
            let budgets = Remote::to_read().await?.all("/api/budgets").await?;
            let advice = "No budgets. Set one: devart budget set total 100/month";
            format.list(budgets, COLUMNS, advice);
        }
        Budget::Set { owner, amount } => set(&owner, amount).await?,
        Budget::Remove(owner) => {
            let remote = Remote::to_change().await?;
            let path = owner.budget(&remote, owner.id(&remote).await?).await?;
            let path = path.context("there is no such budget; see `devart budget list`")?;
            remote.delete(&path).await?;
            say!("Removed the budget.");
        }
    }
    Ok(())
}

async fn set(owner: &Owner, (usd, period): (Decimal, &str)) -> Result<()> {
    let remote = Remote::to_change().await?;
    let scope_id = owner.id(&remote).await?;
    let mut body = json!({"budget_usd": number(usd), "period": period});
    let budget = match owner.budget(&remote, scope_id).await? {
        Some(path) => remote.put(&path, &body).await?,
        None => {
            body["scope"] = json!(owner.scope);
            body["scope_id"] = json!(scope_id);
            remote.post("/api/budgets", &without_nulls(body)).await?
        }
    };
    Format::default().list(vec![budget], COLUMNS, "");
    Ok(())
}

impl Owner {
    async fn id(&self, remote: &Remote) -> Result<Option<Uuid>> {
        match (self.scope.as_str(), &self.name) {
            ("total", None) => Ok(None),
            ("total", Some(name)) => bail!("the total budget takes no name, but got {name}"),
            (scope, None) => bail!("name the {scope} after the word `{scope}`"),
            ("user", Some(name)) if name.full().is_none() => {
                remote.user(&name.to_string()).await.map(Some)
            }
            (scope, name) => remote.resolve_option(name.as_ref(), scope).await,
        }
    }

    /// The path of the owner's budget, if it has one.
    async fn budget(&self, remote: &Remote, id: Option<Uuid>) -> Result<Option<String>> {
        let filter = json!({"scope": self.scope, "scope_id": id});
        let budgets = remote.list("/api/budgets", &filter).await?;
        let path = |it: &Value| Ok(format!("/api/budgets/{}", api::text(it, "id")?));
        budgets.first().map(path).transpose()
    }
}
