//! One attempt of a task: starts the command, waits for it, and reports how it ended.

use std::fs::{self, File};
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result};
use devart_common::{output::one_line, say, warn};
use reqwest::Method;
use serde_json::{Value, json};
use tokio::process::Command;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use crate::api::{Api, Failure, gateway_root};
use crate::directory::Directory;
use crate::environment::Variables;
use crate::leases::{Interruption, Lease, Leases};
use crate::options::Options;
use crate::output::{self, Tail};
use crate::process::Process;
use crate::program::Program;

/// Half of the API's limit for a result, which leaves room for JSON's escapes.
const RESULT_BYTES: usize = 128 * 1024;
const ERROR_BYTES: usize = 2000;
/// How long the last output may take. A process that left the group can keep the pipes open.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(15);
/// The variables whose values must not reach the log or the result.
const TOKENS: [&str; 2] = ["DEVART_TASK_TOKEN", "OPENAI_API_KEY"];

enum Outcome {
    Completed(String),
    Failed(String),
    Untrusted,
    Interrupted(Interruption),
}

/// A claimed task, and what is needed to run it.
pub struct Attempt<'a> {
    pub api: &'a Api,
    pub program: &'a Program,
    pub options: &'a Options,
    pub leases: &'a Leases,
    pub lease: Lease,
    pub task: Value,
}

