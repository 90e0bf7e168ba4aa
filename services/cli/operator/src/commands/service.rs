//! `devart service`: the paid services that tasks are charged to.

use anyhow::{Result, ensure};
use clap::{Args, Subcommand};
use rust_decimal::Decimal;
use serde_json::{Value, json};

use super::model;
use crate::ids::GivenId;
use crate::remote::{Remote, without_nulls};
use crate::table::{Column, Format, number};
use crate::{api, names};

const COLUMNS: &[Column] = &[
    ("ID", "id"),
    ("NAME", "name"),
    ("STATUS", "status"),
    ("BUDGET", "budget_usd"),
    ("SPENT", "spent_usd"),
    ("HELD", "held_usd"),
    ("REMAINING", "remaining_usd"),
];

const FIELDS: &[Column] = &[
    ("id", "id"),
    ("name", "name"),
    ("description", "description"),
    ("status", "status"),
    ("budget", "budget_usd"),
    ("spent", "spent_usd"),
    ("held", "held_usd"),
    ("remaining", "remaining_usd"),
    ("resets", "window_end"),
    ("fallback", "substitute_name"),
];

/// The subcommands of `devart service`.
#[derive(Debug, Subcommand)]
pub enum Service {
    /// List services with their budgets and spending
    List(Format),
    /// Show a service
    Show {
        /// The service's name or id
        #[arg(value_parser = GivenId::or_name)]
        service: GivenId,
        #[command(flatten)]
        format: Format,
    },
    /// Add a service
    Add {
        #[arg(value_parser = names::name)]
        name: String,
        #[command(flatten)]
        options: Options,
    },
    /// Change a service; omitted options keep their values
    Set {
        /// The service's name or id
        #[arg(value_parser = GivenId::or_name)]
        service: GivenId,
        #[command(flatten)]
        options: Options,
        /// Remove the budget
        #[arg(long, conflicts_with = "budget")]
        no_budget: bool,
        /// Enable or disable the service
        #[arg(long, value_parser = ["active", "disabled"], ignore_case = true)]
        status: Option<String>,
    },
}

/// The properties of a service.
#[derive(Debug, Args)]
pub struct Options {
    /// Dollars per day, week or month, such as 20/day; a plain amount never resets
    #[arg(long, value_name = "USD[/PERIOD]", value_parser = model::budget)]
    budget: Option<(Decimal, &'static str)>,
    /// What the service is for
    #[arg(long)]
    description: Option<String>,
    /// The service to charge when this one is over budget
    #[arg(long, value_name = "SERVICE", value_parser = GivenId::or_name)]
    fallback: Option<GivenId>,
}

/// Runs the command through the API.
pub async fn run(command: Service) -> Result<()> {
    match command {
        Service::List(format) => {
            let services = Remote::to_read().await?.all("/api/services/status").await?;
            let advice = "No services. Add one: devart service add NAME";
            format.list(services, COLUMNS, advice);
            Ok(())
        }
        Service::Show { service, format } => {
            let remote = Remote::to_read().await?;
            let id = remote.resolve(&service, &["service"]).await?;
            show(&remote, &id.to_string(), format).await
        }
        Service::Add { name, options } => {
            let remote = Remote::to_change().await?;
            let mut body = options.body(&remote).await?;
            body["name"] = name.into();
            let added = remote.post("/api/services", &body).await?;
            show(&remote, &api::text(&added, "id")?, Format::default()).await
        }
        Service::Set {
            service,
            options,
            no_budget,
            status,
        } => {
            let remote = Remote::to_change().await?;
            let id = remote.resolve(&service, &["service"]).await?;
            let mut body = options.body(&remote).await?;
            if let Some(status) = status {
                body["status"] = status.to_uppercase().into();
            }
            if no_budget {
                body["budget_usd"] = Value::Null;
            }
            ensure!(
                body != json!({}),
                "nothing to change; see `devart service set --help`"
            );
            remote.put(&format!("/api/services/{id}"), &body).await?;
            show(&remote, &id.to_string(), Format::default()).await
        }
    }
}

async fn show(remote: &Remote, id: &str, format: Format) -> Result<()> {
    format.fields(&remote.get(&format!("/api/services/{id}")).await?, FIELDS);
    Ok(())
}

impl Options {
    async fn body(&self, remote: &Remote) -> Result<Value> {
        let fallback = remote.resolve_option(self.fallback.as_ref(), "service");
        Ok(without_nulls(json!({
            "description": self.description,
            "budget_usd": self.budget.map(|(usd, _)| number(usd)),
            "period": self.budget.map(|(_, period)| period),
            "substitute_service_id": fallback.await?,
        })))
    }
}
