//! The outbox handlers. A task or a user waits for each message, so one that fails for the last
//! time reports its cause to the database.

mod check;
mod checkout;
mod close;
mod inspect;
mod publish;

use std::marker::PhantomData;
use std::sync::Arc;

use devart_changes::refusal::{Kind, Refusal};
use devart_kit::outbox::{Delivery, HandlerError, OutboxHandler};
use devart_kit::sidecar::Sidecar;
use serde::Deserialize;
use serde_json::Value;

use crate::Bridge;
use crate::mirror::Repository;

#[derive(Deserialize)]
struct Work {
    /// That of the task, the proposal or the action.
    #[serde(default)]
    id: String,
    source: Repository,
    #[serde(default)]
    branch: String,
    #[serde(default)]
    is_published: bool,
    #[serde(skip)]
    message: Value,
}

/// One delivery of a message. It must be safe to repeat.
trait Stage: Send + Sync + 'static {
    const TOPIC: &'static str;
    /// A user who has paid nothing yet gets a failure sooner.
    const MOST_ATTEMPTS: u32 = u32::MAX;

    fn run(bridge: &Bridge, work: &Work) -> impl Future<Output = Result<(), Refusal>> + Send;

    fn report(
        bridge: &Bridge,
        work: &Work,
        problem: &str,
    ) -> impl Future<Output = Result<(), Refusal>> + Send;
}

struct Handler<S>(Arc<Bridge>, PhantomData<S>);

impl<S: Stage> OutboxHandler for Handler<S> {
    const TOPIC: &'static str = S::TOPIC;
    type Message = Value;

    async fn handle(&self, delivery: Delivery<Value>) -> Result<(), HandlerError> {
        let work = Work::deserialize(&delivery.message);
        let mut work = work.map_err(|it| {
            HandlerError::Permanent(format!("the payload is invalid for this topic: {it}"))
        })?;
        work.message = delivery.message;
        let is_last = delivery.attempt >= self.0.max_attempts.min(S::MOST_ATTEMPTS);
        match S::run(&self.0, &work).await {
            Err(Refusal {
                words: reason,
                kind: Kind::Limited(Some(after)),
            }) => Err(HandlerError::Deferred { reason, after }),
            Err(refusal) if refusal.is_permanent() || is_last => {
                tracing::warn!(topic = S::TOPIC, "{}: {refusal}", work.source.name);
                Ok(S::report(&self.0, &work, &refusal.words).await?)
            }
            outcome => Ok(outcome?),
        }
    }
}

/// Delivers all topics until shutdown.
pub async fn deliver(bridge: &Arc<Bridge>, sidecar: &Sidecar) -> anyhow::Result<()> {
    fn handler<S>(bridge: &Arc<Bridge>) -> Handler<S> {
        Handler(Arc::clone(bridge), PhantomData)
    }
    tokio::try_join!(
        sidecar.deliver(handler::<check::Check>(bridge)),
        sidecar.deliver(handler::<checkout::Checkout>(bridge)),
        sidecar.deliver(handler::<inspect::Inspect>(bridge)),
        sidecar.deliver(handler::<publish::Publish>(bridge)),
        sidecar.deliver(handler::<close::Close>(bridge)),
    )?;
    Ok(())
}

/// Makes the message wait without using up an attempt.
fn deferral(reason: &str) -> Refusal {
    Refusal {
        words: reason.to_owned(),
        kind: Kind::Limited(Some(std::time::Duration::from_secs(2))),
    }
}
