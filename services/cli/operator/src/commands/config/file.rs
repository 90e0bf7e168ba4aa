//! A configuration file: its secrets from the environment, and the lines of its entries.

use std::path::Path;

use anyhow::{Context, Error, Result, bail};
use devart_common::text_file;
use serde_json::Value;

use crate::remote::Refusal;
use crate::yaml::{self, Document};

const SECTIONS: [&str; 7] = [
    "version",
    "settings",
    "budget",
    "models",
    "tool_servers",
    "repositories",
    "projects",
];

pub struct File {
    name: String,
    document: Document,
}

impl File {
    pub fn read(path: &Path) -> Result<Self> {
        Self::read_keeping(path, |key| SECTIONS.contains(&key))
    }

    /// Reads a configuration, or a file with only a top-level `policies`.
    pub fn read_with_policies(path: &Path) -> Result<Self> {
        Self::read_keeping(path, |key| key == "policies" || SECTIONS.contains(&key))
    }

    fn read_keeping(path: &Path, is_field: impl Fn(&str) -> bool) -> Result<Self> {
        let name = path.display().to_string();
        let mut document = yaml::read(&text_file::read(path)?).context(name.clone())?;
        document.drop_anchor_holders(is_field);
        Ok(Self { name, document })
    }

    /// The document, with the variables in each webhook's `url` and `secret` expanded.
    pub fn with_secrets(&self) -> Result<Value> {
        let mut config = self.document.value.clone();
        for (project, entry) in members(&mut config, "projects") {
            for (name, webhook) in members(entry, "webhooks") {
                for field in ["url", "secret"] {
                    if let Some(Value::String(text)) = webhook.get_mut(field) {
                        let path = format!("projects.{project}.webhooks.{name}.{field}");
                        *text = expand(text).with_context(|| self.place(&path))?;
                    }
                }
            }
        }
        Ok(config)
    }

    /// The policies for a project, and the start of their path: `projects.NAME.`, or nothing if
    /// they are at the top level.
    pub fn policies(&self, project: &str) -> Result<(String, &Value)> {
        let (name, config) = (&self.name, &self.document.value);
        if config.get("projects").is_none() {
            let policies = config.get("policies").with_context(|| {
                format!("{name} has no policies. Write them under a top-level `policies:`")
            })?;
            return Ok((String::new(), policies));
        }
        let policies = config["projects"][project].get("policies");
        let policies = policies.with_context(|| {
            format!("{name} has no policies for the project {project}. Choose one with --project")
        })?;
        Ok((format!("projects.{project}."), policies))
    }

    /// The location of an entry, such as `devart.yaml: line 7: models.smart`.
    pub fn place(&self, path: &str) -> String {
        match self.document.line_of_key(path) {
            Some(line) => format!("{}: line {line}: {path}", self.name),
            None => format!("{}: {path}", self.name),
        }
    }

    /// Adds the file and line to an API error that is about an entry.
    pub fn locate(&self, error: Error) -> Error {
        let place = match field_of(&error).map(|it| it.split_once('.')) {
            Some(Some(("config", path))) => self.place(path),
            Some(_) => self.name.clone(),
            None => return error,
        };
        error.context(place)
    }

    /// As [`Self::locate`], for an error about the policies that [`Self::policies`] returned.
    pub fn locate_policy(&self, prefix: &str, error: Error) -> Error {
        let field = field_of(&error).filter(|it| it.starts_with("policies"));
        match field.map(|it| self.place(&format!("{prefix}{it}"))) {
            Some(place) => error.context(place),
            None => error,
        }
    }

    /// As [`Self::locate`], for an error whose field is relative to the entry at this path.
    pub fn locate_below(&self, path: &str, error: Error) -> Error {
        let place = match field_of(&error) {
            Some("name" | "definition") => self.place(path),
            Some(field) => self.place(&format!("{path}.{field}")),
            None => return error,
        };
        error.context(place)
    }
}

fn field_of(error: &Error) -> Option<&str> {
    error.downcast_ref::<Refusal>()?.problem["field"].as_str()
}

fn members<'a>(parent: &'a mut Value, key: &str) -> Vec<(&'a String, &'a mut Value)> {
    let mapping = parent.get_mut(key).and_then(Value::as_object_mut);
    mapping.into_iter().flatten().collect()
}

/// Replaces each `${NAME}`. A value that is only an unset variable stays as it is, which tells the
/// database to keep the stored value. CI systems pass a missing secret as an empty string.
fn expand(text: &str) -> Result<String> {
    let (mut expanded, mut rest) = (String::new(), text);
    while let Some((before, after)) = rest.split_once("${") {
        let variable = after.split_once('}').filter(|(name, _)| {
            !name.is_empty()
                && name
                    .chars()
                    .all(|it| it.is_ascii_alphanumeric() || it == '_')
        });
        let (name, after) = variable.context("write a variable as ${NAME}")?;
        match std::env::var(name).unwrap_or_default().trim() {
            "" if text == format!("${{{name}}}") => return Ok(text.to_owned()),
            "" => bail!("the environment variable {name} is not set"),
            value => expanded.extend([before, value]),
        }
        rest = after;
    }
    Ok(expanded + rest)
}
