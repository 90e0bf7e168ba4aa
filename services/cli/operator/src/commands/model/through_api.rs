//! `devart model` for a user who is logged in.

use anyhow::{Context, Result};
use serde_json::{Value, json};

use super::{Add, Model, Row, print_models};
use crate::remote::{Remote, without_nulls};
use crate::table::{decimal, number, plain};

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
        Model::Remove { name } => {
            let models = remote.all("/api/models").await?;
            let model = models.iter().find(|it| it["name"] == name);
            let advice = || format!("no model is named {name}; see `devart model list`");
            let id = plain(&model.with_context(advice)?["id"]);
            remote.delete(&format!("/api/models/{id}")).await?;
            say!("Removed {name}. Its spending stays in the ledger.");
        }
    }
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
        fallback: model["fallback"].as_str().map(str::to_owned),
    }
}
