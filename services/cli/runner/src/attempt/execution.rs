//! Prepares the task's directory, and runs `--setup` and the command in it.

use std::future::pending;
use std::process::ExitStatus;
use std::time::Duration;

use anyhow::{Context, Result};
use devart_common::say;
use tokio::sync::oneshot::Receiver;
use tokio::time::sleep;

use super::{Attempt, Outcome};
use crate::checkout::{Checkout, Repository, Stage};
use crate::crashes;
use crate::directory::Directory;
use crate::launch::{Launch, Launcher};
use crate::leases::Interruption;
use crate::output::{Capture, Printed};
use crate::process::Process;
use crate::workspace::{Saved, Saver};

/// A command's exit status, or why it was ended early.
type Ended = Result<ExitStatus, Outcome>;

impl Attempt<'_> {
    /// The error is the outcome of an attempt that ended early.
    pub(super) async fn execute(
        &self,
        interrupted: &mut Receiver<Interruption>,
    ) -> Result<Outcome, Outcome> {
        let (api, program, lease) = (self.api, self.program, self.lease);
        let checkout = tokio::select! {
            checkout = Checkout::of(api, lease, &self.task) => checkout?,
            Ok(interruption) = &mut *interrupted => return Err(Outcome::Interrupted(interruption)),
        };
        let checkout = checkout.as_ref();
        let is_turn = checkout.is_some_and(|it| it.is_turn);
        let saved = match self.options.workspace.is_enabled || is_turn {
            true => Some(Saved::open(api, lease, &program.preset).await?),
            false => None,
        };
        // A checkout needs an empty directory.
        let resumes = self.options.resume && checkout.is_none();
        let directory = self.directory(saved.as_ref(), resumes).await?;
        let notes = saved.as_ref().and_then(Saved::session);
        let launcher = Launcher::new(
            api,
            program,
            lease,
            &self.task,
            &directory.path,
            notes,
            checkout,
        )
        .await?;
        if resumes {
            self.resume(&directory, launcher.continues_session).await?;
        }
        let repository = checkout
            .map(|it| Repository::create(it, &launcher))
            .transpose()?;
        let mut instructions = String::new();
        match &repository {
            Some(repository) => instructions = self.check_out(repository, interrupted).await?,
            None => self.set_up(&launcher, interrupted).await?,
        }
        let launch = launcher
            .prepare(api, lease, &self.task, &instructions)
            .await?;
        let needs_reply = launch.needs_reply;
        let saver = match saved {
            Some(saved) => Some(saved.restore(&self.options.workspace).await?),
            None => None,
        };
        let (ended, printed) = self
            .supervise(&launcher, launch, saver, interrupted)
            .await?;
        let outcome = self
            .conclude(ended?, printed, &launcher, needs_reply, interrupted)
            .await?;
        match (outcome, &repository) {
            (Outcome::Completed(result), Some(repository)) if is_turn => {
                self.git(repository, Stage::Collect, interrupted).await?;
                Ok(self.propose(repository, result).await?)
            }
            (outcome, _) => Ok(outcome),
        }
    }

    async fn directory(&self, saved: Option<&Saved>, resumes: bool) -> Result<Directory> {
        let (id, is_kept) = (self.lease.task_id, self.options.keep);
        let owner = resumes.then(|| self.program.owner(self.api));
        let directory = match saved {
            Some(saved) => Directory::for_workspace(saved.path(), is_kept).await?,
            None => Directory::create(id, is_kept, owner.as_deref()).await?,
        };
        if is_kept {
            say!("task {id}: its files are in {}", directory.path.display());
        }
        Ok(directory)
    }

    /// An approval was given for the files of the previous attempt, so it is void without them.
    async fn resume(&self, directory: &Directory, continues_session: bool) -> Result<()> {
        let attempt = self.task["attempt"].as_u64().unwrap_or(1);
        if attempt > 1 {
            let note = match (continues_session, directory.is_resumed) {
                (true, _) => "continuing the session of an earlier attempt",
                (false, true) => "starting again with the files of an earlier attempt",
                (false, false) => {
                    "starting afresh: this machine has no files of an earlier attempt"
                }
            };
            self.log(note).await;
            if directory.last_attempt() != Some(attempt - 1) {
                self.lease.void_approvals(self.api).await?;
                let note = "the previous attempt's files are not here, so any unused approval is \
                    void. With several runners, use --workspace instead of --resume";
                self.log(note).await;
            }
        }
        directory.set_last_attempt(attempt)
    }

    pub(super) async fn set_up(
        &self,
        launcher: &Launcher<'_>,
        interrupted: &mut Receiver<Interruption>,
    ) -> Result<(), Outcome> {
        let Some(script) = &self.options.setup else {
            return Ok(());
        };
        let (ended, printed) = self
            .supervise(launcher, launcher.setup(script), None, interrupted)
            .await?;
        let cause = match ended {
            Ok(status) if status.success() => return Ok(()),
            Ok(status) if crashes::signal(status).is_some() => {
                let printed = format!("in --setup\n{}", printed.ends());
                return Err(self.diagnose(status, String::new(), &printed).await);
            }
            Ok(status) => status.to_string(),
            Err(Outcome::Failed(cause)) => cause,
            Err(outcome) => return Err(outcome),
        };
        let error = format!("--setup failed ({cause})\n{}", printed.ends());
        Err(Outcome::Failed(error.trim_end().to_owned()))
    }

    pub(super) async fn supervise(
        &self,
        launcher: &Launcher<'_>,
        launch: Launch,
        mut saver: Option<Saver>,
        interrupted: &mut Receiver<Interruption>,
    ) -> Result<(Ended, Printed)> {
        let starting = format!(
            "starting {}",
            launch.command.as_std().get_program().display()
        );
        let started = self.program.start(launch, launcher.directory).await;
        let mut process = started.context(starting)?;
        let capture = Capture::start(&mut process.child, self.api, self.lease, launcher.secrets())?;
        let mut ended = self.wait(&mut process, saver.as_mut(), interrupted).await?;
        process.end().await;
        // A task whose files were not saved is not done.
        if let Some(saver) = &mut saver
            && let Err(error) = saver.finish().await
            && ended.as_ref().is_ok_and(ExitStatus::success)
        {
            ended = Err(error.into());
        }
        Ok((ended, capture.finish().await))
    }

    async fn wait(
        &self,
        process: &mut Process,
        saver: Option<&mut Saver>,
        interrupted: &mut Receiver<Interruption>,
    ) -> Result<Ended> {
        let processes = process.tree();
        let saving = async {
            match saver {
                Some(saver) => saver.keep(processes).await,
                None => pending().await,
            }
        };
        let limit = self.options.timeout.unwrap_or(u32::MAX);
        Ok(tokio::select! {
            status = process.wait() => Ok(status?),
            Ok(interruption) = interrupted => Err(Outcome::Interrupted(interruption)),
            error = saving => Err(error.into()),
            () = sleep(Duration::from_secs(limit.into())) => {
                Err(Outcome::Failed(format!("the command did not finish within {limit} seconds")))
            }
        })
    }
}
