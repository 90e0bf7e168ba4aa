//! Runs operations on individual sandboxes in the background of the reconcile rounds, with bounded
//! concurrency and at most one per sandbox.

use std::collections::HashSet;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::timeout;
use uuid::Uuid;

use super::leader::Leadership;
use super::{Observed, RunnerError};

/// The maximum number of concurrent operations. Most of them wait for processes to exit.
const HANDS: usize = 64;

/// A slower operation is cancelled, and a later round retries it.
const TIMEOUT: Duration = Duration::from_secs(60);

/// The result of an operation: the state to report, if any.
pub(super) type Told = Result<Option<Observed>, Failure>;

/// A failed operation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Failure {
    pub error: RunnerError,
    /// Whether the sandbox is waiting to start, in which case the error is reported.
    pub is_awaited: bool,
}

impl From<RunnerError> for Failure {
    fn from(error: RunnerError) -> Self {
        let is_awaited = false;
        Self { error, is_awaited }
    }
}

/// The operations in progress.
pub(super) struct Operations {
    under_way: JoinSet<Done>,
    busy: HashSet<Uuid>,
    hands: Arc<Semaphore>,
    lead: Leadership,
}

/// A finished operation.
pub(super) struct Done {
    pub id: Uuid,
    pub told: Told,
}

impl Operations {
    pub fn new(lead: Leadership) -> Self {
        Self {
            under_way: JoinSet::new(),
            busy: HashSet::new(),
            hands: Arc::new(Semaphore::new(HANDS)),
            lead,
        }
    }

    /// Whether the sandbox has an operation in progress.
    pub fn is_busy(&self, id: Uuid) -> bool {
        self.busy.contains(&id)
    }

    /// Starts an operation, unless the sandbox already has one.
    pub fn begin(&mut self, id: Uuid, errand: impl Future<Output = Told> + Send + 'static) {
        if !self.busy.insert(id) {
            return;
        }
        let (hands, lead) = (Arc::clone(&self.hands), self.lead.clone());
        self.under_way.spawn(async move {
            let _hand = hands.acquire_owned().await;
            if !lead.holds() {
                // Another process may be the leader. If not, the next round retries.
                return Done { id, told: Ok(None) };
            }
            let told = match timeout(TIMEOUT, AssertUnwindSafe(errand).catch_unwind()).await {
                Ok(Ok(told)) => told,
                Ok(Err(_panic)) => later("the runner failed; see its log for details"),
                Err(_) => later("it took too long"),
            };
            Done { id, told }
        });
    }

    /// Waits for an operation to finish, and returns all finished ones. Never returns while none is
    /// in progress. Cancel-safe.
    pub async fn done(&mut self) -> Vec<Done> {
        let Some(first) = self.under_way.join_next().await else {
            return std::future::pending().await;
        };
        let mut done = Vec::from_iter(first.ok());
        while let Some(next) = self.under_way.try_join_next() {
            done.extend(next.ok());
        }
        for Done { id, .. } in &done {
            self.busy.remove(id);
        }
        done
    }

    /// Cancels all operations.
    pub async fn give_up(&mut self) {
        self.under_way.shutdown().await;
        self.busy.clear();
    }
}

fn later(reason: &str) -> Told {
    Err(RunnerError::Later(reason.to_owned()).into())
}

#[cfg(test)]
mod tests {
    use super::super::leader::now;
    use super::*;

    /// Those of a process that acts.
    fn errands() -> Operations {
        let lead = Leadership::default();
        lead.hear(Some(Uuid::nil()), now());
        Operations::new(lead)
    }

    #[tokio::test]
    async fn no_operation_starts_while_leadership_is_in_doubt() {
        let mut errands = errands();
        errands.lead.doubt();
        let id = Uuid::from_u128(1);
        errands.begin(id, async { unreachable!("another one may be at it") });
        let done = errands.done().await;
        assert_eq!((done[0].id, &done[0].told), (id, &Ok(None)));
    }

    #[tokio::test]
    async fn operations_are_serial_per_sandbox_and_panics_are_isolated() {
        let mut errands = errands();
        let (one, two) = (Uuid::from_u128(1), Uuid::from_u128(2));
        errands.begin(one, async { panic!("on purpose") });
        errands.begin(one, async { unreachable!("the first is under way") });
        errands.begin(two, async { Ok(None) });
        let mut done = Vec::new();
        while done.len() < 2 {
            done.extend(errands.done().await);
        }
        done.sort_by_key(|it| it.id);
        assert!(done[0].told.is_err());
        assert_eq!(done[1].told, Ok(None));
        assert!(!errands.is_busy(one) && !errands.is_busy(two));
    }
}
