//! An example agent as a process.

use std::fs::File;
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use devart_common::installation::Installation;
use devart_common::layout::Layout;
use devart_operator::api::Api;
use devart_stack::{gateway, logs};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tokio::process::{Child, Command};

use super::registered::Registered;

const LOG: &str = "example-agent";

/// A running example agent.
pub struct ExampleAgent {
    layout: Layout,
    child: Child,
}

impl ExampleAgent {
    /// Starts the agent of a folder of `agents/examples`, with what else its environment has.
    pub fn start(
        layout: &Layout,
        api: &Api,
        agent: &Registered,
        example: &str,
        environment: &[(&str, &str)],
    ) -> Result<Self> {
        let mut command = Command::new(layout.venv().join("bin/python"));
        command
            .arg("agent.py")
            .current_dir(layout.repo.join("agents/examples").join(example));
        Self::spawn(layout, api, agent, command, environment).context(
"could not start the example agent; run `devart setup` to create its Python environment")
    }

    /// Starts any command as this agent.
    pub fn spawn(
        layout: &Layout,
        api: &Api,
        agent: &Registered,
        mut command: Command,
        environment: &[(&str, &str)],
    ) -> Result<Self> {
        // A log of this agent alone.
        let log = File::create(layout.log_file(LOG)).context("creating the agent's log")?;
        let errors = log.try_clone().context("sharing the agent's log")?;
        let installation = Installation::open(layout)?;
        let child = command
            .env("DEVART_API_URL", &api.url)
            .env("DEVART_API_KEY", &agent.api_key)
            .env("DEVART_PREFETCH", "2")
            .env("RABBITMQ_URL", installation.get("RABBITMQ_URL")?)
            // Whatever the environment says: the demo never calls a model that costs money.
            .env("DEVART_MODEL", gateway::MOCK_MODEL)
            .env_remove("DEVART_GATEWAY_URL")
            .envs(environment.iter().copied())
            // All of them are on this machine: no proxy of the environment is to be asked.
            .env("NO_PROXY", "127.0.0.1")
            .stdin(Stdio::null())
            .stdout(log)
            .stderr(errors)
            .kill_on_drop(true)
            .spawn()?;
        Ok(Self {
            layout: layout.clone(),
            child,
        })
    }

    /// Fails when it has ended, which it does not do by itself.
    pub fn must_live(&mut self) -> Result<()> {
        match self
            .child
            .try_wait()
            .context("checking the agent's process")?
        {
            None => Ok(()),
            Some(status) => bail!("the example agent exited with {status}\n{}", self.said()),
        }
    }

    /// The end of what it wrote.
    pub fn said(&self) -> String {
        let end = logs::tail(&self.layout, LOG, 15);
        format!("the agent's log ends:\n{end}")
    }

    /// What it wrote on the last line with these words, without time and logger.
    pub fn said_of(&self, words: &str) -> Option<String> {
        let log = std::fs::read_to_string(self.layout.log_file(LOG)).ok()?;
        let line = log.lines().rfind(|line| line.contains(words))?;
        Some(line.split_once(": ")?.1.to_owned())
    }

    /// Ends it as a power failure would: by SIGKILL.
    pub async fn kill(mut self) -> Result<()> {
        self.child.kill().await.context("killing the agent")
    }

    /// Asks it to end, and sees to it that it does.
    pub async fn stop(mut self) {
        if let Some(pid) = self.child.id().and_then(|pid| i32::try_from(pid).ok()) {
            let _ = kill(Pid::from_raw(pid), Signal::SIGTERM);
        }
        if tokio::time::timeout(Duration::from_secs(10), self.child.wait())
            .await
            .is_err()
        {
            let _ = self.child.kill().await;
        }
    }
}
