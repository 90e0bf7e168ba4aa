//! `devart model`: the models that the gateway can call.

mod deployment;
mod price_list;
mod through_api;

use std::path::PathBuf;

use anyhow::{Context, Result};
use clap::{Args, Subcommand};
use devart_common::{database, output};
use rust_decimal::Decimal;
use serde_json::json;
use sqlx::{Connection, PgConnection};

use super::share::Share;
use crate::remote::Remote;
use crate::table::Format;
use crate::{columns, lists, names};

/// The subcommands of `devart model`.
#[derive(Debug, Subcommand)]
pub enum Model {
    /// Add a model, or change the one with this name. Omitted options come from the price catalog
    Add(Box<Add>),
    /// List models with their prices, budgets and health
    List(Format),
    /// Check that a model works, with one small call to each deployment
    Test {
        /// The model's name
        name: String,
        #[command(flatten)]
        format: Format,
    },
    /// Show and apply the catalog's price changes. Prices that you have set are kept
    UpdatePrices {
        /// Newer prices to load first: the JSON of genai-prices, or catalog entries
        #[arg(long)]
        file: Option<PathBuf>,
        /// Download them instead [default without a value: genai-prices' own address]
        #[arg(long, conflicts_with = "file", num_args = 0..=1,
              default_missing_value = price_list::GENAI_PRICES)]
        url: Option<String>,
        /// Only show the changes
        #[arg(long)]
        dry_run: bool,
        #[command(flatten)]
        format: Format,
    },
    /// Serve a model from several providers
    #[command(subcommand)]
    Deployment(deployment::Deployment),
    /// Choose which projects can use a model
    Share(Share),
    /// Remove a model; its spending stays in the ledger
    Remove {
        /// The model's name
        name: String,
    },
}

/// A model to add or change.
#[derive(Debug, Args)]
pub struct Add {
    /// The model name that clients send to the gateway, or a pattern such as 'claude-*'
    #[arg(value_parser = names::name)]
    name: String,
    /// A provider of the gateway: openai, anthropic, or NAME of GATEWAY_PROVIDER_<NAME>_URL
    #[arg(long, value_parser = provider)]
    provider: Option<String>,
    /// The provider's name for the model [default: the name]
    #[arg(long, value_parser = names::name)]
    upstream: Option<String>,
    /// Dollars per million input tokens
    #[arg(long, value_name = "USD", value_parser = usd)]
    input_price: Option<Decimal>,
    /// Dollars per million output tokens
    #[arg(long, value_name = "USD", value_parser = usd)]
    output_price: Option<Decimal>,
    /// Dollars per million input tokens read from the provider's cache
    #[arg(long, value_name = "USD", value_parser = usd)]
    cached_input_price: Option<Decimal>,
    /// Dollars per million input tokens written to the provider's cache
    #[arg(long, value_name = "USD", value_parser = usd)]
    cache_write_price: Option<Decimal>,
    /// The longest reply, in tokens
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(i32).range(1..))]
    max_output_tokens: Option<i32>,
    /// Dollars per day, week or month, such as 20/day; a plain amount never resets
    #[arg(long, value_name = "USD[/PERIOD]", value_parser = budget)]
    budget: Option<(Decimal, &'static str)>,
    /// The model to call when this one is over budget or its provider fails
    #[arg(long, value_name = "MODEL")]
    fallback: Option<String>,
}

#[derive(sqlx::FromRow)]
struct Row {
    name: String,
    provider: String,
    upstream: String,
    status: String,
    input_price: Option<Decimal>,
    output_price: Option<Decimal>,
    budget_usd: Option<Decimal>,
    period: String,
    spent_usd: Decimal,
    is_pattern: bool,
    health: String,
    last_error: Option<String>,
    retirement: Option<String>,
    price_warning: Option<String>,
    fallback: Option<String>,
}

/// Runs the command on the database or through the API.
pub async fn run(command: Model) -> Result<()> {
    if let Model::List(format @ Format { json: true }) = command {
        return lists::MODELS.print(format, &json!({})).await.map(drop);
    }
    if let Model::Deployment(command @ deployment::Deployment::List { .. }) = command {
        return deployment::run(&Remote::to_read().await?, command).await;
    }
    if matches!(
        command,
        Model::Test { .. } | Model::UpdatePrices { .. } | Model::Share(_) | Model::Deployment(_)
    ) {
        return through_api::run(&Remote::to_change().await?, command).await;
    }
    let is_read_only = matches!(command, Model::List(_));
    if let Some(remote) = Remote::instead_of_database(is_read_only)? {
        return through_api::run(&remote, command).await;
    }
    let mut connection = super::connect_for(is_read_only).await?;
    let db = &mut connection;
    match command {
        Model::Add(model) => add(db, &model).await?,
        Model::List(_) => list(db, None).await?,
        Model::Remove { name } => remove(db, &name).await?,
        Model::Test { .. }
        | Model::UpdatePrices { .. }
        | Model::Share(_)
        | Model::Deployment(_) => {
            unreachable!("these use the API")
        }
    }
    connection.close().await.context("closing the connection")
}

