//! `devart budget`: spending limits of agents, tasks, runs, users, keys, customers, projects and
//! the installation.

mod defaults;

use anyhow::{Context, Result, anyhow, bail, ensure};
use clap::{Args, Subcommand};
use rust_decimal::Decimal;
use serde_json::{Value, json};
use uuid::Uuid;

use super::model;
use crate::api;
use crate::ids::GivenId;
use crate::remote::{Remote, without_nulls};
use crate::table::{Column, Format, number};

const MEMBER_DEFAULT: &str = "/api/budgets/member-default";

const AGENTS_NOT_COVERED: &str = "A user's budget covers their personal keys and the tasks that \
    they create.\nAgents that the user registered are not covered. Limit those with \
    `devart budget set agent`.";

const COLUMNS: &[Column] = &[
    ("SCOPE", "scope"),
    ("ID", "scope_id"),
    ("NAME", "name"),
    ("BUDGET", "budget_usd"),
    ("SPENT", "spent_usd"),
    ("HELD", "held_usd"),
    ("RESETS", "window_end"),
];

/// The subcommands of `devart budget`.
#[derive(Debug, Subcommand)]
pub enum Budget {
    /// List budgets and their spending; `service list` shows those of services
    List {
        /// List all projects whose budgets you may read
        #[arg(long)]
        all_projects: bool,
        /// List every budget of customers or of tasks, including those that follow a default
        #[arg(long, value_parser = ["customer", "task"])]
        scope: Option<String>,
        #[command(flatten)]
        format: Format,
    },
    /// Create or change a budget
    #[command(override_usage = "devart budget set [OPTIONS] <SCOPE> [NAME] <USD[/PERIOD]>")]
    Set {
        #[command(flatten)]
        owner: Owner,
        /// Dollars per day, week or month, such as 20/day; a plain amount never resets
        #[arg(value_name = "USD[/PERIOD]", value_parser = model::budget)]
        amount: Option<Amount>,
    },
    /// Remove a budget
    Remove(Owner),
}

/// The owner of a budget.
#[derive(Debug, Args)]
pub struct Owner {
    /// What the budget limits; `members`, `customers` and `tasks` are the defaults for each,
    /// `task-calls` is the number of paid model calls per task, and `total` is the installation
    #[arg(value_parser = [
        "agent", "task", "tasks", "task-calls", "run", "user", "members", "key", "customer",
        "customers", "project", "total",
    ])]
    scope: String,
    /// An id, a name or a user's email address; omit it for a default and for `total`
    #[arg(allow_negative_numbers = true)]
    name: Option<String>,
}

