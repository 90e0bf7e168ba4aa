//! The framework for sandbox runners: `devart-kubernetes` for a cluster, and `devart-sandbox` for
//! the local machine.
//!
//! The database decides quotas, budgets, fencing and lifetimes. Each reconcile round compares all
//! desired rows with all sandboxes that the [`Runner`] observes, applies or removes sandboxes, and
//! reports their state. The next round therefore repairs any missed, repeated or interrupted work.
//! The API calls `endpoint` to run commands and read logs.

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
pub use network::{Network, OWN, PRIVATE, is_own, is_private};
pub use observed::{Observed, Phase, Words};
use reconcile::Reconciler;
pub use runner::{Logs, LogsWanted, Runner, RunnerError, Running};
use store::Store;

use crate::db::Database;
use crate::endpoint::ReadyCheck;
use crate::sidecar::Sidecar;

/// The channel on which `devart_private.wake` announces changes to the desired state.
const CHANNEL: &str = "devart_sandboxes";

/// The connection limits. Each command and each followed log uses one, and all come from the API.
const PLACES: (usize, usize) = (4096, 4096);

/// Reconciles sandboxes with `runner` and serves the API, which authenticates with `secret`, until
/// shutdown. Needs neither the database nor a cluster to be up.
///
/// # Errors
/// When the endpoint's address is in use.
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

/// Reconciles sandboxes with `runner` until `shutdown`. After each round, `trouble` receives its
/// error, or `None` if it succeeded.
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