async fn add(db: &mut PgConnection, model: &Add) -> Result<()> {
    sqlx::query(
        "select devart.add_model(
             name => $1, provider => $2, upstream => $3, input_price => $4, output_price => $5,
             cached_input_price => $6, cache_write_price => $7, max_output_tokens => $8,
             budget_usd => $9, period => $10::text::devart.budget_period, fallback => $11)",
    )
    .bind(&model.name)
    .bind(&model.provider)
    .bind(&model.upstream)
    .bind(model.input_price)
    .bind(model.output_price)
    .bind(model.cached_input_price)
    .bind(model.cache_write_price)
    .bind(model.max_output_tokens)
    .bind(model.budget.map(|(usd, _)| usd))
    .bind(model.budget.map(|(_, period)| period))
    .bind(&model.fallback)
    .execute(&mut *db)
    .await
    .map_err(database::explain)?;
    list(db, Some(&model.name)).await
}

/// Prints all models, or the one with this name.
async fn list(db: &mut PgConnection, name: Option<&str>) -> Result<()> {
    let models: Vec<Row> = sqlx::query_as(
        "select name::text, provider, upstream, lower(status::text) as status, input_price,
                output_price, budget_usd::numeric, period::text, spent_usd::numeric, fallback::text,
                is_pattern, health, last_error, retirement, price_warning
         from devart.model_status where name = $1 or $1::text is null and (
             devart.current_project() = devart.default_project()
             or devart_private.service_usable(id, devart.current_project()))
         order by name",
    )
    .bind(name)
    .fetch_all(db)
    .await?;
    print_models(models);
    Ok(())
}

fn print_models(models: Vec<Row>) {
    if models.is_empty() {
        return say!("No models. Add one: devart model add NAME");
    }
    let head = [
        "model", "provider", "upstream", "input/M", "output/M", "budget", "spent", "fallback",
        "status", "health",
    ];
    let problems: Vec<String> = models.iter().filter_map(Row::problem).collect();
    let warnings: Vec<String> = models.iter().flat_map(Row::warnings).collect();
    let mut rows = vec![head.map(str::to_owned).to_vec()];
    rows.extend(models.into_iter().map(Row::cells));
    columns::aligned(&rows).iter().for_each(|it| say!("{it}"));
    problems.iter().for_each(|it| say!("\n{it}"));
    warnings.iter().for_each(|it| warn!("warning: {it}"));
}

async fn remove(db: &mut PgConnection, name: &str) -> Result<()> {
    sqlx::query("select devart.remove_model(id) from devart.model_status where name = $1")
        .bind(name)
        .fetch_optional(db)
        .await
        .map_err(database::explain)?
        .with_context(|| format!("no model is named {name}; see `devart model list`"))?;
    say!("Removed {name}. Its spending stays in the ledger.");
    Ok(())
}

impl Row {
    fn problem(&self) -> Option<String> {
        let error = self.last_error.as_deref().filter(|_| self.health != "ok")?;
        Some(format!("{}: {}", self.name, output::one_line(error)))
    }

    fn warnings(&self) -> impl Iterator<Item = String> {
        let notices = self.retirement.iter().chain(&self.price_warning);
        notices.map(|it| format!("{}: {}", self.name, output::one_line(it)))
    }

    fn cells(self) -> Vec<String> {
        let dollars = |usd: Option<Decimal>| {
            usd.map_or("none".to_owned(), |usd| format!("${}", usd.normalize()))
        };
        let budget = match self.budget_usd.is_some() && self.period != "none" {
            true => format!("{}/{}", dollars(self.budget_usd), self.period),
            false => dollars(self.budget_usd),
        };
        let up_to = if self.is_pattern { "up to " } else { "" };
        vec![
            self.name,
            self.provider,
            self.upstream,
            format!("{up_to}{}", dollars(self.input_price)),
            format!("{up_to}{}", dollars(self.output_price)),
            budget,
            dollars(Some(self.spent_usd)),
            self.fallback.unwrap_or_else(|| "none".to_owned()),
            self.status,
            self.health.replace('_', " "),
        ]
    }
}

fn provider(text: &str) -> Result<String, &'static str> {
    let is_allowed = |it: char| it.is_ascii_alphanumeric() || it == '_' || it == '-';
    let is_name = !text.is_empty() && text.chars().all(is_allowed);
    is_name
        .then(|| text.to_owned())
        .ok_or("expected a name such as ollama; its URL goes into GATEWAY_PROVIDER_<NAME>_URL")
}

pub(super) fn usd(text: &str) -> Result<Decimal, &'static str> {
    let amount = text.trim().trim_start_matches('$').parse::<Decimal>().ok();
    amount
        .filter(Decimal::is_sign_positive)
        .ok_or("expected dollars, such as 2.50")
}

pub(super) fn budget(text: &str) -> Result<(Decimal, &'static str), &'static str> {
    let Some((amount, period)) = text.split_once('/') else {
        return Ok((usd(text)?, "none"));
    };
    let mut periods = ["day", "week", "month"].into_iter();
    let period = periods.find(|it| it.eq_ignore_ascii_case(period.trim()));
    Ok((
        usd(amount)?,
        period.ok_or("expected /day, /week or /month")?,
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_budget_without_a_period_never_resets() {
        assert_eq!(budget("20/day"), Ok((20.into(), "day")));
        assert_eq!(budget("$5"), Ok((5.into(), "none")));
        for wrong in ["20/year", "-1", "2,50", "/day"] {
            assert!(budget(wrong).is_err(), "{wrong}");
        }
    }
}
