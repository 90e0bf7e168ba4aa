//! Starts `devart agent run` for each turn of one assignment, so that two commands never take each
//! other's work.

use std::fs::{DirBuilder, File};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use devart_api_types::assignment::Assignment;
use devart_common::layout::Layout;
use devart_core::status::TaskStatus;
use devart_operator::commands::assign::OwnRunner;
use devart_supervisor::logs;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tokio::process::{Child, Command};
use uuid::Uuid;

use super::CAPABILITY;
use super::plan::Plan;

/// The time before a turn that could not be started is tried again, as while it is paused.
const PAUSE: Duration = Duration::from_secs(2);

pub struct Runner<'a> {
    layout: &'a Layout,
    plan: &'a Plan,
    process: Option<Child>,
    last_start: Option<(Uuid, Instant)>,
}

impl<'a> Runner<'a> {
    pub fn new(layout: &'a Layout, plan: &'a Plan) -> Self {
        Self {
            layout,
            plan,
            process: None,
            last_start: None,
        }
    }

    /// Starts the turn that waits for a runner, if there is one. Fails if the last runner has.
    pub fn serve(&mut self, it: &Assignment) -> Result<()> {
        let id = it.summary.id.to_string();
        let log = format!("runner-{}", &id[id.len() - 8..]);
        if let Some(process) = &mut self.process {
            let Some(status) = process.try_wait()? else {
                return Ok(());
            };
            self.process = None;
            ensure!(
                status.success(),
                "the runner has failed:\n{}To try again: devart assign --resume {id}",
                logs::tail(self.layout, &log, 5)
            );
        }
        let turn = it
            .turns
            .iter()
            .find(|it| it.status.0 == TaskStatus::Todo)
            .map(|it| it.task_id);
        let is_recent = |turn: &Uuid| {
            self.last_start
                .is_some_and(|it| it.0 == *turn && it.1.elapsed() < PAUSE)
        };
        if let Some(turn) = turn.filter(|it| !is_recent(it)) {
            self.process = Some(self.start(turn, &log).context("starting the runner")?);
            self.last_start = Some((turn, Instant::now()));
        }
        Ok(())
    }

    fn start(&self, turn: Uuid, log: &str) -> Result<Child> {
        let Plan {
            options,
            registries,
            agent,
            ..
        } = self.plan;
        let log = File::options()
            .create(true)
            .append(true)
            .open(self.layout.log_file(log))?;
        let mut command = Command::new(std::env::current_exe()?);
        command
            .args([
                "agent",
                "run",
                "--allow-untrusted",
                "--capability",
                CAPABILITY,
            ])
            .arg(format!("--task={turn}"));
        command.args(
            agent
                .iter()
                .flat_map(|it| ["--preset", &it.preset, "--model", &it.model]),
        );
        command.args(
            registries
                .egress
                .iter()
                .chain(&options.egress)
                .map(|it| format!("--egress={it}")),
        );
        // Other users can read a command line, and a mirror's path can have a token.
        command.envs(&registries.variables);
        let variables = registries
            .variables
            .keys()
            .copied()
            .chain(options.env.iter().map(String::as_str));
        command.args(variables.flat_map(|it| ["--env", it]));
        command.args(
            options
                .mounts
                .iter()
                .flat_map(|it| [Path::new("--mount"), it]),
        );
        // Its agent belongs to this installation, and must not outlive it in the user's settings.
        command
            .env("XDG_CONFIG_HOME", folder(self.layout))
            .env("DEVART_ROOT", &self.layout.repo);
        command
            .env_remove("DEVART_API_KEY")
            .env_remove("DEVART_MODEL");
        Ok(command
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log)
            .process_group(0)
            .spawn()?)
    }

    /// Waits until the runner has exited. With `interrupts`, it first requeues its turn.
    pub async fn end(&mut self, interrupts: bool) -> Result<()> {
        if let Some(mut process) = self.process.take() {
            if let Some(pid) = process.id().filter(|_| interrupts) {
                kill(Pid::from_raw(pid.cast_signed()), Signal::SIGTERM)?;
            }
            process.wait().await?;
        }
        Ok(())
    }
}

/// The folder of consents, of each assignment's options, and of the runner's key.
pub fn folder(layout: &Layout) -> PathBuf {
    layout.resolved_state().join("assign")
}

pub fn write(layout: &Layout, path: &Path, text: &str) -> Result<()> {
    let created = DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(folder(layout));
    let written = created.and_then(|()| std::fs::write(path, text));
    written.with_context(|| format!("writing {}", path.display()))
}

pub fn remember(layout: &Layout, id: Uuid, options: &OwnRunner) -> Result<()> {
    write(
        layout,
        &folder(layout).join(format!("{id}.json")),
        &serde_json::to_string(options)?,
    )
}

/// The options with which an assignment began, if it began here.
pub fn recall(layout: &Layout, id: Uuid) -> Option<OwnRunner> {
    let text = std::fs::read_to_string(folder(layout).join(format!("{id}.json")));
    serde_json::from_str(&text.ok()?).ok()
}

/// Adds the options that are given now to the earlier ones.
pub fn joined(mut all: OwnRunner, given: &OwnRunner) -> OwnRunner {
    let given = given.clone();
    if given.preset.is_some() {
        (all.preset, all.model) = (given.preset, None);
    }
    all.model = given.model.or(all.model);
    all.egress.extend(given.egress);
    all.mounts.extend(given.mounts);
    all.env.extend(given.env);
    all
}
