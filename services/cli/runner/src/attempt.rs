//! One attempt of a task: starts the command, waits for it, and reports how it ended.

mod checkout;
mod execution;
mod outage;
mod results;
mod screening;
mod setup;
mod turn;

use std::process::ExitStatus;
use std::sync::OnceLock;
use std::time::Duration;

use anyhow::Result;
use devart_common::{output::one_line, say, warn};
use devart_core::coding::turn_report::Cause;
use devart_snapshot::TooLarge;
use reqwest::Method;
use serde_json::{Value, json};
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep};

use crate::api::{Api, Failure};
use crate::cache::Caches;
use crate::cleanup;
use crate::crashes::{self, Crashes};
use crate::directory::{self, InUse};
use crate::launch::Launcher;
use crate::leases::{Lease, Leases};
use crate::obstacle::{Interruption, Obstacle};
use crate::options::Options;
use crate::output::{ERROR_BYTES, Printed};
use crate::program::Program;
use crate::sandbox::Sandbox;
use crate::scripts::ScriptFailed;

/// How long to wait for the gateway to record the end of a stream.
const RECORD_TIMEOUT: Duration = Duration::from_secs(10);

enum Outcome {
    Completed(String),
    /// The request for a proposal whose files are uploaded.
    Proposed(Value),
    /// The database has ended the attempt, for this reason.
    Ended(String),
    Failed(String),
    /// Another attempt would fail in the same way.
    FailedPermanently(String),
    /// The command has succeeded, but its output files cannot be stored. It must not run again.
    Unsaved(String),
    Crashed(String),
    /// The command failed, and devart was unavailable while it ran.
    MetOutage(String),
    /// The attempt cannot start yet.
    Deferred(String),
    Untrusted,
    Interrupted(Interruption),
    /// A failure or a deferral whose cause the database knows.
    Caused(Cause, Box<Outcome>),
}

impl Outcome {
    fn because(self, cause: Cause) -> Self {
        Self::Caused(cause, Box::new(self))
    }

    /// For a runner without a preset or a command.
    fn needs_agent() -> Self {
        let reason = "it needs a coding agent, and this runner has no --preset and no command";
        Self::Deferred(reason.to_owned()).because(Cause::NeedsAgent)
    }
}

impl From<anyhow::Error> for Outcome {
    fn from(error: anyhow::Error) -> Self {
        let text = format!("{error:#}");
        let obstacle = error.downcast_ref::<Obstacle>();
        if let Some(interruption) = error.downcast_ref::<Interruption>() {
            Self::Interrupted(interruption.clone())
        } else if matches!(obstacle, Some(Obstacle::Temporary(_))) || error.is::<InUse>() {
            Self::Deferred(text)
        } else if matches!(obstacle, Some(Obstacle::Ended(_))) {
            Self::Ended(text)
        } else if obstacle.is_some() || error.is::<TooLarge>() {
            Self::FailedPermanently(text)
        } else if let Some(script) = error.downcast_ref::<ScriptFailed>() {
            Self::Failed(text).because(script.1)
        } else {
            Self::Failed(text)
        }
    }
}

/// A claimed task, and what is needed to run it.
pub struct Attempt<'a> {
    pub api: &'a Api,
    pub program: &'a Program,
    pub sandbox: Option<&'a Sandbox>,
    pub caches: Option<&'a Caches>,
    pub options: &'a Options,
    pub leases: &'a Leases,
    pub crashes: &'a Crashes,
    pub lease: Lease,
    pub task: Value,
    /// Its checkout says so.
    pub is_turn: OnceLock<bool>,
}

