//! `devart model` for a user who is logged in.

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};

use super::{Add, Model, Row, price_list, print_models};
use crate::remote::{Remote, without_nulls};
use crate::table::{Column, Format, decimal, number, plain, print_json};

const PRICE_COLUMNS: &[Column] = &[
    ("MODEL", "model"),
    ("UNIT", "unit"),
    ("PRICE", "old_price"),
    ("CATALOG", "new_price"),
    ("RESULT", "result"),
];

pub(super) async fn run(remote: &Remote, command: Model) -> Result<()> {
    match command {
        Model::Add(model) => {
            let added = remote.post("/api/models", &body(&model)).await?;
            print_models(vec![row(&added)]);
        }
        Model::List(_) => {
            let mut models: Vec<Row> = remote.all("/api/models").await?.iter().map(row).collect();
            models.sort_by(|a, b| a.name.cmp(&b.name));
            print_models(models);
        }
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
        Model::Deployment(command) => super::deployment::run(remote, command).await?,
        Model::Share(share) => share.run(remote, "").await?,
        Model::Remove { name } => {
            remote.delete(&path_of(remote, &name).await?).await?;
            say!("Removed {name}. Its spending stays in the ledger.");
        }
    }
    Ok(())
}

pub(super) async fn path_of(remote: &Remote, name: &str) -> Result<String> {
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
