//! The format of a policy.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use sha2::{Digest, Sha256};

use crate::argument_error::ArgumentError;

const FIELDS: [&str; 8] = [
    "tools",
    "require",
    "with",
    "total",
    "else",
    "message",
    "quorum",
    "new_tools",
];
const TOTAL_FIELDS: [&str; 5] = ["sum", "per", "max", "period", "time_zone"];
const PERIODS: [&str; 4] = ["day", "week", "month", "none"];
const MAX_PATTERNS: usize = 100;
const MAX_NAMES: usize = 20;
const MAX_MESSAGE_CHARS: usize = 1_000;
const MAX_QUORUM: u64 = 20;

/// What happens to a call for which a policy does not hold.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Action {
    Ask,
    Deny,
}

/// A policy's expressions, and its action. SQL reads the other fields from the definition.
#[derive(Debug, Clone)]
pub struct Policy {
    pub(super) require: Option<String>,
    pub(super) with: BTreeMap<String, String>,
    pub(super) total: Option<Total>,
    pub(super) action: Action,
    /// A digest of the fields that an approval covers, all but `message` and `new_tools`.
    pub(super) version: String,
}

#[derive(Debug, Clone)]
pub(super) struct Total {
    pub sum: String,
    pub per: Option<String>,
    pub max: String,
}

impl Policy {
    /// Parses a definition. [`Policy::reads`] checks its expressions.
    ///
    /// # Errors
    /// The first invalid field, with a path such as `total.max`.
    pub fn read(definition: &Value) -> Result<Self, ArgumentError> {
        let fields = fields_of(definition, "", &FIELDS)?;
        check_patterns(fields.get("tools"))?;
        check_new_tools(fields.get("new_tools"), &definition["tools"])?;
        let action = match fields.get("else").and_then(Value::as_str) {
            Some("ask") => Action::Ask,
            Some("deny") => Action::Deny,
            _ => return Err(ArgumentError::new("else", "must be ask or deny")),
        };
        check_message(fields.get("message"))?;
        check_quorum(fields.get("quorum"), action)?;
        let require = fields.get("require").map(|it| expression("require", it));
        let total = fields.get("total").map(read_total);
        if require.is_none() && total.is_none() {
            let problem = "A policy needs require, total or both.";
            return Err(ArgumentError::new("require", problem));
        }
        let is_covered = |name: &str| !matches!(name, "message" | "new_tools");
        let covered = fields.iter().filter(|(name, _)| is_covered(name));
        let covered: Value = covered.map(|(it, of)| (it.clone(), of.clone())).collect();
        Ok(Policy {
            require: require.transpose()?,
            with: fields.get("with").map_or(Ok(BTreeMap::new()), read_with)?,
            total: total.transpose()?,
            action,
            version: hex::encode(&Sha256::digest(covered.to_string())[..8]),
        })
    }
}

/// The members of an object. `prefix` is its path, with a trailing dot unless it is the policy.
fn fields_of<'v>(
    value: &'v Value,
    prefix: &str,
    known: &[&str],
) -> Result<&'v Map<String, Value>, ArgumentError> {
    let names = || known.join(", ");
    let Some(fields) = value.as_object() else {
        let field = prefix.strip_suffix('.').unwrap_or("definition");
        let problem = format!("must be a mapping with the fields {}", names());
        return Err(ArgumentError::new(field.to_owned(), problem));
    };
    match fields.keys().find(|name| !known.contains(&name.as_str())) {
        Some(name) => Err(ArgumentError::new(
            format!("{prefix}{name:.100}"),
            format!("is an unknown field. The fields are {}", names()),
        )),
        None => Ok(fields),
    }
}

/// YAML reads `max: 200` as a number and `require: false` as a boolean.
fn expression(field: &str, value: &Value) -> Result<String, ArgumentError> {
    match value {
        Value::String(text) => Ok(text.clone()),
        Value::Number(_) | Value::Bool(_) => Ok(value.to_string()),
        _ => Err(ArgumentError::new(
            field.to_owned(),
            "must be one expression. Join conditions with `and`, and in YAML quote an expression \
             that begins with [ or {",
        )),
    }
}

