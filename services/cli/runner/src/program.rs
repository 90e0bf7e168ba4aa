//! The command that runs for each task: the user's own, or a preset's.

use std::path::{Path, PathBuf, absolute};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use devart_common::{output::one_line, warn};
use reqwest::Method;
use serde_json::json;
use tokio::process::Command;
use tokio::time::timeout;

use crate::api::Api;
use crate::environment::{self, Variables};
use crate::executable::find;
use crate::options::Options;
use crate::preset::{Preset, Servers};
use crate::scripts::strict_setup;
use crate::secrets;

const CHECK_TIMEOUT: Duration = Duration::from_secs(60);

/// An executable with its arguments and environment.
pub struct Program {
    pub executable: PathBuf,
    pub preset: Preset,
    pub has_preset: bool,
    /// False without a preset and a command.
    pub has_agent: bool,
    pub arguments: Vec<String>,
    pub passed: Variables,
    /// The script of `--setup`.
    pub setup: Option<String>,
    /// The values to mask.
    pub secrets: Vec<String>,
    pub model: Option<String>,
    pub tools: Vec<String>,
    pub no_provider_fetch: bool,
    /// Why it cannot run commands here, which a turn needs.
    pub sandbox_problem: Option<String>,
}

impl Program {
    /// Fails if the executable does not exist, before any task is claimed.
    pub fn new(options: &Options) -> Result<Self> {
        let preset = options.preset.as_deref().map(Preset::read).transpose()?;
        let mut preset = preset.unwrap_or_default();
        if let Some(name) = &options.preset {
            ensure!(
                options.tools.is_empty() || preset.tools.is_some(),
                "--tools: the preset {name} does not support tool servers"
            );
        }
        if !options.no_sandbox {
            preset.command.append(&mut preset.sandbox.arguments);
            for name in &preset.sandbox.needs {
                find(name)
                    .context("unless there is --no-sandbox, the preset needs another program")?;
            }
        }
        if options.refuses_provider_fetch() {
            preset
                .command
                .append(&mut preset.no_provider_fetch.arguments);
        }
        let mut arguments = options.command.clone();
        let has_agent = options.preset.is_some() || !arguments.is_empty();
        ensure!(
            has_agent || options.takes_untrusted() && !options.no_sandbox,
            "give a --preset, or a command after --. A runner without either takes only the \
             scripts of assignments, and needs --allow-untrusted and its sandbox"
        );
        let executable = match preset.command.is_empty() {
            true if !has_agent => "bash".to_owned(),
            true => arguments.remove(0),
            false => preset.command.remove(0),
        };
        let (passed, secrets) = secrets::read(&options.variables)?;
        Ok(Self {
            executable: find(&executable)?,
            preset,
            has_preset: options.preset.is_some(),
            has_agent,
            arguments: arguments.into_iter().map(absolute_if_file).collect(),
            setup: options.setup.as_deref().map(strict_setup).transpose()?,
            secrets,
            passed,
            model: options.model.clone().filter(|it| !it.is_empty()),
            tools: options
                .tools
                .iter()
                .map(|it| it.trim().to_owned())
                .collect(),
            no_provider_fetch: options.refuses_provider_fetch(),
            sandbox_problem: None,
        })
    }

    /// The files that its arguments name.
    pub fn files(&self) -> Vec<&Path> {
        let arguments = self.preset.command.iter().chain(&self.arguments);
        arguments.map(Path::new).filter(|it| it.is_file()).collect()
    }

    /// Those of the preset's `if_in_help` that the program has. It is asked for each command, since
    /// it may be upgraded while the runner is running.
    pub async fn listed_options(&self) -> Result<Vec<String>> {
        let mut options = self.preset.if_in_help.clone();
        if options.is_empty() {
            return Ok(options);
        }
        let home = tempfile::tempdir()?;
        let mut command = Command::new(&self.executable);
        command
            .args(
                self.preset
                    .command
                    .iter()
                    .take_while(|it| !it.starts_with('-')),
            )
            .arg("--help")
            .current_dir(&home)
            .env_clear()
            .envs(environment::inherited())
            .env("HOME", home.path())
            .stdin(Stdio::null())
            .kill_on_drop(true);
        let asking = || format!("running {} --help", self.name());
        let output = timeout(CHECK_TIMEOUT, command.output()).await;
        let output = output.with_context(asking)?.with_context(asking)?;
        let help = [output.stdout, output.stderr].concat();
        let help = String::from_utf8_lossy(&help);
        ensure!(
            output.status.success(),
            "{}: {:.500}",
            asking(),
            one_line(&help)
        );
        options.retain(|option| help.split([' ', ',', '\n']).any(|it| it == option));
        let unfit = self
            .preset
            .tools
            .as_ref()
            .and_then(|it| it.not_with.as_ref());
        ensure!(
            self.tools.is_empty() || unfit.is_none_or(|it| !options.contains(it)),
            "--tools: this version of {} calls the model before its tool servers are connected. \
             Install the previous major version",
            self.name()
        );
        Ok(options)
    }

