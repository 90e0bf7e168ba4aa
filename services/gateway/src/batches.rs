//! Sending many calls to the database in one statement. Calls that arrive while a batch runs form
//! the next one, so a call to an idle gateway does not wait (docs/design/gateway.md).

use std::slice;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

/// Bounds how long a batch keeps its budgets locked.
const LARGEST_BATCH: usize = 64;

/// A batch that takes longer may be waiting for a lock, so the next one starts beside it.
const SLOW_BATCH: Duration = Duration::from_millis(100);

/// Each call in flight beyond this number lengthens the pause after a batch that is not full. With
/// that many in flight, calls are long-running, and without the pause each would take its own
/// transaction.
const CALLS_WITHOUT_PAUSE: usize = 500;
const PAUSE_PER_CALL: Duration = Duration::from_micros(100);
pub const LONGEST_PAUSE: Duration = Duration::from_millis(100);

/// The error of a statement, which all calls of its batch may share.
pub type SharedError = Arc<sqlx::Error>;

/// A statement that handles any number of calls in one transaction.
pub trait Statement: Send + Sync + 'static {
    /// The label of its metrics.
    const STAGE: &'static str;
    type Call: Send + Sync;
    type Answer: Send;

    /// Returns one answer for each call, in the same order.
    fn run(
        &self,
        calls: &[Self::Call],
    ) -> impl Future<Output = sqlx::Result<Vec<Self::Answer>>> + Send;
}

enum Outcome<S: Statement> {
    Answered(S::Answer),
    /// The batch was rolled back, perhaps because of another call.
    Returned(S::Call),
    Failed(SharedError),
}

struct Queued<S: Statement> {
    call: S::Call,
    /// An urgent call ends the pause before its batch.
    is_urgent: bool,
    outcome: oneshot::Sender<Outcome<S>>,
}

/// The queue of one statement.
pub struct Batches<S: Statement> {
    statement: Arc<S>,
    /// The gateway's limit on clients bounds its length.
    queue: mpsc::UnboundedSender<Queued<S>>,
}

impl<S: Statement> Batches<S> {
    /// Runs batches until the queue is dropped.
    pub fn start(statement: S, in_flight: impl Fn() -> usize + Send + 'static) -> Self {
        let statement = Arc::new(statement);
        let (queue, mut queued) = mpsc::unbounded_channel();
        let shared = Arc::clone(&statement);
        tokio::spawn(async move {
            let mut pause_end = Instant::now();
            while let Some(batch) = next_batch(&mut queued, pause_end).await {
                pause_end = Instant::now() + pause(batch.len(), in_flight());
                let running = tokio::spawn(run(Arc::clone(&shared), batch));
                let _ = tokio::time::timeout(SLOW_BATCH, running).await;
            }
        });
        Self { statement, queue }
    }

    /// Runs the call with the next batch, and again alone if that is rolled back.
    pub async fn together(&self, call: S::Call, is_urgent: bool) -> Result<S::Answer, SharedError> {
        let (sender, outcome) = oneshot::channel();
        let _ = self.queue.send(Queued {
            call,
            is_urgent,
            outcome: sender,
        });
        match outcome.await.map_err(|_| sqlx::Error::WorkerCrashed)? {
            Outcome::Answered(answer) => Ok(answer),
            Outcome::Returned(call) => self.alone(call).await,
            Outcome::Failed(error) => Err(error),
        }
    }

    /// Runs the call in a transaction of its own.
    pub async fn alone(&self, call: S::Call) -> Result<S::Answer, SharedError> {
        let mut answers = self.statement.run(slice::from_ref(&call)).await?;
        Ok(answers.pop().ok_or(sqlx::Error::RowNotFound)?)
    }
}

/// Collects calls until the pause ends, the batch is full, or an urgent call arrives.
async fn next_batch<S: Statement>(
    queued: &mut mpsc::UnboundedReceiver<Queued<S>>,
    pause_end: Instant,
) -> Option<Vec<Queued<S>>> {
    let mut batch = Vec::new();
    let mut added = queued.recv_many(&mut batch, LARGEST_BATCH).await;
    while added > 0 && Instant::now() < pause_end && !batch.iter().any(|it| it.is_urgent) {
        // If the batch is full, this adds nothing.
        let room = LARGEST_BATCH - batch.len();
        let more = tokio::time::timeout_at(pause_end, queued.recv_many(&mut batch, room));
        added = more.await.unwrap_or(0);
    }
    (!batch.is_empty()).then_some(batch)
}

/// Whether batches pause with this many calls in flight.
pub fn is_crowded(in_flight: usize) -> bool {
    in_flight > CALLS_WITHOUT_PAUSE
}

fn pause(batch: usize, in_flight: usize) -> Duration {
    let calls = in_flight.saturating_sub(CALLS_WITHOUT_PAUSE) as u32;
    match batch {
        LARGEST_BATCH => Duration::ZERO,
        _ => LONGEST_PAUSE.min(PAUSE_PER_CALL * calls),
    }
}

