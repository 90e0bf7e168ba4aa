//! The `environment` of `assign`, which has the keys of a `devart.yml`, or is `none`.

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Value, json};

/// `verify` is stored as a list, because jsonb does not keep the order of keys.
#[derive(Debug, Clone, Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Environment {
    pub setup: Option<String>,
    pub services: Option<String>,
    #[serde(default)]
    pub verify: Vec<Check>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub reports: Vec<String>,
}

#[derive(Debug, Clone, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Check {
    pub name: String,
    pub command: String,
}

pub(super) fn read<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Environment>, D::Error> {
    let mut value = Value::deserialize(from)?;
    if value == "none" {
        return Ok(Some(Environment::default()));
    }
    if let Some(verify) = value.get_mut("verify")
        && let Some(commands) = verify.as_object()
    {
        let check = |(name, command)| json!({"name": name, "command": command});
        *verify = commands.iter().map(check).collect();
    }
    if let Some(reports) = value.get_mut("reports").filter(|it| it.is_string()) {
        *reports = json!([reports]);
    }
    serde_json::from_value(value).map_err(D::Error::custom)
}