fn check_patterns(tools: Option<&Value>) -> Result<(), ArgumentError> {
    let is_pattern = |pattern: &str| {
        let (server, tool) = pattern.split_once('/').unwrap_or(("*", pattern));
        pattern.len() <= 200
            && !server.is_empty()
            && !tool.is_empty()
            && !pattern.contains(|c: char| c.is_whitespace() || c == ',')
    };
    let are_patterns = tools.and_then(Value::as_array).is_some_and(|patterns| {
        (1..=MAX_PATTERNS).contains(&patterns.len())
            && patterns
                .iter()
                .all(|it| it.as_str().is_some_and(is_pattern))
    });
    match are_patterns {
        true => Ok(()),
        false => Err(ArgumentError::new(
            "tools",
            format!("must list 1 to {MAX_PATTERNS} patterns, such as [refund, github/create_*]"),
        )),
    }
}

fn check_new_tools(new_tools: Option<&Value>, tools: &Value) -> Result<(), ArgumentError> {
    let is_listed = |it: &Value| tools.as_array().is_some_and(|tools| tools.contains(it));
    let are_listed = |all: &Value| all.as_array().is_some_and(|it| it.iter().all(is_listed));
    match new_tools.is_none_or(are_listed) {
        true => Ok(()),
        false => Err(ArgumentError::new(
            "new_tools",
            "must list patterns that `tools` has too",
        )),
    }
}

fn check_message(message: Option<&Value>) -> Result<(), ArgumentError> {
    let fits = |text: &str| (1..=MAX_MESSAGE_CHARS).contains(&text.chars().count());
    match message.is_none_or(|it| it.as_str().is_some_and(fits)) {
        true => Ok(()),
        false => Err(ArgumentError::new(
            "message",
            format!("must be text of 1 to {MAX_MESSAGE_CHARS} characters"),
        )),
    }
}

fn check_quorum(quorum: Option<&Value>, action: Action) -> Result<(), ArgumentError> {
    let problem = match quorum.map(Value::as_u64) {
        None => return Ok(()),
        Some(_) if action == Action::Deny => "applies only to `else: ask`".to_owned(),
        Some(Some(1..=MAX_QUORUM)) => return Ok(()),
        Some(_) => format!("must be a whole number from 1 to {MAX_QUORUM}"),
    };
    Err(ArgumentError::new("quorum", problem))
}

fn read_with(with: &Value) -> Result<BTreeMap<String, String>, ArgumentError> {
    let named = with.as_object().filter(|it| it.len() <= MAX_NAMES);
    let problem = || format!("must map at most {MAX_NAMES} names to expressions");
    let named = named.ok_or_else(|| ArgumentError::new("with", problem()))?;
    let read = |(name, text): (&String, &Value)| {
        Ok((
            name.clone(),
            expression(&format!("with.{name:.100}"), text)?,
        ))
    };
    named.iter().map(read).collect()
}

fn read_total(total: &Value) -> Result<Total, ArgumentError> {
    let fields = fields_of(total, "total.", &TOTAL_FIELDS)?;
    let read = |name: &str| {
        let value = fields.get(name);
        let text = value.map(|it| expression(&format!("total.{name}"), it));
        text.transpose()
    };
    let is_period = |period: &Value| PERIODS.iter().any(|it| period == it);
    if !fields.get("period").is_none_or(is_period) {
        let problem = "must be day, week, month or none";
        return Err(ArgumentError::new("total.period", problem));
    }
    if !fields.get("time_zone").is_none_or(Value::is_string) {
        let problem = "must be a name such as Europe/Berlin";
        return Err(ArgumentError::new("total.time_zone", problem));
    }
    Ok(Total {
        sum: read("sum")?.unwrap_or_else(|| "1".to_owned()),
        per: read("per")?,
        max: read("max")?.ok_or(ArgumentError::new("total.max", "must be given"))?,
    })
}
