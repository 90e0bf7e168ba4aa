//! `devart model deployment`: the providers that serve a model.

use anyhow::{Result, bail};
use clap::{Args, Subcommand, value_parser};
use devart_common::output::one_line;
use serde_json::{Value, json};

use super::path_of;
use crate::names;
use crate::remote::{Remote, without_nulls};
use crate::table::{Column, Format, plain};

const LIMITS: [&str; 3] = [
    "requests_per_minute",
    "tokens_per_minute",
    "calls_in_flight",
];
const COLUMNS: &[Column] = &[
    ("MODEL", "model"),
    ("PROVIDER", "provider"),
    ("UPSTREAM", "upstream"),
    ("WEIGHT", "weight"),
    ("RPM", LIMITS[0]),
    ("TPM", LIMITS[1]),
    ("MAX IN FLIGHT", LIMITS[2]),
    ("HEALTH", "health"),
];

/// The subcommands of `devart model deployment`.
#[derive(Debug, Subcommand)]
pub enum Deployment {
    /// Add a deployment to a model, or change one. Omitted options are unchanged
    Add(Add),
    /// List deployments with their weights, limits and health
    List {
        /// Only those of this model
        model: Option<String>,
        #[command(flatten)]
        format: Format,
    },
    /// Remove a deployment; its conversations move to the others
    Remove(Target),
}

/// The arguments that identify a deployment.
#[derive(Debug, Args)]
pub struct Target {
    /// The model's name
    model: String,
    /// A provider of the gateway
    #[arg(long, value_parser = super::provider)]
    provider: String,
    /// The provider's name for the model, if it differs
    #[arg(long, value_parser = names::name)]
    upstream: Option<String>,
}

/// A deployment to add or change.
#[derive(Debug, Args)]
pub struct Add {
    #[command(flatten)]
    target: Target,
    /// Its share of new conversations, relative to the other deployments [default: 1]
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(1..=1_000_000))]
    weight: Option<u32>,
    /// The most requests per minute
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(1..))]
    rpm: Option<u32>,
    /// The most tokens per minute
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(1..))]
    tpm: Option<u32>,
    /// The most calls at once
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(1..))]
    max_in_flight: Option<u32>,
}

pub(super) async fn run(remote: &Remote, command: Deployment) -> Result<()> {
    match command {
        Deployment::Add(new) => add(remote, &new).await,
        Deployment::List { model, format } => list(remote, model.as_deref(), format).await,
        Deployment::Remove(target) => remove(remote, &target).await,
    }
}

async fn add(remote: &Remote, new: &Add) -> Result<()> {
    let Target {
        model,
        provider,
        upstream,
    } = &new.target;
    let path = path_of(remote, model).await? + "/deployments";
    let body = json!({"provider": provider, "upstream": upstream, "weight": new.weight});
    let added = remote.post(&path, &without_nulls(body)).await?;
    let given = [new.rpm, new.tpm, new.max_in_flight];
    if given.iter().any(Option::is_some) {
        let old = limit_of(&remote.get("/api/rate-limits").await?, &added);
        let mut limit = json!({"scope": "deployment", "scope_id": added["id"]});
        for (name, value) in LIMITS.into_iter().zip(given) {
            limit[name] = value.map_or_else(|| old[name].clone(), Value::from);
        }
        remote.put("/api/rate-limits", &limit).await?;
    }
    list(remote, Some(model.as_str()), Format { json: false }).await
}

async fn list(remote: &Remote, model: Option<&str>, format: Format) -> Result<()> {
    let mut deployments = deployments(remote, model).await?;
    let limits = remote.get("/api/rate-limits").await?;
    let mut problems = Vec::new();
    for deployment in &mut deployments {
        let limit = limit_of(&limits, deployment);
        for name in LIMITS {
            deployment[name] = limit[name].clone();
        }
        if !format.json {
            problems.extend(problem(deployment));
            deployment["health"] = match deployment["cooling_until"].is_null() {
                true => plain(&deployment["health"]).replace('_', " ").into(),
                false => "cooling down".into(),
            };
        }
    }
    format.list(
        deployments,
        COLUMNS,
        "No models. Add one: devart model add NAME",
    );
    problems.iter().for_each(|it| say!("\n{it}"));
    Ok(())
}

fn problem(deployment: &Value) -> Option<String> {
    let [model, provider] = ["model", "provider"].map(|it| plain(&deployment[it]));
    let problem = match deployment["health"].as_str()? {
        "failing" => one_line(deployment["last_error"].as_str()?),
        "no_provider" => format!(
            "Set GATEWAY_PROVIDER_{}_URL and restart the gateway.",
            provider.to_uppercase()
        ),
        _ => return None,
    };
    Some(format!("{model} at {provider}: {problem}"))
}

async fn remove(remote: &Remote, target: &Target) -> Result<()> {
    let (model, provider) = (
        target.model.as_str(),
        target.provider.to_lowercase().replace('-', "_"),
    );
    let upstream = target.upstream.as_deref();
    let mut found = deployments(remote, Some(model)).await?;
    found.retain(|it| {
        it["provider"] == provider && upstream.is_none_or(|name| it["upstream"] == name)
    });
    let id = match found.as_slice() {
        [deployment] => plain(&deployment["id"]),
        [] => bail!("{model} has no such deployment; see `devart model deployment list`"),
        _ => bail!("{model} has several deployments at {provider}; choose one with --upstream"),
    };
    remote
        .delete(&format!("/api/model-deployments/{id}"))
        .await?;
    say!("Removed the deployment of {model} at {provider}.");
    Ok(())
}

/// The deployments of all models or of one, by model and then oldest first.
async fn deployments(remote: &Remote, model: Option<&str>) -> Result<Vec<Value>> {
    let mut all = remote.all("/api/model-deployments").await?;
    if let Some(model) = model {
        all.retain(|it| it["model"] == model);
        if all.is_empty() {
            bail!("no model is named {model}; see `devart model list`");
        }
    }
    all.sort_by_key(|it| (plain(&it["model"]), plain(&it["id"])));
    Ok(all)
}

fn limit_of(limits: &Value, deployment: &Value) -> Value {
    let mut limits = limits["items"].as_array().into_iter().flatten();
    let limit = limits.find(|it| it["scope_id"] == deployment["id"]);
    limit.cloned().unwrap_or_default()
}
