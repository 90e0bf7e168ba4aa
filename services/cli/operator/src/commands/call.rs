//! `devart call`: the record of model calls.

use anyhow::{Result, bail};
use clap::{Args, Subcommand};
use rust_decimal::Decimal;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::ids::GivenId;
use crate::remote::Remote;
use crate::search::TextSearch;
use crate::table::{Column, Format, decimal, number, plain, print_json};

/// How many of the latest calls are searched for a short id.
const SEARCHED: u32 = 2000;

const OUTCOMES: [&str; 7] = [
    "running",
    "succeeded",
    "provider_error",
    "interrupted",
    "disconnected",
    "lost",
    "refused",
];

const COLUMNS: &[Column] = &[
    ("ID", "id"),
    ("STARTED", "created_at"),
    ("MODEL", "model_asked"),
    ("AGENT", "agent"),
    ("KEY", "key"),
    ("TASK", "task_id"),
    ("OUTCOME", "outcome"),
    ("COST", "cost_usd"),
    ("ERROR", "error"),
];

const FIELDS: &[Column] = &[
    ("id", "id"),
    ("started", "created_at"),
    ("model", "model_asked"),
    ("served by", "model_used"),
    ("provider", "provider"),
    ("route", "route"),
    ("agent", "agent"),
    ("key", "key"),
    ("user", "owner"),
    ("customer", "customer"),
    ("tags", "tags"),
    ("task", "task_id"),
    ("attempt", "attempt"),
    ("number", "number"),
    ("outcome", "outcome"),
    ("replay of", "replay_of"),
    ("changed", "request_changes"),
    ("dropped thinking", "dropped_thinking"),
    ("status", "status_code"),
    ("error", "error"),
    ("usage", "usage"),
    ("cost", "cost_usd"),
    ("estimated", "estimated"),
    ("partly priced", "partly_priced"),
    ("output cap", "output_cap"),
    ("milliseconds", "duration_ms"),
    ("erased", "erased_at"),
];

/// The subcommands of `devart call`.
#[derive(Debug, Subcommand)]
pub enum Call {
    /// List model calls, newest first
    List(Box<List>),
    /// Show a call with its request and response
    Show {
        /// The call's id; a short id finds one of the latest 2,000 calls
        id: GivenId,
        #[command(flatten)]
        format: Format,
    },
    /// Replace the presumed cost of a lost call with its real cost
    Correct {
        /// The call's id; a short id finds one of the latest 2,000 calls
        id: GivenId,
        /// The amount that the provider billed
        #[arg(allow_negative_numbers = true)]
        usd: Decimal,
        /// The reason, for the ledger and the audit log
        #[arg(long)]
        reason: String,
    },
}

/// The arguments of `devart call list`.
#[derive(Debug, Args)]
pub struct List {
    /// Only the calls of this task
    #[arg(long)]
    task: Option<GivenId>,
    /// Only the calls of this agent
    #[arg(long, value_parser = GivenId::or_name)]
    agent: Option<GivenId>,
    /// Only the calls with this user's personal keys
    #[arg(long, value_name = "EMAIL")]
    user: Option<String>,
    /// Only the calls with this gateway key, by name, prefix or id
    #[arg(long)]
    key: Option<String>,
    /// Only the calls with this tag
    #[arg(long, value_name = "NAME=VALUE")]
    tag: Option<String>,
    /// Only the calls for this customer
    #[arg(long, allow_negative_numbers = true)]
    customer: Option<String>,
    /// Only the calls that this model served
    #[arg(long)]
    model: Option<String>,
    /// Only the calls with this outcome
    #[arg(long, value_parser = OUTCOMES)]
    outcome: Option<String>,
    #[command(flatten)]
    search: TextSearch,
    /// The number of calls to list
    #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(u32).range(1..))]
    limit: u32,
    #[command(flatten)]
    format: Format,
}

/// Runs the command through the API.
pub async fn run(command: Call) -> Result<()> {
    let remote = match command {
        Call::Correct { .. } => Remote::to_change().await?,
        _ => Remote::to_read().await?,
    };
    match command {
        Call::List(options) => list(&remote, *options).await,
        Call::Show { id, format } => show(&remote, &id, format).await,
        Call::Correct { id, usd, reason } => correct(&remote, &id, usd, &reason).await,
    }
}

