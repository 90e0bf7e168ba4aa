//! `devart key`: gateway keys of users and applications.

use anyhow::{Result, bail, ensure};
use clap::{Args, Subcommand};
use rust_decimal::Decimal;
use serde_json::{Value, json};
use time::format_description::well_known::Rfc3339;
use time::{Duration, OffsetDateTime};

use super::model;
use crate::remote::{Remote, without_nulls};
use crate::table::{Column, Format, number, plain, print_json};

const KEYS: &str = "/api/keys";

const COLUMNS: &[Column] = &[
    ("NAME", "name"),
    ("PREFIX", "prefix"),
    ("OWNER", "owner"),
    ("STATUS", "status"),
    ("MODELS", "models"),
    ("BUDGET", "budget_usd"),
    ("SPENT", "spent_usd"),
    ("EXPIRES", "expires_at"),
    ("LAST USED", "last_used_at"),
];

const TO_ROTATE: &[Column] = &[
    ("PROJECT", "project"),
    ("KIND", "kind"),
    ("NAME", "holder"),
    ("KEY", "key_id"),
    ("ISSUED BY", "issued_by"),
];

const ALLOWANCE: &[Column] = &[
    ("budget", "budget_usd"),
    ("spent", "spent_usd"),
    ("remaining", "remaining_usd"),
    ("resets", "window_end"),
    ("requested", "requested_usd"),
    ("request", "request_status"),
    ("comment", "request_note"),
];

/// The subcommands of `devart key`.
#[derive(Debug, Subcommand)]
pub enum Key {
    /// Create a key and print it once
    Create {
        /// What the key is for, such as laptop
        name: String,
        /// For an application instead of yourself; admins only
        #[arg(long)]
        app: bool,
        #[command(flatten)]
        options: Options,
        #[command(flatten)]
        format: Format,
    },
    /// List your keys and those of applications; admins see all
    List {
        /// Include revoked keys
        #[arg(long)]
        revoked: bool,
        #[command(flatten)]
        format: Format,
    },
    /// Change a key. Omitted options stay as they are
    Set {
        /// The key's name, prefix or id
        key: String,
        #[command(flatten)]
        options: Options,
        /// Remove a limit
        #[arg(long, value_name = "LIMIT", value_parser = ["budget", "model", "tool", "expires"])]
        clear: Vec<String>,
    },
    /// Replace a key's secret and print the new one
    Rotate {
        /// The key's name, prefix or id
        key: String,
        /// How long the previous secret keeps working, such as 1h [default: not at all]
        #[arg(long, value_name = "DURATION", value_parser = duration)]
        grace: Option<Duration>,
        #[command(flatten)]
        format: Format,
    },
    /// Revoke a key
    Revoke {
        /// The key's name, prefix or id
        key: String,
    },
    /// List the keys of all kinds whose issuer has lost the role to issue them; admins only
    ToRotate(Format),
    /// Show your spending and remaining budget
    Budget(Format),
    /// Ask the project's approvers to raise your budget until it resets
    Request {
        /// How many dollars more
        #[arg(value_name = "USD", value_parser = model::usd)]
        amount: Decimal,
        /// Why you need it
        #[arg(long)]
        reason: Option<String>,
    },
    /// Set whether the project stores the prompts of all personal keys; admins only
    Policy {
        /// With false, each key's owner decides
        #[arg(long, required = true, action = clap::ArgAction::Set)]
        store_prompts: bool,
    },
}