impl Attempt<'_> {
    pub async fn run(self, mut interrupted: oneshot::Receiver<Interruption>) {
        let id = self.lease.task_id;
        let mut cause = None;
        let outcome = if self.task["trust"] == "external" && !self.options.takes_untrusted() {
            Outcome::Untrusted
        } else {
            say!("task {id}: started: {}", one_line(self.text_of("title")));
            let missed_beats = self.api.missed_beats();
            let (Ok(mut outcome) | Err(mut outcome)) = self.execute(&mut interrupted).await;
            if let Outcome::Caused(known, inner) = outcome {
                (cause, outcome) = (Some(known), *inner);
            }
            match outcome {
                Outcome::Failed(error) if self.api.missed_beats() > missed_beats => {
                    Outcome::MetOutage(error)
                }
                outcome => outcome,
            }
        };
        let is_final = matches!(
            outcome,
            Outcome::Completed(_)
                | Outcome::Proposed(_)
                | Outcome::Ended(_)
                | Outcome::FailedPermanently(_)
                | Outcome::Unsaved(_)
        );
        let is_lost = matches!(
            outcome,
            Outcome::Interrupted(Interruption::LeaseLost) | Outcome::Ended(_)
        );
        let reported = self.report(outcome, cause).await;
        if is_lost || reported.as_ref().is_err_and(Failure::is_lease_lost) {
            self.lease.free_slot(self.api).await;
        }
        let has_ended = is_final && reported.is_ok();
        if has_ended {
            self.crashes.forget(id);
        }
        if self.options.resume && !self.options.keep {
            match has_ended {
                true => directory::remove(id),
                false => cleanup::remove_if_ended(self.api, id).await,
            }
        }
        match reported {
            Ok(summary) => say!("task {id}: {summary}"),
            Err(failure) if failure.is_lease_lost() => say!("task {id}: {}", self.lost()),
            Err(failure) => warn!("task {id}: its outcome could not be reported: {failure}"),
        }
    }

    /// The outcome of a command that has exited.
    async fn conclude(
        &self,
        status: ExitStatus,
        printed: Printed,
        launcher: &Launcher<'_>,
        needs_reply: bool,
        interrupted: &mut oneshot::Receiver<Interruption>,
    ) -> Result<Outcome> {
        let (result, errors) = (&printed.result, &printed.errors);
        let cause = match status.success() {
            true => self
                .why_unfinished(result, errors)
                .await?
                .map(str::to_owned),
            false => Some(format!("the command failed ({status})")),
        };
        let Some(cause) = cause else {
            let result = match needs_reply && result.is_empty() {
                true => "(No reply.)",
                false => result,
            };
            return self.store_results(launcher, result, printed.whole).await;
        };
        // Send a heartbeat now: the command may have failed because of a stop, which the gateway
        // enforces before the next heartbeat reports it.
        let _asked = self.leases.beat(self.api).await;
        if let Ok(interruption) = interrupted.try_recv() {
            return Ok(Outcome::Interrupted(interruption));
        }
        Ok(self.diagnose(status, cause, &printed.ends()).await)
    }

    /// Why the work is not done despite an exit status of 0.
    async fn why_unfinished(&self, stdout: &str, stderr: &str) -> Result<Option<&'static str>> {
        let preset = &self.program.preset;
        if !preset.check_last_call && preset.unfinished.is_none() {
            return Ok(None);
        }
        let last_is = |calls: &[Value], outcome: &str| {
            calls.first().is_some_and(|it| it["outcome"] == outcome)
        };
        let deadline = Instant::now() + RECORD_TIMEOUT;
        let mut calls = self.model_calls().await?;
        while last_is(&calls, "running") && Instant::now() < deadline {
            sleep(Duration::from_millis(200)).await;
            calls = self.model_calls().await?;
        }
        if preset.check_last_call && !last_is(&calls, "succeeded") {
            return Ok(Some("the command exited without a response from the model"));
        }
        let signs = preset.unfinished.as_ref();
        Ok(signs.and_then(|it| it.find(&calls, stdout, stderr)))
    }

    /// Finds out why the command did not succeed, and whether to run it again.
    async fn diagnose(&self, status: ExitStatus, mut cause: String, printed: &str) -> Outcome {
        let explained = |cause: &str| format!("{cause}\n{printed}").trim_end().to_owned();
        if let Some(signal) = crashes::signal(status) {
            let cause = format!("the command crashed ({signal})");
            let path = format!("/api/tasks/{}", self.lease.task_id);
            let task = self.api.get(&path).await.unwrap_or_default();
            let allowed = task["max_retries"].as_u64().unwrap_or(u64::MAX);
            return match self.crashes.add(self.lease.task_id) > allowed {
                true => Outcome::FailedPermanently(explained(&cause)),
                false => Outcome::Crashed(cause),
            };
        }
        let calls = self.model_calls().await.unwrap_or_default();
        let call = calls.into_iter().next().unwrap_or_default();
        let is_turn = self.is_turn.get() == Some(&true);
        if let Some(reason) = outage::reason(&call).filter(|_| is_turn) {
            return Outcome::Deferred(explained(&reason)).because(Cause::ProviderUnavailable);
        }
        if let Some(error) = call["error"].as_str() {
            cause.push_str("\nits last model call failed: ");
            cause.extend(error.chars().take(ERROR_BYTES));
        }
        // With 404, the gateway or the provider does not know the model.
        match call["status_code"] == 404 || is_turn && outage::is_too_large(&call) {
            true => Outcome::FailedPermanently(explained(&cause)),
            false => Outcome::Failed(explained(&cause)),
        }
    }

    /// The attempt's latest model calls, newest first.
    async fn model_calls(&self) -> Result<Vec<Value>, Failure> {
        let path = format!("/api/model-calls?task_id={}", self.lease.task_id);
        let page = self.api.retrying(|| self.api.get(&path)).await?;
        let calls = page["items"].as_array().into_iter().flatten();
        let calls = calls.filter(|it| it["attempt"] == self.task["attempt"]);
        Ok(calls.cloned().collect())
    }

    async fn log(&self, note: &str) {
        self.lease.log(self.api, note).await;
    }

    /// Returns a line for the runner's own output.
    async fn report(&self, outcome: Outcome, cause: Option<Cause>) -> Result<String, Failure> {
        let retryable = !matches!(
            outcome,
            Outcome::FailedPermanently(_) | Outcome::Unsaved(_) | Outcome::Proposed(_)
        );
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
            Outcome::Proposed(body) => match self.change(Method::POST, "proposal", body).await {
                Err(failure) if matches!(failure.status, Some(413 | 422)) => {
                    format!("the change was refused: {failure}")
                }
                proposed => {
                    return Ok(match proposed?["error"].as_str() {
                        Some(error) => format!("failed: {}", one_line(error)),
                        None => "proposed a change".to_owned(),
                    });
                }
            },
            Outcome::Caused(cause, outcome) => {
                return Box::pin(self.report(*outcome, Some(cause))).await;
            }
            Outcome::Ended(reason) => return Ok(format!("ended: {}", one_line(&reason))),
            Outcome::Failed(error)
            | Outcome::FailedPermanently(error)
            | Outcome::Unsaved(error) => error,
            // Let the lease expire, because reporting a failure would disable replay.
            Outcome::Crashed(cause) => {
                self.log(&cause).await;
                self.leases.expire(self.api, self.lease).await?;
                return Ok(format!("requeued: {cause}"));
            }
            Outcome::MetOutage(error) => {
                let reason = "devart was unavailable while the command ran";
                self.log(reason).await;
                let body = json!({"error": error, "for_now": true});
                self.change(Method::POST, "decline", body).await?;
                return Ok(format!("requeued: {reason}"));
            }
            Outcome::Deferred(reason) => {
                let body = json!({"error": reason, "for_now": true, "cause": cause});
                self.change(Method::POST, "decline", body).await?;
                return Ok(format!("requeued: {}", one_line(&reason)));
            }
            Outcome::Untrusted => {
                let reason = "it has untrusted input. Start the runner with --allow-untrusted";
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
        let body = json!({"error": error, "retryable": retryable, "cause": cause});
        self.change(Method::POST, "report-failure", body).await?;
        Ok(format!("failed: {}", one_line(&error)))
    }

    fn lost(&self) -> String {
        let id = self.lease.task_id;
        format!("ended: it was cancelled, timed out or is waiting; see `devart why {id}`")
    }

    async fn change(&self, method: Method, action: &str, body: Value) -> Result<Value, Failure> {
        self.lease.change(self.api, method, action, body).await
    }

    fn text_of(&self, field: &str) -> &str {
        self.task[field].as_str().unwrap_or_default()
    }
}
