//! Sandboxes, for those who make them: a cluster (`devart-kubernetes`) or this machine
//! (`devart-sandbox`).
//!
//! ```text
//! desired (rows) ──► rounds ──► Runner: apply, remove ──► cluster or machine
//!       ▲              │                                        │
//!       └── report ◄───┴──────────── Runner: observe ◄──────────┘
//! API ──► endpoint ──► Runner: exec, logs
//! ```
//!
//! The database decides (quota, money, fencing, life). A runner makes it so and says what it sees:
//! a round looks at all that is desired and at all that is there, so whatever was missed, done
//! twice or broken off is put right by the next one.

mod command;
mod desired;
mod egress;
mod endpoint;
mod files;
pub mod inside;
mod leader;
mod network;
mod observed;
mod operation;
mod output;
mod problem;
mod reconcile;
mod runner;
mod step;
mod store;

use std::sync::Arc;

use secrecy::SecretString;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

pub use command::{Command, Output};
pub use desired::{Desired, Resources, Status};
pub use egress::{Egress, Target};
pub use network::{Network, OWN, PRIVATE, is_own};
pub use observed::{Observed, Phase, Words};
use reconcile::Reconciler;
pub use runner::{Logs, LogsWanted, Runner, RunnerError, Running};
use store::Store;

use crate::db::Database;
use crate::endpoint::ReadyCheck;
use crate::sidecar::Sidecar;

/// What `devart_private.wake` calls the news that something else is desired.
const CHANNEL: &str = "devart_sandboxes";

/// Connections: each command, and each log that somebody follows, has one, and all are the API's.
const PLACES: (usize, usize) = (4096, 4096);

/// Has `runner` make what the database desires, and answers the API, which shows `secret`, until the
/// process is asked to stop. Needs neither the database nor a cluster to be up.
///
/// # Errors
/// When the address of the endpoint is taken.
pub async fn run<R: Runner>(
    mut sidecar: Sidecar,
    runner: R,
    secret: SecretString,
) -> anyhow::Result<()> {
    let runner = Arc::new(runner);
    let own = std::mem::take(&mut sidecar.routes);
    sidecar.routes = own.merge(endpoint::routes(Arc::clone(&runner), secret));
    sidecar.places = PLACES;
    let (trouble, told) = watch::channel(Some("it has only just started".to_owned()));
    let ready: ReadyCheck = Arc::new(move || {
        let trouble = told.borrow().clone();
        Box::pin(async { trouble })
    });
    let _endpoint = sidecar.open(ready).await?;
    keep(&sidecar.database, runner, trouble, sidecar.shutdown.clone()).await;
    Ok(())
}

/// Has `runner` make what the database desires until `shutdown`. `trouble` hears why that came to
/// nothing, and when it did not.
pub async fn keep<R: Runner>(
    database: &Database,
    runner: Arc<R>,
    trouble: watch::Sender<Option<String>>,
    shutdown: CancellationToken,
) {
    let wakeups = database.listener.subscribe(CHANNEL);
    let store = Store::new(database.pool.clone(), R::NAME);
    let rounds = Reconciler::new(runner, store, trouble);
    rounds.run(wakeups, shutdown).await;
}