/// Dollars and their period.
type Amount = (Decimal, &'static str);

/// Runs the command through the API.
pub async fn run(command: Budget) -> Result<()> {
    match command {
        Budget::List {
            all_projects,
            scope,
            format,
        } => list(all_projects, scope, format).await?,
        Budget::Set { mut owner, amount } => {
            let amount = amount.map_or_else(|| owner.take_amount(), Ok)?;
            if owner.is_default()? {
                defaults::change(&owner.scope, Some(amount)).await?;
            } else if owner.is_members() {
                set_member_default(amount).await?;
            } else {
                set(&owner, amount).await?;
            }
        }
        Budget::Remove(owner) if owner.is_default()? => {
            defaults::change(&owner.scope, None).await?
        }
        Budget::Remove(owner) if owner.is_members() => {
            let remote = Remote::to_change().await?;
            let before = remote.get(MEMBER_DEFAULT).await?;
            remote
                .put(MEMBER_DEFAULT, &json!({"budget_usd": null}))
                .await?;
            match before["budget_usd"].is_null() {
                true => say!("Nothing changed: members have no default budget."),
                false => say!("Removed the default budget per member."),
            }
        }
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

async fn list(all_projects: bool, scope: Option<String>, format: Format) -> Result<()> {
    let remote = Remote::to_read().await?;
    let filter = json!({"all_projects": all_projects.then_some(true), "scope": scope});
    let budgets = remote.list("/api/budgets", &filter).await?;
    let mut columns = COLUMNS.to_vec();
    if all_projects {
        columns.insert(0, ("PROJECT", "project"));
    } else {
        crate::coverage::note_project(&remote).await?;
    }
    let advice = "No budgets. Set one: devart budget set total 100/month";
    format.list(budgets, &columns, advice);
    if !format.json && !all_projects {
        print_member_default(&remote.get(MEMBER_DEFAULT).await?);
        defaults::print(remote.get(defaults::PATH).await?);
    }
    Ok(())
}

async fn set_member_default((usd, period): Amount) -> Result<()> {
    let body = json!({"budget_usd": number(usd), "period": period});
    let remote = Remote::to_change().await?;
    print_member_default(&remote.put(MEMBER_DEFAULT, &body).await?);
    say!("{AGENTS_NOT_COVERED}");
    Ok(())
}

fn print_member_default(budget: &Value) {
    Format::default().fields(budget, &[("Default per member:", "budget_usd")]);
}

/// The id of the project or active key with this name or short id.
pub(super) async fn find(remote: &Remote, kind: &str, given: &GivenId) -> Result<Uuid> {
    let items = match kind {
        "key" => remote.all("/api/keys").await?,
        _ => serde_json::from_value::<Vec<Value>>(
            remote.get("/api/projects").await?["items"].clone(),
        )?,
    };
    let name = given.to_string();
    let mut ids: Vec<Uuid> = Vec::new();
    for item in items.iter().filter(|it| it["revoked_at"].is_null()) {
        let id = api::text(item, "id")?;
        if item["name"] == name || (given.is_short() && id.ends_with(&name)) {
            ids.push(id.parse()?);
        }
    }
    given.only(&ids, kind)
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
            body["customer"] = json!(owner.customer());
            remote.post("/api/budgets", &without_nulls(body)).await?
        }
    };
    Format::default().list(vec![budget], COLUMNS, "");
    if owner.scope == "user" {
        say!("{AGENTS_NOT_COVERED}");
    }
    Ok(())
}

impl Owner {
    /// Takes the amount from the `name` argument, where clap puts it if the name is omitted. clap's
    /// `allow_missing_positional` would leave no way to give a name that starts with a hyphen.
    fn take_amount(&mut self) -> Result<Amount> {
        let last = self.name.take().context("give an amount, such as 20/day")?;
        model::budget(&last)
            .map_err(|problem| anyhow!("invalid value '{last}' for <USD[/PERIOD]>: {problem}"))
    }

    fn is_members(&self) -> bool {
        self.scope == "members" && self.name.is_none()
    }

    fn is_default(&self) -> Result<bool> {
        let is_default = defaults::SCOPES.contains(&self.scope.as_str());
        ensure!(
            !is_default || self.name.is_none(),
            "the default for {} takes no name",
            self.scope
        );
        Ok(is_default)
    }

    fn customer(&self) -> Option<&String> {
        self.name.as_ref().filter(|_| self.scope == "customer")
    }

    async fn id(&self, remote: &Remote) -> Result<Option<Uuid>> {
        if self.customer().is_some() {
            return Ok(None);
        }
        let name = self.name.as_deref().map(GivenId::or_name).transpose();
        match (self.scope.as_str(), &name.map_err(anyhow::Error::msg)?) {
            ("total", None) => Ok(None),
            ("total", Some(name)) => bail!("the total budget takes no name, but got {name}"),
            ("members", Some(name)) => {
                bail!("the default per member takes no name, but got {name}")
            }
            (scope, None) => bail!("name the {scope} after the word `{scope}`"),
            ("user", Some(name)) if name.full().is_none() => {
                remote.user(&name.to_string()).await.map(Some)
            }
            (kind @ ("key" | "project"), Some(name)) if name.full().is_none() => {
                find(remote, kind, name).await.map(Some)
            }
            (scope, name) => remote.resolve_option(name.as_ref(), scope).await,
        }
    }

    /// The path of the owner's budget, if it has one.
    async fn budget(&self, remote: &Remote, id: Option<Uuid>) -> Result<Option<String>> {
        let filter = json!({"scope": self.scope, "scope_id": id, "customer": self.customer()});
        let budgets = remote.list("/api/budgets", &filter).await?;
        let path = |it: &Value| Ok(format!("/api/budgets/{}", api::text(it, "id")?));
        budgets.first().map(path).transpose()
    }
}
