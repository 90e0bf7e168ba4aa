//! `devart recovery`: resumes the unfinished work of a restored database.

use anyhow::{Context, Result};
use clap::Subcommand;
use devart_common::database;
use sqlx::{Connection, PgConnection};

use crate::ids::GivenId;

/// The steps of a recovery.
#[derive(Debug, Subcommand)]
pub enum Recovery {
    /// Pause unfinished work after point-in-time recovery, or after promoting an asynchronous standby
    Begin,
    /// Show the restored work that still waits
    Status,
    /// Resume the paused work and messages; each irreversible action then needs a decision
    Resume,
    /// Keep the erased data that the restore has brought back, instead of erasing it again
    WaiveErasures,
    /// Let restored work run without decisions, once you have checked that it had no effect
    #[group(required = true, multiple = false)]
    Release {
        /// A task's id, or its last 8 characters
        task: Option<GivenId>,
        /// All restored tasks, runs and messages
        #[arg(long)]
        all: bool,
    },
}

/// The restored work that still waits.
#[derive(Debug, sqlx::FromRow)]
pub struct Status {
    tasks: i64,
    runs: i64,
    pauses: i64,
    messages: i64,
    /// Whether a policy of any project has a total.
    has_totals: bool,
    /// Descriptions of the erasures that must be repeated.
    erasures: Vec<String>,
}

impl Status {
    /// Reads the status from the database.
    pub async fn of(db: &mut PgConnection) -> sqlx::Result<Self> {
        let sql = "
            select *, exists (select from devart.policies where definition ? 'total') as has_totals,
                array(select description from devart_private.undone_erasures order by id)
                    as erasures
            from devart_private.recovery_status()";
        sqlx::query_as(sql).fetch_one(db).await
    }

    /// A description of the waiting work and the command that resumes it, or `None` if nothing
    /// waits.
    pub fn waiting(&self) -> Option<(String, &'static str)> {
        if !self.erasures.is_empty() {
            let what = format!("The restore has undone {} erasure(s)", self.erasures.len());
            let next = "repeat them with devart erase, and run devart recovery resume";
            return Some((what, next));
        }
        let work = format!("{} task(s) and {} run(s)", self.tasks, self.runs);
        if self.pauses + self.messages > 0 {
            let what = format!(
                "{work} may have gone on after the backup. {} pause(s) and {} paused message(s) \
                 keep them from happening twice",
                self.pauses, self.messages
            );
            return Some((what, "devart recovery resume"));
        }
        (self.tasks + self.runs > 0).then(|| {
            let what = format!("{work} need a user's decision before each irreversible action");
            (
                what,
                "decide in the inbox, or run devart recovery release TASK",
            )
        })
    }

    /// Prints the status and the next command to run.
    pub fn print(&self) {
        for erasure in &self.erasures {
            say!("Erase again: {erasure}");
        }
        match self.waiting() {
            Some((what, next)) => say!("{what}.\nTo continue: {next}"),
            None => say!("No restored work is waiting."),
        }
        if self.has_totals {
            say!(
                "After a restore, the totals of policies may be too low: they lack the calls made \
                 after the backup. See `devart policy totals`."
            );
        }
    }
}

/// Pauses the unfinished work and the queued messages.
pub(super) async fn begin(db: &mut PgConnection) -> Result<()> {
    execute(db, "select devart_private.begin_recovery()").await
}

async fn execute(db: &mut PgConnection, sql: &'static str) -> Result<()> {
    let done = sqlx::query(sql).execute(db).await;
    done.map(drop).map_err(database::explain)
}

/// Runs one step, and prints the restored work that still waits.
pub async fn run(it: Recovery) -> Result<()> {
    let mut db = super::connect_for(matches!(it, Recovery::Status)).await?;
    match it {
        Recovery::Status => (),
        Recovery::Begin => begin(&mut db).await?,
        Recovery::Resume => {
            execute(&mut db, "select devart_private.resume_restored_work()").await?
        }
        Recovery::WaiveErasures => {
            execute(&mut db, "select devart_private.waive_undone_erasures()").await?
        }
        Recovery::Release { task, .. } => {
            let id = match task {
                Some(task) => Some(task.resolve(&mut db, &["task"]).await?),
                None => None,
            };
            let release = sqlx::query("select devart_private.release_restored_work($1)").bind(id);
            release.execute(&mut db).await.map_err(database::explain)?;
        }
    }
    let status = Status::of(&mut db).await;
    status.map_err(database::explain)?.print();
    db.close().await.context("closing the connection")
}