async fn run<S: Statement>(statement: Arc<S>, batch: Vec<Queued<S>>) {
    let (calls, senders): (Vec<_>, Vec<_>) =
        batch.into_iter().map(|it| (it.call, it.outcome)).unzip();
    metrics::counter!("devart_gateway_batches_total", "stage" => S::STAGE).increment(1);
    metrics::counter!("devart_gateway_batched_calls_total", "stage" => S::STAGE)
        .increment(calls.len() as u64);
    let outcomes: Vec<Outcome<S>> = match statement.run(&calls).await {
        Ok(answers) => answers.into_iter().map(Outcome::Answered).collect(),
        Err(error) if calls.len() > 1 && may_be_one_calls_fault(&error) => {
            let (stage, count) = (S::STAGE, calls.len());
            tracing::info!(stage, count, "repeating a batch call by call: {error}");
            calls.into_iter().map(Outcome::Returned).collect()
        }
        Err(error) => {
            let error = Arc::new(error);
            let failed = |_| Outcome::Failed(Arc::clone(&error));
            calls.into_iter().map(failed).collect()
        }
    };
    for (sender, outcome) in senders.into_iter().zip(outcomes) {
        let _ = sender.send(outcome);
    }
}

/// Whether a single call may have caused the error. After a lost connection or a shutdown, the
/// batch may have committed and must not be repeated.
fn may_be_one_calls_fault(error: &sqlx::Error) -> bool {
    let code = error.as_database_error().and_then(|it| it.code());
    code.is_some_and(|code| !code.starts_with("08") && !code.starts_with("57P"))
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use futures::future::join_all;

    use super::*;

    const LOSES_THE_CONNECTION: usize = 1000;
    const NEVER_ENDS: usize = 1001;

    /// Doubles numbers, and remembers the size of each batch.
    #[derive(Default)]
    struct Double(Mutex<Vec<usize>>);

    impl Statement for Double {
        const STAGE: &'static str = "test";
        type Call = usize;
        type Answer = usize;

        async fn run(&self, calls: &[usize]) -> sqlx::Result<Vec<usize>> {
            self.0.lock().expect("no panic").push(calls.len());
            match calls[0] {
                LOSES_THE_CONNECTION => Err(std::io::Error::other("reset").into()),
                NEVER_ENDS => std::future::pending().await,
                _ => Ok(calls.iter().map(|it| it * 2).collect()),
            }
        }
    }

    fn sizes(batches: &Batches<Double>) -> Vec<usize> {
        batches.statement.0.lock().expect("no panic").clone()
    }

    #[test]
    fn only_a_crowded_gateway_without_a_backlog_pauses() {
        let pauses = [(1, 500), (1, 600), (63, 4000), (64, 4000)];
        assert_eq!(
            pauses.map(|(batch, calls)| pause(batch, calls).as_millis()),
            [0, 10, 100, 0]
        );
    }

    #[tokio::test]
    async fn an_urgent_call_or_a_full_batch_ends_the_pause() {
        let (queue, mut queued) = mpsc::unbounded_channel::<Queued<Double>>();
        let add = |is_urgent| {
            let outcome = oneshot::channel().0;
            assert!(
                queue
                    .send(Queued {
                        call: 1,
                        is_urgent,
                        outcome
                    })
                    .is_ok()
            );
        };
        let pause_end = Instant::now() + Duration::from_secs(3600);
        for (ordinary, is_last_urgent) in [(2, true), (LARGEST_BATCH - 1, false)] {
            let mut batch = Box::pin(next_batch(&mut queued, pause_end));
            for _ in 0..ordinary {
                add(false);
                assert!(futures::poll!(&mut batch).is_pending());
            }
            add(is_last_urgent);
            assert_eq!(batch.await.map(|it| it.len()), Some(ordinary + 1));
        }
    }

    #[tokio::test]
    async fn waiting_calls_share_batches_and_get_their_own_answers() {
        let batches = Batches::start(Double::default(), || 0);
        let answers = join_all((0..70).map(|it| batches.together(it, false))).await;
        assert!(answers.into_iter().flatten().eq((0..140).step_by(2)));
        assert_eq!(sizes(&batches), [64, 6]);
    }

    #[tokio::test]
    async fn a_batch_that_may_have_committed_is_not_repeated() {
        let batches = Batches::start(Double::default(), || 0);
        let answers =
            join_all([LOSES_THE_CONNECTION, 1].map(|it| batches.together(it, false))).await;
        assert!(answers.iter().all(Result::is_err));
        assert_eq!(sizes(&batches), [2]);
    }

    #[tokio::test]
    async fn a_blocked_batch_does_not_block_the_next() {
        let batches = Batches::start(Double::default(), || 0);
        let next = async {
            while sizes(&batches).is_empty() {
                tokio::task::yield_now().await;
            }
            batches.together(2, false).await
        };
        let answer = tokio::select! {
            answer = batches.together(NEVER_ENDS, false) => answer,
            answer = next => answer,
        };
        assert_eq!(answer.ok(), Some(4));
    }
}