/// The limits and settings of a key.
#[derive(Debug, Args)]
pub struct Options {
    /// Dollars per day, week or month, such as 200/month; a plain amount never resets
    #[arg(long, value_name = "USD[/PERIOD]", value_parser = model::budget)]
    budget: Option<(Decimal, &'static str)>,
    /// Allow only these models; * matches any text
    #[arg(long, value_delimiter = ',')]
    model: Option<Vec<String>>,
    /// Allow only these tools; * matches any text
    #[arg(long, value_name = "SERVER/TOOL", value_delimiter = ',')]
    tool: Option<Vec<String>>,
    /// Allow no tools
    #[arg(long, conflicts_with = "tool")]
    no_tools: bool,
    /// How long the key works from now, such as 90d or 12h
    #[arg(long, value_name = "DURATION", value_parser = duration)]
    expires: Option<Duration>,
    /// Whether prompts and responses are stored [default: only for an application]
    #[arg(long, num_args = 0..=1, default_missing_value = "true")]
    store_prompts: Option<bool>,
    /// Take a call's customer from safety_identifier, user or metadata.user_id; for applications
    #[arg(long, num_args = 0..=1, default_missing_value = "true")]
    customer_from_request: Option<bool>,
}

/// Runs the command through the API.
pub async fn run(command: Key) -> Result<()> {
    let remote = match command {
        Key::List { .. } | Key::ToRotate(_) | Key::Budget(_) => Remote::to_read().await?,
        _ => Remote::to_change().await?,
    };
    match command {
        Key::Create {
            name,
            app,
            options,
            format,
        } => {
            let mut body = options.body()?;
            body["name"] = json!(name);
            body["application"] = json!(app);
            print_secret(&remote.post(KEYS, &body).await?, format);
        }
        Key::List { revoked, format } => {
            let keys = remote.list(KEYS, &json!({"revoked": revoked})).await?;
            format.list(keys, COLUMNS, "No keys. Create one: devart key create NAME");
        }
        Key::Set {
            key,
            options,
            clear,
        } => set(&remote, &key, options.body()?, &clear).await?,
        Key::Rotate { key, grace, format } => {
            let path = format!("{}/rotate", path_of(&remote, &key).await?);
            let body = json!({"grace_seconds": grace.map_or(0, Duration::whole_seconds)});
            print_secret(&remote.post(&path, &body).await?, format);
        }
        Key::Revoke { key } => {
            remote.delete(&path_of(&remote, &key).await?).await?;
            say!("Revoked the key.");
        }
        Key::ToRotate(format) => {
            let list = remote.get("/api/users/keys-to-rotate").await?;
            let keys = list["items"].as_array().cloned().unwrap_or_default();
            format.list(keys, TO_ROTATE, "No keys to rotate.");
        }
        Key::Budget(format) => format.fields(&remote.get("/api/keys/allowance").await?, ALLOWANCE),
        Key::Request { amount, reason } => {
            let body = json!({"amount_usd": number(amount), "reason": reason});
            remote.post("/api/keys/allowance/requests", &body).await?;
            say!("The request is in the project's inbox. `devart key budget` shows the decision.");
        }
        Key::Policy { store_prompts } => {
            let body = json!({"stores_personal_prompts": store_prompts});
            remote.put("/api/keys/policy", &body).await?;
            say!("Saved the policy. It applies to new calls.");
        }
    }
    Ok(())
}

async fn set(remote: &Remote, key: &str, mut changes: Value, clear: &[String]) -> Result<()> {
    for limit in clear {
        let member = match limit.as_str() {
            "budget" => "budget_usd",
            "model" => "models",
            "tool" => "tools",
            _ => "expires_at",
        };
        ensure!(
            changes[member].is_null(),
            "--{limit} cannot be used with --clear {limit}"
        );
        changes[member] = Value::Null;
    }
    ensure!(
        changes != json!({}),
        "nothing to change; see `devart key set --help`"
    );
    remote.put(&path_of(remote, key).await?, &changes).await?;
    say!("Changed the key.");
    Ok(())
}

impl Options {
    fn body(self) -> Result<Value> {
        let expires_at = self
            .expires
            .map(|it| (OffsetDateTime::now_utc() + it).format(&Rfc3339));
        let expires_at = expires_at.transpose()?;
        let tools = self.tool.or(self.no_tools.then(Vec::new));
        Ok(without_nulls(json!({
            "budget_usd": self.budget.map(|(usd, _)| number(usd)),
            "period": self.budget.map(|(_, period)| period),
            "models": self.model,
            "tools": tools,
            "expires_at": expires_at,
            "store_prompts": self.store_prompts,
            "customer_from_request": self.customer_from_request,
        })))
    }
}

/// Returns the API path of a key. A name matches only the caller's keys and those of applications,
/// because different members often use the same name, such as `laptop`.
async fn path_of(remote: &Remote, given: &str) -> Result<String> {
    // If a full key is given, use only its prefix, so that errors never show the secret.
    let prefix = given.get(..16).filter(|it| it.starts_with("dvk_"));
    let given = prefix.unwrap_or(given);
    let mut keys = remote.all(KEYS).await?;
    keys.retain(|key| {
        let is_named = key["name"] == given && (key["is_own"] == true || key["user_id"].is_null());
        is_named || key["prefix"] == given || key["id"] == given
    });
    match keys.as_slice() {
        [key] => Ok(format!("{KEYS}/{}", plain(&key["id"]))),
        [] => bail!("you have no key named {given}; use a prefix from `devart key list`"),
        _ => bail!("several keys are named {given}; use a prefix from `devart key list`"),
    }
}

/// Prints a key. Only the secret goes to standard output, so that a script can capture it.
fn print_secret(key: &Value, format: Format) {
    if format.json {
        return print_json(key);
    }
    say!("{}", plain(&key["api_key"]));
    warn!("Store this key now. It is not shown again.");
    if let Some(url) = key["base_url"].as_str() {
        warn!("Base URL: {url}");
    }
}

fn duration(text: &str) -> Result<Duration, &'static str> {
    let units = [
        ('m', Duration::MINUTE),
        ('h', Duration::HOUR),
        ('d', Duration::DAY),
    ];
    let parsed = units.into_iter().find_map(|(suffix, unit)| {
        let count: u16 = text.strip_suffix(suffix)?.parse().ok()?;
        Some(unit * count)
    });
    parsed.ok_or("expected up to 65535 minutes, hours or days, such as 30m, 12h or 90d")
}
