//! `devart model`: the models that the gateway can call.

mod deployment;
mod price_list;

use std::path::PathBuf;

use anyhow::{Context, Result, ensure};
use clap::{Args, Subcommand};
use devart_common::output;
use rust_decimal::Decimal;
use serde_json::{Value, json};

use super::share::Share;
use crate::remote::{Remote, without_nulls};
use crate::table::{Column, Format, decimal, number, plain, print_json};
use crate::{columns, names};

const PRICE_COLUMNS: &[Column] = &[
    ("MODEL", "model"),
    ("UNIT", "unit"),
    ("PRICE", "old_price"),
    ("CATALOG", "new_price"),
    ("RESULT", "result"),
];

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

/// Runs the command.
pub async fn run(command: Model) -> Result<()> {
    let remote = &match &command {
        Model::List(_) => Remote::to_operate(true).await?,
        Model::Add(_) | Model::Remove { .. } => Remote::to_operate(false).await?,
        Model::Deployment(deployment::Deployment::List { .. }) => Remote::to_read().await?,
        _ => Remote::to_change().await?,
    };
    match command {
        Model::Add(model) => {
            let added = remote.post("/api/models", &body(&model)).await?;
            print_models(vec![row(&added)]);
        }
        Model::List(format) => list(remote, format).await?,
        Model::Test { name, format } => test(remote, &name, format).await?,
        Model::UpdatePrices {
            file,
            url,
            dry_run,
            format,
        } => {
            let catalog = match (file, url) {
                (Some(file), _) => Some(price_list::read(&file)?),
                (None, Some(url)) => Some(price_list::download(&url).await?),
                (None, None) => None,
            };
            update_prices(remote, catalog, dry_run, format).await?;
        }
        Model::Deployment(command) => deployment::run(remote, command).await?,
        Model::Share(share) => share.run(remote, "").await?,
        Model::Remove { name } => {
            remote.delete(&path_of(remote, &name).await?).await?;
            say!("Removed {name}. Its spending stays in the ledger.");
        }
    }
    Ok(())
}

async fn list(remote: &Remote, format: Format) -> Result<()> {
    let mut models = remote.all("/api/models").await?;
    // The API also shows an admin of the installation the models that the project cannot use.
    if let Some(project) = crate::project::other_than_default() {
        let is_withheld = |service: &Value| {
            let projects = service["shared_with"].as_array();
            service["shared"] == false || projects.is_some_and(|it| !it.contains(&project.into()))
        };
        let services = remote.all("/api/services").await?;
        models.retain(|model| {
            services
                .iter()
                .any(|it| it["id"] == model["id"] && !is_withheld(it))
        });
    }
    models.sort_by_key(|it| plain(&it["name"]));
    match format.json {
        true => print_json(&models.into()),
        false => print_models(models.iter().map(row).collect()),
    }
    Ok(())
}

async fn path_of(remote: &Remote, name: &str) -> Result<String> {
    let models = remote.all("/api/models").await?;
    let model = models.iter().find(|it| it["name"] == name);
    let advice = || format!("no model is named {name}; see `devart model list`");
    Ok(format!(
        "/api/models/{}",
        plain(&model.with_context(advice)?["id"])
    ))
}

async fn test(remote: &Remote, name: &str, format: Format) -> Result<()> {
    let result = remote
        .post_empty(&(path_of(remote, name).await? + "/test"))
        .await?;
    if format.json {
        print_json(&result);
    } else if result["ok"] == true {
        let cost = decimal(&result["cost_usd"]).unwrap_or_default().normalize();
        say!(
            "{name} works. The call took {} ms and cost ${cost}.",
            result["duration_ms"]
        );
    }
    ensure!(
        result["ok"] == true,
        "the test of {name} failed: {}",
        plain(&result["error"])
    );
    Ok(())
}

async fn update_prices(
    remote: &Remote,
    catalog: Option<Vec<Value>>,
    dry_run: bool,
    format: Format,
) -> Result<()> {
    let body = without_nulls(json!({"catalog": catalog, "dry_run": dry_run}));
    let mut response = remote.post("/api/model-prices", &body).await?;
    let mut changes: Vec<Value> = serde_json::from_value(response["items"].take())?;
    for change in &mut changes {
        change["result"] = json!(match (change["is_override"] == true, dry_run) {
            (true, _) => "kept (override)",
            (false, true) => "would be updated",
            (false, false) => "updated",
        });
    }
    format.list(changes, PRICE_COLUMNS, "All prices match the catalog.");
    Ok(())
}

fn body(model: &Add) -> Value {
    without_nulls(json!({
        "name": model.name,
        "provider": model.provider,
        "upstream": model.upstream,
        "input_price": model.input_price.map(number),
        "output_price": model.output_price.map(number),
        "cached_input_price": model.cached_input_price.map(number),
        "cache_write_price": model.cache_write_price.map(number),
        "max_output_tokens": model.max_output_tokens,
        "budget_usd": model.budget.map(|(usd, _)| number(usd)),
        "period": model.budget.map(|(_, period)| period),
        "fallback": model.fallback,
    }))
}

fn row(model: &Value) -> Row {
    Row {
        name: plain(&model["name"]),
        provider: plain(&model["provider"]),
        upstream: plain(&model["upstream"]),
        status: plain(&model["status"]).to_lowercase(),
        input_price: decimal(&model["input_price"]),
        output_price: decimal(&model["output_price"]),
        budget_usd: decimal(&model["budget_usd"]),
        period: plain(&model["period"]),
        spent_usd: decimal(&model["spent_usd"]).unwrap_or_default(),
        is_pattern: model["is_pattern"] == true,
        health: plain(&model["health"]),
        last_error: model["last_error"].as_str().map(str::to_owned),
        retirement: model["retirement"].as_str().map(str::to_owned),
        price_warning: model["price_warning"].as_str().map(str::to_owned),
        fallback: model["fallback"].as_str().map(str::to_owned),
    }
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
