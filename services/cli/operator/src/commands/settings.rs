//! `devart settings`: the settings that operators can change at runtime.

use anyhow::{Context, Result};
use clap::{Args, Subcommand};
use serde_json::{Value, json};

use crate::remote::Remote;
use crate::table::{self, Format, plain};

/// The subcommands of `devart settings`.
#[derive(Debug, Subcommand)]
pub enum Settings {
    /// Show a setting with its default and allowed values
    Get(Named),
    /// Change a setting; takes effect immediately
    Set(Set),
    /// Reset a setting to its default
    Reset(Named),
}

/// A setting by its key.
#[derive(Debug, Args)]
pub struct Named {
    key: String,
}

/// A new value.
#[derive(Debug, Args)]
pub struct Set {
    key: String,
    /// The value as JSON; anything else is read as a string
    #[arg(allow_hyphen_values = true)]
    value: String,
}

#[derive(serde::Deserialize)]
struct Setting {
    key: String,
    value: Value,
    default_value: Option<Value>,
    unit: Option<String>,
    description: String,
    schema: Value,
}

/// Runs the command. Without a command, lists all settings.
pub async fn run(command: Option<Settings>, format: Format) -> Result<()> {
    let remote = &Remote::to_operate(matches!(command, None | Some(Settings::Get(_)))).await?;
    match command {
        Some(Settings::Get(it)) => find(remote, &it.key).await?.show(),
        Some(Settings::Set(it)) => {
            let body = json!({"value": it.json()});
            remote.put(&path(remote, &it.key).await?, &body).await?;
            say!("{}", find(remote, &it.key).await?.line());
        }
        Some(Settings::Reset(it)) => {
            remote.delete(&path(remote, &it.key).await?).await?;
            say!("{}", find(remote, &it.key).await?.line());
        }
        None => list(remote, format).await?,
    }
    Ok(())
}

/// The API path of a setting. The key is looked up first, so that arbitrary text never ends up in a
/// URL.
async fn path(remote: &Remote, key: &str) -> Result<String> {
    Ok(format!("/api/settings/{}", find(remote, key).await?.key))
}

async fn find(remote: &Remote, key: &str) -> Result<Setting> {
    let settings = remote.all("/api/settings").await?;
    let found = settings.into_iter().find(|it| it["key"] == key);
    let found = found.with_context(|| format!("there is no such setting: {key}"))?;
    Ok(serde_json::from_value(found)?)
}

async fn list(remote: &Remote, format: Format) -> Result<()> {
    let mut settings = remote.all("/api/settings").await?;
    settings.sort_by_key(|it| plain(&it["key"]));
    if format.json {
        table::print_json(&settings.into());
        return Ok(());
    }
    for setting in settings {
        let it: Setting = serde_json::from_value(setting)?;
        say!("{}", it.line());
        say!("    {}", it.description);
    }
    Ok(())
}

impl Set {
    fn json(&self) -> Value {
        serde_json::from_str(&self.value).unwrap_or_else(|_| Value::from(self.value.as_str()))
    }
}

impl Setting {
    /// Formats the setting, as in `lease_seconds = 120 seconds, default 60`.
    fn line(&self) -> String {
        let unit = self.unit.as_ref().map(|unit| format!(" {unit}"));
        let default = self.default_value.as_ref().filter(|it| **it != self.value);
        let default = default.map(|it| format!(", default {it}"));
        let (unit, default) = (unit.unwrap_or_default(), default.unwrap_or_default());
        format!("{} = {}{unit}{default}", self.key, self.value)
    }

    fn show(&self) {
        say!("{}", self.line());
        say!("{}", self.description);
        say!("It must match the JSON Schema {}", self.schema);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changed_setting_shows_its_default() {
        let setting = |value: i32| Setting {
            key: "lease_seconds".to_owned(),
            value: json!(value),
            default_value: Some(json!(60)),
            unit: Some("seconds".to_owned()),
            description: String::new(),
            schema: json!({}),
        };
        assert_eq!(setting(60).line(), "lease_seconds = 60 seconds");
        assert_eq!(setting(5).line(), "lease_seconds = 5 seconds, default 60");
    }
}
