//! Authenticates a channel join and prepares its subscriptions.

use std::sync::Arc;
use std::time::Duration;

use devart_kit::db::Role;
use serde_json::Value;
use tokio::sync::{Mutex, MutexGuard};

use super::Shared;
use crate::filter::{Away, Filter, prepare};
use crate::protocol::{Binding, Join};
use crate::registry::Follows;
use crate::viewer::{NotLetIn, Viewer};
use crate::wal::Stream;

/// The timeout for admitting a join. It is shorter than the clients' join timeout of ten seconds.
const TIMEOUT: Duration = Duration::from_secs(8);

/// An admitted join.
pub struct Admitted {
    pub viewer: Arc<Viewer>,
    pub follows: Vec<Follows>,
    pub response: Value,
    /// The subscription status (`ok` or `error`) and its message, if the channel has bindings.
    pub said: Option<(&'static str, String)>,
    /// The requested bindings.
    pub bindings: Vec<Binding>,
    /// The registry's epoch from before the check.
    pub epoch: u64,
}

/// A client's cached viewer. A page joins several channels at once, and the lock admits them one at
/// a time so that no client monopolizes the database.
#[derive(Default)]
pub struct Known(Mutex<Option<Introduced>>);

/// A token, the epoch in which it was checked, and its viewer.
type Introduced = (Arc<str>, u64, Arc<Viewer>);

type Turn<'a> = MutexGuard<'a, Option<Introduced>>;

/// Waits for the change stream, then checks the token and the bindings.
///
/// # Errors
/// A message for the client, which retries by itself.
pub async fn admit(
    shared: &Shared,
    known: &Known,
    token: &Arc<str>,
    project: Option<&str>,
    bindings: Vec<Binding>,
    wait: Option<Duration>,
) -> Result<Admitted, String> {
    let admitted = tokio::time::timeout(wait.unwrap_or(TIMEOUT), async {
        let epoch = until_live(shared).await;
        let mut turn = known.0.lock().await;
        let viewer = let_in(shared, &mut turn, token, project, epoch).await;
        let viewer = viewer.map_err(|error| error.to_string())?;
        let response = Join::response(&bindings);
        let (mut follows, mut problems) = (Vec::new(), Vec::new());
        let is_following = !bindings.is_empty();
        for binding in &bindings {
            match filter(shared, binding, viewer.caller.role()).await {
                Ok(filter) => follows.push(Follows {
                    binding: binding.clone(),
                    filter,
                }),
                Err(problem) if problem.is::<Away>() => return Err(problem.to_string()),
                // The client may have joined before it had a token, which it sends only with its
                // next attempt.
                Err(problem) if viewer.is_nobody() => {
                    return Err(format!("sign in first: {problem}"));
                }
                Err(problem) => problems.push(problem.to_string()),
            }
        }
        let said = match problems[..] {
            [] => ("ok", "Subscribed to PostgreSQL".to_owned()),
            _ if wait.is_some() => {
                let problems = problems.join("; ");
                return Err(format!("RealtimeDisabledForConfiguration: {problems}"));
            }
            _ => ("error", problems.join("; ")),
        };
        Ok(Admitted {
            viewer,
            follows,
            response,
            said: is_following.then_some(said),
            bindings,
            epoch,
        })
    });
    admitted.await.unwrap_or_else(|_| {
        let stream = shared.stream.borrow().clone();
        tracing::debug!(?stream, "a client could not join in time");
        let code = wait.map_or("", |_| "PostgresChangesSubscribeTimeout: ");
        Err(format!(
            "{code}the change stream is temporarily unavailable; try again"
        ))
    })
}

/// Authenticates a token once for all channels of a page. Agents are checked on every join, because
/// an expired lease or key does not start a new epoch.
async fn let_in(
    shared: &Shared,
    known: &mut Turn<'_>,
    token: &Arc<str>,
    project: Option<&str>,
    epoch: u64,
) -> Result<Arc<Viewer>, NotLetIn> {
    if let Some((of, since, viewer)) = known.as_ref()
        && (of, *since) == (token, epoch)
        && !viewer.has_expired()
    {
        return Ok(Arc::clone(viewer));
    }
    let viewer = Viewer::let_in(token, project, &shared.verifier, &shared.pool).await?;
    let viewer = Arc::new(viewer);
    if viewer.caller.role() != Role::DevartAgent.as_str() {
        **known = Some((Arc::clone(token), epoch, Arc::clone(&viewer)));
    }
    Ok(viewer)
}

/// Waits until the change stream is live. The epoch is read first, so that a later interruption is
/// detected when the channel is added.
async fn until_live(shared: &Shared) -> u64 {
    let mut stream = shared.stream.clone();
    loop {
        let epoch = shared.registry.epoch();
        if *stream.borrow_and_update() == Stream::Live {
            return epoch;
        }
        if stream.changed().await.is_err() {
            // The process is shutting down.
            std::future::pending::<()>().await;
        }
    }
}

/// Prepares the filter of a binding.
async fn filter(shared: &Shared, binding: &Binding, role: &'static str) -> anyhow::Result<Filter> {
    let (schema, table) = (&binding.schema, &binding.table);
    if schema == "*" || table == "*" {
        anyhow::ensure!(
            binding.filter.is_none(),
            "a filter requires a specific schema and table"
        );
        return Ok(Filter::default());
    }
    let followed = shared.catalog.ask(&shared.pool, schema, table, role).await;
    let followed = followed
        .inspect_err(|error| tracing::warn!(%error, "cannot query the catalog: {error}"))
        .map_err(|_| Away)?;
    let Some(followed) = followed else {
        anyhow::bail!("{schema}.{table} is not published, or you may not read it");
    };
    match &binding.filter {
        Some(filter) => prepare(&shared.filters, filter, &followed).await,
        None => Ok(Filter::default()),
    }
}
