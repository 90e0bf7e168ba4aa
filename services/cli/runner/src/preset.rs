//! A preset: how to point a program at the gateway and at MCP servers.

mod events;
mod unfinished;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use serde::Deserialize;

use crate::environment::Variables;
pub use events::Events;
use unfinished::Unfinished;

const PRESETS: [(&str, &str); 5] = [
    ("aider", include_str!("../presets/aider.toml")),
    ("claude", include_str!("../presets/claude.toml")),
    ("codex", include_str!("../presets/codex.toml")),
    ("gemini", include_str!("../presets/gemini.toml")),
    ("opencode", include_str!("../presets/opencode.toml")),
];

/// The variables that `${NAME}` may refer to in a preset. They exclude secrets, because any user of
/// the machine can read a command line, and they exclude the task's text.
const PLACEHOLDERS: [&str; 8] = [
    "ANTHROPIC_BASE_URL",
    "DEVART_GATEWAY_URL",
    "DEVART_MCP_URL",
    "DEVART_MODEL",
    "DEVART_PROMPT_FILE",
    "DEVART_STATE_DIR",
    "DEVART_TASK_FILE",
    "OPENAI_BASE_URL",
];

/// Further placeholders, for the model's limits in tokens. An unknown limit is 0.
pub const LIMITS: [&str; 2] = ["DEVART_MODEL_OUTPUT", "DEVART_MODEL_WINDOW"];

/// The URLs of tool servers, by name.
pub type Servers = BTreeMap<String, String>;

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Preset {
    pub command: Vec<String>,
    /// Options that only some versions have. Each is appended if `command --help` lists it.
    pub if_in_help: Vec<String>,
    pub env: BTreeMap<String, String>,
    /// Files to write to the state directory, by name.
    pub files: BTreeMap<String, String>,
    /// Precedes the task's text, so that the program cannot take a title for one of its commands.
    pub prompt_prefix: String,
    /// The program exits with 0 after a model error, so its last model call decides the outcome.
    pub check_last_call: bool,
    pub unfinished: Option<Unfinished>,
    pub events: Option<Events>,
    pub tools: Option<Tools>,
    pub resume: Option<Resume>,
    pub sandbox: InSandbox,
    pub no_provider_fetch: NoProviderFetch,
}

/// What changes if the provider may not fetch.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct NoProviderFetch {
    /// Appended to the command, to turn off the tools that the gateway would refuse.
    pub arguments: Vec<String>,
}

/// What changes in the runner's sandbox.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct InSandbox {
    /// Appended to the command.
    pub arguments: Vec<String>,
    /// Programs that must be on `PATH`.
    pub needs: Vec<String>,
    /// For a runner with `--no-sandbox`: the arguments with which the program tests, without a
    /// model call, that its own sandbox can start.
    pub check: Vec<String>,
    /// An argument of the user that contains one of these turns that sandbox off.
    pub disabled_by: Vec<String>,
}

/// Repeated for each server of `--tools`, with `${TOOL_SERVER}` and `${TOOL_URL}`.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Tools {
    arguments: Vec<String>,
    /// Inserted at `${TOOL_ENTRIES}`.
    entry: String,
    /// An option of `if_in_help` that identifies the versions which cannot use tool servers.
    pub not_with: Option<String>,
}

/// How the program continues its own session.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Resume {
    pub arguments: Vec<String>,
    /// A path in the state directory that exists once there is a session.
    pub session: String,
    /// The paths in the state directory that `--workspace` saves instead of `session`.
    pub save: Option<Vec<PathBuf>>,
}

impl Preset {
    pub fn read(name: &str) -> Result<Self> {
        let text = match PRESETS.iter().find(|(known, _)| *known == name) {
            Some((_, text)) => (*text).to_owned(),
            None => std::fs::read_to_string(name).with_context(|| {
                let known = PRESETS.map(|(name, _)| name).join(", ");
                format!("--preset {name} is none of {known}, and cannot be read as a UTF-8 file")
            })?,
        };
        let preset: Self = toml::from_str(&text).with_context(|| format!("reading {name}"))?;
        ensure!(!preset.command.is_empty(), "the command in {name} is empty");
        for file in preset.files.keys() {
            ensure!(
                !file.contains('/'),
                "the file name {file} in {name} must not contain a slash"
            );
        }
        Ok(preset)
    }

    pub fn uses(&self, placeholder: &str) -> bool {
        let placeholder = format!("${{{placeholder}}}");
        let texts = self.command.iter().chain(self.env.values());
        texts
            .chain(self.files.values())
            .any(|it| it.contains(&placeholder))
    }

    /// Whether the program has left a session that it can continue.
    pub fn has_session(&self, state: &Path) -> bool {
        let resume = self.resume.as_ref();
        resume.is_some_and(|it| state.join(&it.session).exists())
    }

    /// The session's path in the state directory, for `--workspace`.
    pub fn session(&self) -> &Path {
        Path::new(
            self.resume
                .as_ref()
                .map_or("session", |it| it.session.trim_start_matches("./")),
        )
    }

    /// Only these are saved, because programs write keys to other files of their state.
    pub fn session_paths(&self) -> Vec<PathBuf> {
        let listed = self.resume.as_ref().and_then(|it| it.save.clone());
        listed.unwrap_or_else(|| vec![self.session().to_owned()])
    }

    /// The arguments that add these servers.
    pub fn tool_arguments(&self, servers: &Servers) -> Vec<String> {
        let mut arguments = Vec::new();
        if let Some(tools) = &self.tools {
            for (name, url) in servers {
                arguments.extend(tools.arguments.iter().map(|it| for_server(it, name, url)));
            }
        }
        arguments
    }

    /// Replaces the placeholders in one of the preset's texts.
    pub fn expand(&self, text: &str, variables: &Variables, servers: &Servers) -> String {
        let entry = self.tools.as_ref().map_or("", |it| it.entry.as_str());
        let entries: String = servers
            .iter()
            .map(|(name, url)| for_server(entry, name, url))
            .collect();
        let text = text.replace("${TOOL_ENTRIES}", &entries);
        PLACEHOLDERS.iter().chain(&LIMITS).fold(text, |text, name| {
            let unset = if LIMITS.contains(name) { "0" } else { "" };
            let value = variables.get(*name).map_or(unset, String::as_str);
            text.replace(&format!("${{{name}}}"), value)
        })
    }
}

fn for_server(text: &str, name: &str, url: &str) -> String {
    // Coding agents make the name a part of tool names, where providers allow no dot.
    text.replace("${TOOL_SERVER}", &name.replace('.', "_"))
        .replace("${TOOL_URL}", url)
}

#[cfg(test)]
mod tests {
    use super::{PRESETS, Preset};

    #[test]
    fn claude_code_loads_tool_schemas_on_demand() -> anyhow::Result<()> {
        assert_eq!(Preset::read("claude")?.env["ENABLE_TOOL_SEARCH"], "true");
        Ok(())
    }

    #[test]
    fn every_preset_asks_for_the_chosen_model_and_keeps_permission_checks() -> anyhow::Result<()> {
        for (name, _) in PRESETS {
            let preset = Preset::read(name)?;
            assert!(preset.uses("DEVART_MODEL"), "{name}");
            let command = preset.command.join(" ").to_lowercase();
            for bypass in ["danger", "bypass", "yolo", "--yes"] {
                assert!(!command.contains(bypass), "{name}: {bypass}");
            }
        }
        Ok(())
    }
}