impl Attempt<'_> {
    pub async fn run(self, interrupted: oneshot::Receiver<Interruption>) {
        let id = self.lease.task_id;
        let outcome = if self.task["trust"] == "external" && !self.options.allow_untrusted {
            Outcome::Untrusted
        } else {
            say!("task {id}: started: {}", one_line(self.text_of("title")));
            let executed = self.execute(interrupted).await;
            executed.unwrap_or_else(|error| Outcome::Failed(format!("{error:#}")))
        };
        match self.report(outcome).await {
            Ok(summary) => say!("task {id}: {summary}"),
            Err(failure) if failure.is_lease_lost() => say!("task {id}: {}", self.lost()),
            Err(failure) => warn!("task {id}: its outcome could not be reported: {failure}"),
        }
    }

    async fn execute(&self, mut interrupted: oneshot::Receiver<Interruption>) -> Result<Outcome> {
        let directory = Directory::create(self.lease.task_id, self.options.keep).await?;
        if self.options.keep {
            say!(
                "task {}: its files are in {}",
                self.lease.task_id,
                directory.path.display()
            );
        }
        let (mut command, secrets) = self.prepare(&directory.path).await?;
        let starting = || format!("starting {}", self.program.executable.display());
        let mut process = Process::start(&mut command).with_context(starting)?;

        let (result, errors) = (Tail::new(RESULT_BYTES), Tail::new(ERROR_BYTES));
        let (log, lines) = mpsc::unbounded_channel();
        let stdout = process.child.stdout.take().context("no standard output")?;
        let stderr = process.child.stderr.take().context("no standard error")?;
        let mut copying = JoinSet::new();
        copying.spawn(output::read(
            stdout,
            result.clone(),
            log.clone(),
            secrets.clone(),
        ));
        copying.spawn(output::read(stderr, errors.clone(), log, secrets.clone()));
        copying.spawn(output::send(self.api.clone(), self.lease, lines));

        let limit = self.options.timeout.unwrap_or(u32::MAX);
        let ended = tokio::select! {
            status = process.wait() => Ok(status?),
            Ok(interruption) = &mut interrupted => Err(Outcome::Interrupted(interruption)),
            () = sleep(Duration::from_secs(limit.into())) => {
                Err(Outcome::Failed(format!("the command did not finish within {limit} seconds")))
            }
        };
        process.end().await;
        let _drained = timeout(DRAIN_TIMEOUT, copying.join_all()).await;
        Ok(match ended {
            Ok(status) if status.success() => Outcome::Completed(result.text(&secrets)),
            Ok(status) => {
                // During a stop the gateway refuses calls at once, before the next heartbeat.
                let _asked = self.leases.beat(self.api).await;
                if let Ok(interruption) = interrupted.try_recv() {
                    return Ok(Outcome::Interrupted(interruption));
                }
                let error = format!("the command failed ({status})\n{}", errors.text(&secrets));
                Outcome::Failed(error.trim_end().to_owned())
            }
            Err(outcome) => outcome,
        })
    }

    /// Writes the task's files, and returns the command with the tokens that it is given.
    async fn prepare(&self, directory: &Path) -> Result<(Command, Vec<String>)> {
        let [work, state, temporary, json, text] =
            ["work", "state", "tmp", "task.json", "task.txt"].map(|it| directory.join(it));
        fs::create_dir(&work)?;
        fs::create_dir(&state)?;
        fs::create_dir(&temporary)?;
        let mut task = self.task.clone();
        task.as_object_mut().and_then(|it| it.remove("lease_token"));
        fs::write(&json, task.to_string())?;
        let parts = [self.text_of("title"), self.text_of("description")];
        fs::write(&text, format!("{}\n", parts.join("\n\n").trim_end()))?;

        let mut variables = self.credentials().await?;
        let secrets = TOKENS
            .iter()
            .filter_map(|it| variables.get(*it).cloned())
            .collect();
        for (name, path) in [
            ("PWD", &work),
            ("TMPDIR", &temporary),
            ("DEVART_STATE_DIR", &state),
            ("DEVART_TASK_FILE", &json),
        ] {
            variables.insert(name.to_owned(), path.display().to_string());
        }
        let (arguments, variables) = self.program.invocation(variables);
        let mut command = Command::new(&self.program.executable);
        command
            .args(arguments)
            .env_clear()
            .envs(variables)
            .current_dir(work);
        command
            .stdin(File::open(text)?)
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        Ok((command, secrets))
    }

    /// The addresses of the API and the gateway, with tokens that are limited to this task.
    async fn credentials(&self) -> Result<Variables> {
        let token = self.change(Method::POST, "token", json!({})).await?;
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let mut variables = vec![
            ("DEVART_API_URL", self.api.url.clone()),
            ("DEVART_MCP_URL", format!("{}/mcp", self.api.url)),
            ("DEVART_TASK_ID", self.lease.task_id.to_string()),
            ("DEVART_TASK_TOKEN", text(&token["token"])),
        ];
        match self.change(Method::POST, "gateway", json!({})).await {
            Ok(access) => {
                let root = gateway_root(&text(&access["base_url"]));
                variables.extend([
                    ("OPENAI_BASE_URL", format!("{root}/v1")),
                    ("OPENAI_API_KEY", text(&access["api_key"])),
                    ("ANTHROPIC_BASE_URL", root),
                    ("ANTHROPIC_AUTH_TOKEN", text(&access["api_key"])),
                ]);
            }
            Err(failure) if failure.code == "no_gateway" && !self.program.needs_gateway() => (),
            Err(failure) => return Err(failure.into()),
        }
        Ok(variables
            .into_iter()
            .map(|(name, value)| (name.to_owned(), value))
            .collect())
    }

    /// Returns a line for the runner's own output.
    async fn report(&self, outcome: Outcome) -> Result<String, Failure> {
        let error = match outcome {
            Outcome::Completed(result) => {
                let body = json!({"status": "DONE", "result": result});
                match self.change(Method::PUT, "status", body).await {
                    Err(failure) if matches!(failure.status, Some(413 | 422)) => {
                        format!("the command's output was refused as a result: {failure}")
                    }
                    completed => return completed.map(|_| "completed".to_owned()),
                }
            }
            Outcome::Failed(error) => error,
            Outcome::Untrusted => {
                let reason = "it has untrusted input, and --allow-untrusted is not set";
                let body = json!({"error": reason, "for_now": true});
                self.change(Method::POST, "decline", body).await?;
                return Ok(format!("left to other agents: {reason}"));
            }
            Outcome::Interrupted(Interruption::Requeue(reason)) => {
                self.change(Method::POST, "release", json!({})).await?;
                return Ok(format!("requeued ({})", one_line(&reason)));
            }
            Outcome::Interrupted(Interruption::LeaseLost) => return Ok(self.lost()),
        };
        let body = json!({"error": error, "retryable": true});
        self.change(Method::POST, "report-failure", body).await?;
        Ok(format!("failed: {}", one_line(&error)))
    }

    fn lost(&self) -> String {
        let id = self.lease.task_id;
        format!("ended: it was cancelled, timed out or waits for approval; see `devart why {id}`")
    }

    async fn change(
        &self,
        method: Method,
        action: &str,
        mut body: Value,
    ) -> Result<Value, Failure> {
        body["lease_token"] = json!(self.lease.lease_token);
        let path = format!("/api/tasks/{}/{action}", self.lease.task_id);
        self.api.change(method, &path, &body).await
    }

    fn text_of(&self, field: &str) -> &str {
        self.task[field].as_str().unwrap_or_default()
    }
}
