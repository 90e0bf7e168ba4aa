//! Gives the gateway the file of `GATEWAY_MCP_CONFIG` and the variables that it references.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use anyhow::{Context, Result};
use devart_common::layout::Layout;
use devart_common::run_as::ServerUser;
use devart_common::{hash, text_file};
use serde::{Deserialize, Serialize};

const CONFIG: &str = "GATEWAY_MCP_CONFIG";

/// `devart up` resolves this from its own environment, and records it for the supervisor.
#[derive(Default, Serialize, Deserialize)]
pub struct ToolServers {
    /// Added to the gateway's environment.
    pub environment: BTreeMap<String, String>,
    /// The variables that no other service gets.
    pub private: BTreeSet<String>,
    #[serde(skip)]
    config: Option<String>,
}

impl ToolServers {
    /// Reads the file, whose path is relative to the clone. `chosen` is `.env` and the environment.
    pub fn resolve(
        layout: &Layout,
        chosen: &BTreeMap<String, String>,
        recorded: &[(String, String)],
    ) -> Result<Self> {
        let mut known: BTreeMap<String, String> = recorded.iter().cloned().collect();
        known.extend(chosen.clone());
        let Some(path) = known.get(CONFIG) else {
            return Ok(Self::default());
        };
        let config = text_file::read(&layout.repo.join(path)).context(CONFIG)?;
        let example = std::fs::read_to_string(layout.repo.join(".env.example")).unwrap_or_default();
        let is_shared = |name: &str| {
            example.contains(&format!("#{name}="))
                || recorded.iter().any(|(it, _)| it == name)
                || name.to_uppercase().ends_with("_PROXY")
                || name.starts_with("SSL_CERT_")
        };
        let names: BTreeSet<&str> = references(&config).collect();
        let private = names.iter().copied().filter(|name| !is_shared(name));
        // Servers that start with npx or uvx need PATH and HOME.
        known.retain(|name, _| names.contains(name.as_str()) || name == "PATH" || name == "HOME");
        Ok(Self {
            environment: known,
            private: private.map(str::to_owned).collect(),
            config: Some(config),
        })
    }

    /// Records the settings, and copies the file: the gateway's user may not be able to read it.
    pub fn record(mut self, layout: &Layout) -> Result<()> {
        if let Some(config) = &self.config {
            let user = ServerUser::for_server("nobody")?;
            let home = layout.resolved_state().join("gateway");
            let copy = home.join("mcp.json");
            user.make_dir(&home, 0o700)?;
            user.write(&copy, config)?;
            let mut set = |name: &str, value| self.environment.insert(name.to_owned(), value);
            set(CONFIG, copy.display().to_string());
            // An edit of the file changes the environment, which restarts the gateway.
            set("MCP_CONFIG_SHA256", hash::text_sha256(config));
            if matches!(user, ServerUser::Other(_)) {
                set("HOME", home.display().to_string());
            }
        }
        ServerUser::Current.write(&file(layout), &serde_json::to_string(&self)?)
    }

    /// The settings of the last `devart up`.
    pub fn recorded(layout: &Layout) -> Result<Self> {
        let file = file(layout);
        if !file.exists() {
            return Ok(Self::default());
        }
        serde_json::from_str(&text_file::read(&file)?).with_context(|| file.display().to_string())
    }
}

fn file(layout: &Layout) -> PathBuf {
    layout.run_dir().join("tool-servers.json")
}

/// The names in `${NAME}`, `${env:NAME}` and `${NAME:-default}`.
fn references(text: &str) -> impl Iterator<Item = &str> {
    text.split("${").skip(1).filter_map(|rest| {
        let (reference, _) = rest.split_once('}')?;
        reference.trim_start_matches("env:").split(":-").next()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_form_of_reference_is_found() {
        let found: Vec<&str> = references("$X ${A}/${B:-http://b} ${env:C} ${open").collect();
        assert_eq!(found, ["A", "B", "C"]);
    }
}