    /// For a runner without a sandbox. If the program's own one cannot start, all of its commands
    /// fail, and it still exits with 0.
    pub async fn check_own_sandbox(&mut self) -> Result<()> {
        let (preset, sandbox) = (&self.preset, &self.preset.sandbox);
        let is_given = |text: &String| self.arguments.iter().any(|it| it.contains(text));
        if sandbox.check.is_empty() || sandbox.disabled_by.iter().any(is_given) {
            return Ok(());
        }
        let state = tempfile::tempdir()?;
        let variables = [(
            "DEVART_STATE_DIR".to_owned(),
            state.path().display().to_string(),
        )]
        .into();
        let expand = |text: &String| preset.expand(text, &variables, &Servers::new());
        let mut command = Command::new(&self.executable);
        command
            .args(sandbox.check.iter().map(expand))
            .current_dir(&state)
            .env_clear()
            .envs(environment::inherited())
            .envs(preset.env.iter().map(|(name, it)| (name, expand(it))))
            .envs(&self.passed)
            .stdin(Stdio::null())
            .kill_on_drop(true);
        let cause = match timeout(CHECK_TIMEOUT, command.output()).await {
            Ok(Ok(output)) if output.status.success() => return Ok(()),
            Ok(output) => String::from_utf8_lossy(&output?.stderr).into_owned(),
            Err(elapsed) => elapsed.to_string(),
        };
        let problem = format!(
            "the sandbox of {} cannot start on this runner ({}). Allow user namespaces, and remove \
             --no-sandbox; see docs/operations/runners.md",
            self.name(),
            one_line(cause.trim().lines().last().unwrap_or_default())
        );
        warn!("warning: turns of issues will be declined, because {problem}");
        self.sandbox_problem = Some(problem);
        Ok(())
    }

    /// The executable's name, as the first part of an agent's name.
    pub fn name(&self) -> String {
        let stem = self.executable.file_stem().unwrap_or_default();
        let stem = stem.to_string_lossy().to_lowercase();
        let words = stem.split(|it: char| !it.is_ascii_alphanumeric());
        let words: Vec<_> = words.filter(|it| !it.is_empty()).take(3).collect();
        match words.is_empty() {
            _ if !self.has_agent => "scripts".to_owned(),
            true => "runner".to_owned(),
            false => words.join("-"),
        }
    }

    /// Identifies the runners that can continue this one's directories.
    pub fn owner(&self, api: &Api) -> String {
        format!("{} {} {:?}", api.url, self.name(), self.arguments)
    }

    /// Whether the command cannot work without the gateway.
    pub fn needs_gateway(&self) -> bool {
        self.preset.uses("DEVART_MODEL") || !self.tools.is_empty()
    }

    /// Checks the model that the command will ask for. A preset defaults to the only one.
    pub async fn choose_model(&mut self, api: &Api) -> Result<()> {
        if self.preset.uses("DEVART_MODEL") {
            self.model = Some(self.find_model(api).await?);
        } else if self.model.is_some()
            && let Err(error) = self.find_model(api).await
        {
            // The user's own command may use the name for something else.
            warn!("--model: {error:#}");
        }
        if self.preset.uses("DEVART_MODEL_WINDOW")
            && !self.passed.contains_key("DEVART_MODEL_WINDOW")
        {
            warn!(
                "warning: {} needs the model's context window to compact a long session. Pass \
                 --env DEVART_MODEL_WINDOW=TOKENS",
                self.name()
            );
        }
        Ok(())
    }

    async fn find_model(&self, api: &Api) -> Result<String> {
        let listed = gateway(api).await?.get("/v1/models").await;
        let listed = listed.context("listing the gateway's models")?;
        let models = listed["data"].as_array().into_iter().flatten();
        let names: Vec<_> = models.filter_map(|it| it["id"].as_str()).collect();
        let list = names.join(", ");
        match (&self.model, names.as_slice()) {
            (_, []) => bail!("the gateway has no model; add one with `devart model add`"),
            (None, [only]) => Ok((*only).to_owned()),
            (None, _) => bail!("choose a model with --model: {list}"),
            (Some(model), _) if names.iter().any(|it| serves(it, model)) => Ok(model.clone()),
            (Some(model), _) => bail!("the gateway has no model {model}; it has {list}"),
        }
    }

    /// Checks the servers of `--tools`. Coding agents ignore a server that they cannot find, so a
    /// typo must stop the runner.
    pub async fn check_tools(&self, api: &Api) -> Result<()> {
        let ping = json!({"jsonrpc": "2.0", "id": 1, "method": "ping"});
        self.listed_options().await?;
        for name in &self.tools {
            let is_allowed = |it: char| it.is_ascii_alphanumeric() || "_.-".contains(it);
            ensure!(
                !name.is_empty() && name.chars().all(is_allowed),
                "--tools: {name:?} is not a server name; use letters, digits and _.-"
            );
            ensure!(
                name != "devart",
                "--tools: the name devart is reserved for the API's MCP server"
            );
            let (gateway, path) = (gateway(api).await?, format!("/mcp/{name}"));
            match gateway.send(Method::POST, &path, Some(&ping), None).await {
                Err(failure) if failure.status == Some(404) => {
                    bail!("--tools: the gateway has no tool server {name}; see `devart tool list`")
                }
                Err(failure) if failure.status.is_none() => bail!("--tools: {failure}"),
                _ => (),
            }
        }
        Ok(())
    }
}

/// Whether a listed name, which can be a pattern such as `claude-*`, matches the model.
fn serves(listed: &str, model: &str) -> bool {
    match listed.split_once('*') {
        Some((start, end)) => model.starts_with(start) && model.ends_with(end),
        None => listed == model,
    }
}

async fn gateway(api: &Api) -> Result<Api> {
    let address = api.get("/api/gateway").await?;
    let url = address["url"].as_str();
    api.gateway(url.context("no gateway is configured; set GATEWAY_URL for the API")?)
}

/// Makes an argument absolute if it names a file. The command runs in another directory, where
/// `python agent.py` would not find its script.
fn absolute_if_file(argument: String) -> String {
    let is_file = argument.contains(['.', '/']) && Path::new(&argument).is_file();
    let path = absolute(&argument).ok().filter(|_| is_file);
    path.and_then(|it| it.to_str().map(str::to_owned))
        .unwrap_or(argument)
}
