//! The command that runs for each task: the user's own, or a preset's.

use std::collections::BTreeMap;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf, absolute};

use anyhow::{Context, Result, bail, ensure};
use serde::Deserialize;

use crate::api::Api;
use crate::environment::{self, Variables};
use crate::options::Options;

const PRESETS: [(&str, &str); 4] = [
    ("aider", include_str!("../presets/aider.toml")),
    ("claude", include_str!("../presets/claude.toml")),
    ("codex", include_str!("../presets/codex.toml")),
    ("opencode", include_str!("../presets/opencode.toml")),
];

/// What `${NAME}` may name in a preset. No secret is among them, because any user of the machine
/// can read a command line, and no text of the task.
const PLACEHOLDERS: [&str; 6] = [
    "ANTHROPIC_BASE_URL",
    "DEVART_MCP_URL",
    "DEVART_MODEL",
    "DEVART_STATE_DIR",
    "DEVART_TASK_FILE",
    "OPENAI_BASE_URL",
];

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct Preset {
    command: Vec<String>,
    #[serde(default)]
    env: BTreeMap<String, String>,
}

impl Preset {
    fn read(name: &str) -> Result<Self> {
        let text = match PRESETS.iter().find(|(known, _)| *known == name) {
            Some((_, text)) => (*text).to_owned(),
            None => std::fs::read_to_string(name).with_context(|| {
                let known = PRESETS.map(|(name, _)| name).join(", ");
                format!("--preset {name} is none of {known}, and cannot be read as a UTF-8 file")
            })?,
        };
        let preset: Self = toml::from_str(&text).with_context(|| format!("reading {name}"))?;
        ensure!(!preset.command.is_empty(), "the command in {name} is empty");
        Ok(preset)
    }

    fn needs_model(&self) -> bool {
        let mut texts = self.command.iter().chain(self.env.values());
        texts.any(|it| it.contains("${DEVART_MODEL}"))
    }
}

/// An executable with its arguments and environment.
pub struct Program {
    pub executable: PathBuf,
    preset: Preset,
    arguments: Vec<String>,
    passed: Variables,
    model: Option<String>,
}

impl Program {
    /// Fails if the executable does not exist, before any task is claimed.
    pub fn new(options: &Options) -> Result<Self> {
        let preset = options.preset.as_deref().map(Preset::read).transpose()?;
        let mut preset = preset.unwrap_or_default();
        let mut arguments = options.command.clone();
        let executable = match preset.command.is_empty() {
            true => arguments.remove(0),
            false => preset.command.remove(0),
        };
        Ok(Self {
            executable: find(&executable)?,
            preset,
            arguments: arguments.into_iter().map(absolute_if_file).collect(),
            passed: environment::passed(&options.variables)?,
            model: options.model.clone().filter(|it| !it.is_empty()),
        })
    }

    /// The executable's name, as the first part of an agent's name.
    pub fn name(&self) -> String {
        let stem = self.executable.file_stem().unwrap_or_default();
        let stem = stem.to_string_lossy().to_lowercase();
        let words = stem.split(|it: char| !it.is_ascii_alphanumeric());
        let words: Vec<_> = words.filter(|it| !it.is_empty()).take(3).collect();
        match words.is_empty() {
            true => "runner".to_owned(),
            false => words.join("-"),
        }
    }

    /// Whether the command cannot work without the gateway.
    pub fn needs_gateway(&self) -> bool {
        self.preset.needs_model()
    }

    /// Checks the model that a preset will ask for, or takes the only one.
    pub async fn choose_model(&mut self, api: &Api) -> Result<()> {
        if !self.preset.needs_model() {
            return Ok(());
        }
        let address = api.get("/api/gateway").await?;
        let url = address["url"].as_str();
        let url = url.context("the preset needs the model gateway; set GATEWAY_URL for the API")?;
        let listed = api.gateway(url)?.get("/v1/models").await;
        let listed = listed.context("listing the gateway's models")?;
        let models = listed["data"].as_array().into_iter().flatten();
        let names: Vec<_> = models.filter_map(|it| it["id"].as_str()).collect();
        let list = names.join(", ");
        match (&self.model, names.as_slice()) {
            (_, []) => bail!("the gateway has no model; add one with `devart model add`"),
            (None, [only]) => self.model = Some((*only).to_owned()),
            (None, _) => bail!("choose a model with --model: {list}"),
            (Some(model), _) => ensure!(
                names.contains(&model.as_str()),
                "the gateway has no model {model}; it has {list}"
            ),
        }
        Ok(())
    }

    /// The arguments and the whole environment for a task with these variables.
    pub fn invocation(&self, mut of_task: Variables) -> (Vec<String>, Variables) {
        of_task.extend(self.model.clone().map(|it| ("DEVART_MODEL".to_owned(), it)));
        let expand = |text: &String| {
            PLACEHOLDERS.iter().fold(text.clone(), |text, name| {
                let value = of_task.get(*name).map_or("", String::as_str);
                text.replace(&format!("${{{name}}}"), value)
            })
        };
        let of_preset = self.preset.command.iter().map(expand);
        let arguments = of_preset.chain(self.arguments.clone()).collect();
        let mut variables = environment::inherited();
        variables.extend(
            self.preset
                .env
                .iter()
                .map(|(name, it)| (name.clone(), expand(it))),
        );
        variables.extend(self.passed.clone());
        variables.extend(of_task);
        (arguments, variables)
    }
}

fn find(executable: &str) -> Result<PathBuf> {
    let is_executable = |path: &Path| {
        let metadata = path.metadata();
        metadata.is_ok_and(|it| it.is_file() && it.permissions().mode() & 0o111 != 0)
    };
    if executable.contains('/') {
        let path = absolute(executable)?;
        ensure!(path.exists(), "{executable} does not exist");
        ensure!(
            is_executable(&path),
            "{executable} is not executable; run `chmod +x` on it"
        );
        return Ok(path);
    }
    let folders = std::env::var_os("PATH").unwrap_or_default();
    let mut paths = std::env::split_paths(&folders).map(|it| it.join(executable));
    let path = paths.find(|it| is_executable(it));
    let path = path.with_context(|| format!("{executable} is not installed, or not on PATH"))?;
    Ok(absolute(path)?)
}

/// The command runs in another directory, where `python agent.py` would not find its script.
fn absolute_if_file(argument: String) -> String {
    let is_file = argument.contains(['.', '/']) && Path::new(&argument).is_file();
    let path = absolute(&argument).ok().filter(|_| is_file);
    path.and_then(|it| it.to_str().map(str::to_owned))
        .unwrap_or(argument)
}

#[cfg(test)]
mod tests {
    use super::{PRESETS, Preset};

    #[test]
    fn every_preset_asks_for_the_chosen_model_and_keeps_permission_checks() -> anyhow::Result<()> {
        for (name, _) in PRESETS {
            let preset = Preset::read(name)?;
            assert!(preset.needs_model(), "{name}");
            let command = preset.command.join(" ").to_lowercase();
            for bypass in ["danger", "bypass", "yolo", "--yes"] {
                assert!(!command.contains(bypass), "{name}: {bypass}");
            }
        }
        Ok(())
    }
}
