//! A runner that was paused in the middle of its work, and goes on when another one acts.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, bail};
use devart_kit::config::{PoolArgs, Pooler};
use devart_kit::db::{self, Database as Door};
use devart_kit::sandbox::{
    Command, Desired, Logs, LogsWanted, Observed, Runner, RunnerError, Running, keep,
};
use secrecy::SecretString;
use serde_json::{Value, json};
use tokio::sync::{Notify, watch};
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use super::World;
use crate::support::sandboxes::sandbox;
use crate::support::wait::ends_within;
use crate::support::{Database, run_sql};

const TIMEOUT: Duration = Duration::from_secs(60);

/// Sees that nothing is there, and takes as long for that as a test wants.
#[derive(Default)]
struct Sleeper {
    falls_asleep: Notify,
    awakes: Notify,
    steps_back: Notify,
}

impl Runner for Sleeper {
    const NAME: &'static str = "kubernetes";

    async fn trouble(&self) -> Option<String> {
        None
    }

    fn enforced(&self) -> String {
        "by words".to_owned()
    }

    async fn observe(&self) -> Result<Vec<Observed>, RunnerError> {
        self.falls_asleep.notify_one();
        self.awakes.notified().await;
        Ok(Vec::new())
    }

    async fn apply(&self, _desired: &Desired) -> Result<Observed, RunnerError> {
        Err(RunnerError::NotFound)
    }

    async fn remove(&self, _id: Uuid, _grace: Duration) -> Result<Observed, RunnerError> {
        Err(RunnerError::NotFound)
    }

    async fn stop(&self) -> Vec<Observed> {
        self.steps_back.notify_one();
        Vec::new()
    }

    async fn deliver(&self, _id: Uuid, _token: &SecretString) -> Result<(), RunnerError> {
        Err(RunnerError::NotFound)
    }

    async fn exec(&self, _id: Uuid, _command: &Command) -> Result<Running, RunnerError> {
        Err(RunnerError::NotFound)
    }

    async fn logs(&self, _id: Uuid, _wanted: LogsWanted) -> Result<Logs, RunnerError> {
        Err(RunnerError::NotFound)
    }
}

/// A way to the database as runners have it.
fn door(db: &Database, shutdown: &CancellationToken) -> Result<Door> {
    let args = PoolArgs {
        max_connections: 4,
        acquire_timeout: Duration::from_secs(5),
        statement_timeout: Duration::from_secs(15),
        pooler: Pooler::None,
        direct_url: None,
    };
    let url = db.bridge_url("kubernetes");
    Ok(Door::open(
        db::connect_options(&url, "sandboxes test", &args)?,
        db::listen_options(&url, "sandboxes test", &args)?,
        &args,
        shutdown,
    ))
}

/// Whoever acts was last heard of then.
async fn last_heard(db: &Database, when: &str) -> Result<()> {
    let heard = format!("update devart_private.sandbox_runners set seen_at = {when}");
    run_sql(&mut db.session().await?, heard).await?;
    Ok(())
}

#[tokio::test]
async fn report_of_a_replaced_leader_is_ignored() -> Result<()> {
    let mut world = World::create().await?;
    let id = world.running().await?;
    let (db, other) = (&world.db, &mut world.runner);
    last_heard(db, "now() - interval '16 s'").await?;
    let shutdown = CancellationToken::new();
    let door = door(db, &shutdown)?;
    let sleeper = Arc::new(Sleeper::default());
    let trouble = watch::Sender::new(None);
    let keeping = keep(&door, Arc::clone(&sleeper), trouble, shutdown.clone());
    let story = async {
        let asleep = sleeper.falls_asleep.notified();
        ends_within(TIMEOUT, "it acts", asleep).await;
        last_heard(db, "now() - interval '16 s'").await?;
        assert!(other.lead(None).await?, "another one takes over");
        last_heard(db, "'2100-01-01'").await?;
        sleeper.awakes.notify_one();
        let back = sleeper.steps_back.notified();
        ends_within(TIMEOUT, "it steps back", back).await;
        let row = sandbox(&db.owner, id).await?;
        assert_eq!(
            (&row["status"], &row["missing_since"]),
            (&json!("RUNNING"), &Value::Null)
        );
        anyhow::Ok(())
    };
    tokio::select! {
        () = keeping => bail!("it does not go on"),
        outcome = story => outcome,
    }
}