async fn list(remote: &Remote, options: List) -> Result<()> {
    let key_id = match &options.key {
        Some(key) => Some(find_key(remote, key).await?),
        None => None,
    };
    let filter = json!({
        "key_id": key_id,
        "owner": options.user,
        "tag": options.tag,
        "task_id": remote.resolve_option(options.task.as_ref(), "task").await?,
        "agent_id": remote.resolve_option(options.agent.as_ref(), "agent").await?,
        "service_id": options.model,
        "customer": options.customer,
        "outcome": options.outcome,
        "limit": options.limit,
    });
    let mut calls = options
        .search
        .list(remote, "/api/model-calls", filter)
        .await?;
    for call in &mut calls {
        if call["replayed"] == true && !options.format.json {
            call["outcome"] = "replayed".into();
        }
        mark_presumed(call, options.format, "");
    }
    let mut columns = COLUMNS.to_vec();
    if options.task.is_some() {
        columns.insert(columns.len() - 1, ("CALL", "number"));
    }
    if calls.iter().any(|call| call["owner"].is_string()) {
        columns.insert(columns.len() - 1, ("USER", "owner"));
    }
    let columns = options.search.columns(&columns);
    options.format.list(calls, &columns, "No calls.");
    Ok(())
}

/// The id of a key, which may be revoked or another user's.
async fn find_key(remote: &Remote, given: &str) -> Result<String> {
    if Uuid::parse_str(given).is_ok() {
        return Ok(given.to_owned());
    }
    // If a full key is given, use only its prefix, so that errors never show the secret.
    let prefix = given.get(..16).filter(|it| it.starts_with("dvk_"));
    let given = prefix.unwrap_or(given);
    let mut keys = remote.list("/api/keys", &json!({"revoked": true})).await?;
    keys.retain(|key| key["name"] == given || key["prefix"] == given);
    match keys.as_slice() {
        [key] => Ok(plain(&key["id"])),
        [] => bail!("no key is named {given}; see `devart key list`"),
        _ => bail!("several keys are named {given}; use a prefix from `devart key list`"),
    }
}

async fn show(remote: &Remote, id: &GivenId, format: Format) -> Result<()> {
    let id = resolve(remote, id).await?;
    let mut call = remote.get(&format!("/api/model-calls/{id}")).await?;
    let advice = format!("; correct it with `devart call correct {id} USD --reason WHY`");
    mark_presumed(&mut call, format, &advice);
    format.fields(&call, FIELDS);
    for body in ["request", "response"] {
        if !format.json && !call[body].is_null() {
            say!("\n{body}:");
            print_json(&call[body]);
        }
    }
    Ok(())
}

fn mark_presumed(call: &mut Value, format: Format, advice: &str) {
    if call["presumed"] == true && !format.json {
        let usd = decimal(&call["cost_usd"]).unwrap_or_default().normalize();
        call["cost_usd"] = format!("${usd} (presumed{advice})").into();
    }
}

async fn correct(remote: &Remote, id: &GivenId, usd: Decimal, reason: &str) -> Result<()> {
    let id = resolve(remote, id).await?;
    let call = remote.get(&format!("/api/model-calls/{id}")).await?;
    let Some(charge_id) = call["charge_id"].as_str() else {
        bail!("the call {id} is not lost; correct its charge in the console, under Costs > Ledger");
    };
    let path = format!("/api/charges/{charge_id}/correct");
    let body = json!({"amount_usd": number(usd), "reason": reason});
    let correction = remote.post(&path, &body).await?;
    let amount = |member: &str| decimal(&correction[member]).unwrap_or_default().normalize();
    let (before, after) = (amount("before_usd"), amount("amount_usd"));
    say!("Corrected the cost of the call {id} from ${before} to ${after}.");
    Ok(())
}

async fn resolve(remote: &Remote, given: &GivenId) -> Result<Uuid> {
    if let Some(id) = given.full() {
        return Ok(id);
    }
    let short = given.to_string().to_lowercase();
    let calls = remote
        .first("/api/model-calls", &json!({"limit": SEARCHED}))
        .await?;
    let ids = calls
        .iter()
        .map(|it| plain(&it["id"]))
        .filter(|id| id.ends_with(&short));
    given.only(
        &ids.filter_map(|id| id.parse().ok()).collect::<Vec<_>>(),
        "recent call",
    )
}
