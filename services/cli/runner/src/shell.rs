//! Runs commands and scripts in a directory, with or without a sandbox. It needs no task.

use std::collections::BTreeSet;
use std::fs::File;
use std::future::pending;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::time::{Duration, Instant};

use anyhow::{Context, Error, Result};
use tokio::sync::oneshot::Receiver;
use tokio::time::sleep;

use crate::access::{Access, TMPDIR};
use crate::hints;
use crate::obstacle::Interruption;
use crate::output::{Capture, Log, Printed};
use crate::process::Process;
use crate::sandbox::Sandbox;
use crate::workspace::Saver;

/// The time for each script of a repository, unless there is a `--timeout`.
const SCRIPT_SECONDS: u32 = 30 * 60;

pub struct Shell<'a> {
    pub sandbox: Option<&'a Sandbox>,
    pub directory: &'a Path,
    pub timeout: Option<u32>,
    pub log: Log,
    /// These are masked in all output.
    pub secrets: Vec<String>,
    /// Ends the running command, and becomes its error.
    pub interrupted: &'a mut Receiver<Interruption>,
}

/// Scripts and at most one command, which share a sandbox and its network. All of their processes
/// end together.
pub struct Group {
    process: Process,
    outputs: Vec<Capture>,
}

impl Group {
    /// Closes a sandbox's network. It cannot be opened again.
    pub async fn disconnect(&mut self) {
        self.process.disconnect().await;
    }

    pub async fn end(self) {
        self.process.end().await;
        for output in self.outputs {
            output.finish().await;
        }
    }
}

/// How a command or a script has ended.
pub struct Ended {
    /// The error describes a timeout.
    pub status: Result<ExitStatus, String>,
    pub printed: Printed,
    /// Names the hosts that the proxy has refused.
    pub refusal: Option<String>,
    is_confined: bool,
    pub duration: Duration,
}

impl Ended {
    /// The flags of the sandbox that may help after a failure, in one line each.
    pub fn hints(&self) -> Vec<String> {
        let guessed = hints::of(&self.printed).filter(|_| self.is_confined);
        self.refusal.iter().cloned().chain(guessed).collect()
    }

    /// `None` after a success. The first line has no output of the script, so it can be published.
    pub fn error(&self, name: &str) -> Option<String> {
        let cause = match &self.status {
            Ok(status) if status.success() => return None,
            Ok(status) => status.to_string(),
            Err(timeout) => timeout.clone(),
        };
        let mut lines = vec![format!("{name} failed ({cause})")];
        lines.extend(self.hints());
        lines.push(self.printed.ends());
        Some(lines.join("\n").trim_end().to_owned())
    }
}

impl Shell<'_> {
    /// A shell whose sandboxes see only another directory.
    pub fn within<'s>(&'s mut self, directory: &'s Path) -> Shell<'s> {
        Shell {
            sandbox: self.sandbox,
            directory,
            timeout: self.timeout,
            log: self.log.clone(),
            secrets: self.secrets.clone(),
            interrupted: self.interrupted,
        }
    }

    pub async fn open(&self, access: &Access) -> Result<Group> {
        let process = match self.sandbox {
            Some(sandbox) => sandbox.open(self.directory, access).await,
            None => Process::open().await,
        };
        Ok(Group {
            process: process.context("starting a command")?,
            outputs: Vec::new(),
        })
    }

    /// Runs one command in a group of its own.
    pub async fn run(&mut self, access: &Access, command: Command) -> Result<Ended> {
        let group = self.open(access).await?;
        self.run_last(group, command, None, None).await
    }

    /// Runs a script, and leaves its background processes running. After a timeout or an error,
    /// the group can only be ended.
    pub async fn run_script(&mut self, group: &mut Group, mut command: Command) -> Result<Ended> {
        let process = &mut group.process;
        let started = process.start_script(self.placed(&mut command)).await;
        let output = started.with_context(|| starting(&command))?;
        let mut output = Capture::of_script(output, self.log.clone(), self.secrets.clone());
        let began = Instant::now();
        let status = self.wait(process, SCRIPT_SECONDS, pending()).await;
        let duration = began.elapsed();
        let printed = output.so_far().await;
        group.outputs.push(output);
        let refusal = self.refusal(process.refused_hosts()).await;
        Ok(Ended {
            status: status?,
            printed,
            refusal,
            is_confined: self.sandbox.is_some(),
            duration,
        })
    }

    /// Runs a command with only its explicit variables, and then ends the group.
    pub async fn run_last(
        &mut self,
        mut group: Group,
        mut command: Command,
        input: Option<File>,
        mut saver: Option<&mut Saver>,
    ) -> Result<Ended> {
        let process = &mut group.process;
        let started = process.start(self.placed(&mut command), input).await;
        let (stdout, stderr) = started.with_context(|| starting(&command))?;
        let output = Capture::of_command(stdout, stderr, self.log.clone(), self.secrets.clone());
        let processes = process.tree();
        let saving = async {
            match &mut saver {
                Some(saver) => saver.keep(processes).await,
                None => pending().await,
            }
        };
        let began = Instant::now();
        let mut status = self.wait(process, u32::MAX, saving).await;
        let duration = began.elapsed();
        let has_succeeded = matches!(&status, Ok(Ok(status)) if status.success());
        let refused = process.refused_hosts();
        group.end().await;
        // A task whose files were not saved is not done.
        if let Some(saver) = &mut saver
            && let Err(error) = saver.finish(has_succeeded).await
            && has_succeeded
        {
            status = Err(error);
        }
        let printed = output.finish().await;
        let refusal = self.refusal(refused).await;
        Ok(Ended {
            status: status?,
            printed,
            refusal,
            is_confined: self.sandbox.is_some(),
            duration,
        })
    }

    /// The `TMPDIR` of its commands.
    pub fn temporary(&self) -> PathBuf {
        match self.sandbox {
            Some(_) => TMPDIR.into(),
            None => self.directory.join("tmp"),
        }
    }

    fn placed<'c>(&self, command: &'c mut Command) -> &'c Command {
        let work = self.directory.join("work");
        command
            .current_dir(&work)
            .envs([("PWD", work), ("TMPDIR", self.temporary())])
    }

    async fn wait(
        &mut self,
        process: &mut Process,
        default_seconds: u32,
        failure: impl Future<Output = Error>,
    ) -> Result<Result<ExitStatus, String>> {
        let limit = self.timeout.unwrap_or(default_seconds);
        tokio::select! {
            status = process.wait() => Ok(Ok(status?)),
            Ok(interruption) = &mut *self.interrupted => Err(interruption.into()),
            error = failure => Err(error),
            () = sleep(Duration::from_secs(limit.into())) => {
                Ok(Err(format!("the command did not finish within {limit} seconds")))
            }
        }
    }

    async fn refusal(&self, hosts: BTreeSet<String>) -> Option<String> {
        if hosts.is_empty() {
            return None;
        }
        let flags = String::from_iter(hosts.iter().map(|it| format!(" --egress {it}")));
        let note = format!("the sandbox refused connections. To allow them, add{flags}");
        self.log.note(&note).await;
        Some(note)
    }
}

fn starting(command: &Command) -> String {
    format!("starting {}", command.get_program().display())
}
