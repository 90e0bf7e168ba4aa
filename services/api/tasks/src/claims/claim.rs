//! A claim request, which is retried until it finds tasks or times out (docs/design/fleet.md).

use std::time::Duration;

use axum::http::StatusCode;
use devart_api_base::auth::Session;
use devart_api_base::data::fleet::{self, Claimant};
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::waiting;
use devart_api_base::long_poll::POLL_INTERVAL;
use devart_api_base::state::AppState;
use devart_kit::auth::Identity;
use tokio::time::{Instant, sleep, timeout_at};
use uuid::Uuid;

use super::data;
use super::model::ClaimedTask;

pub struct Claim<'a> {
    pub state: &'a AppState,
    pub session: Session,
    pub max_tasks: i32,
    pub key: Option<Uuid>,
}

enum Step {
    Claimed(Vec<ClaimedTask>),
    Wait(Claimant),
    TimeIsUp,
}

impl Claim<'_> {
    /// Returns no tasks when the time is up or the API stops.
    ///
    /// # Errors
    /// The database's refusal, or 429 when the agent has too many waiting claims.
    pub async fn run(&mut self, timeout: Duration) -> ApiResult<Vec<ClaimedTask>> {
        if timeout.is_zero() {
            let _slot = self.state.claim_slots.acquire().await;
            return self.attempt().await;
        }
        let deadline = Instant::now() + timeout;
        let was_idle = match self.session.identity {
            Identity::Agent { id } => self.state.idle_agents.take(&id).is_some(),
            _ => false,
        };
        let mut step = if was_idle {
            self.session.leave_turn();
            self.check().await?
        } else {
            self.claim().await?
        };
        if let Step::Claimed(tasks) = step {
            return Ok(tasks);
        }
        let _lasting = self.session.last(self.state).await?;
        let _waiting = self.state.long_poll.enter();
        while let Step::Wait(claimant) = step {
            step = despite_outage(self.wait(claimant, deadline).await)?;
        }
        if matches!(step, Step::TimeIsUp) && !self.state.shutdown.is_cancelled() {
            // An earlier request with the same key may have got tasks since this one began.
            step = despite_outage(self.check().await)?;
        }
        if let Step::Claimed(tasks) = step {
            return Ok(tasks);
        }
        self.state.idle_agents.leave(self.session.identity.id(), ());
        Ok(Vec::new())
    }

    async fn wait(&self, claimant: Claimant, deadline: Instant) -> ApiResult<Step> {
        if claimant.is_blocked {
            return match self.until(deadline, sleep(POLL_INTERVAL)).await {
                true => self.check().await,
                false => Ok(Step::TimeIsUp),
            };
        }
        let mut seat = self.state.long_poll.take_seat(claimant);
        if !self.until(deadline, seat.called()).await {
            return Ok(Step::TimeIsUp);
        }
        let mut step = self.claim().await;
        match &mut step {
            Ok(Step::Claimed(_)) => seat.found_tasks(),
            // Pass the wake-up on to another claim, and mark this one as blocked so that it is not
            // woken again.
            Ok(Step::Wait(it)) if it.is_blocked || it.is_passed_over => it.is_blocked = true,
            Err(error) if error.status().is_client_error() => {}
            _ => seat.found_nothing(),
        }
        step
    }

    /// Whether the event came before the deadline and before shutdown.
    async fn until(&self, deadline: Instant, event: impl Future<Output = ()>) -> bool {
        let event = waiting::on_purpose(self.state.shutdown.run_until_cancelled(event));
        Instant::now() < deadline && matches!(timeout_at(deadline, event).await, Ok(Some(())))
    }

    /// Reads the agent's state in a batch. Claims immediately only if the claim would be refused or
    /// would return tasks already claimed under its key.
    async fn check(&self) -> ApiResult<Step> {
        let claimant = self
            .state
            .claimants
            .run(self.session.item(self.key))
            .await?;
        if claimant.must_claim {
            return self.claim().await;
        }
        self.session.remember_key(self.state);
        Ok(Step::Wait(claimant))
    }

    async fn claim(&self) -> ApiResult<Step> {
        let _slot = self.state.claim_slots.acquire().await;
        let tasks = self.attempt().await?;
        if !tasks.is_empty() {
            return Ok(Step::Claimed(tasks));
        }
        let (pool, item) = (self.session.pool.clone(), self.session.item(self.key));
        let claimant = fleet::claimants(pool, vec![item]).await?.pop();
        claimant.map(Step::Wait).ok_or_else(ApiError::internal)
    }

    /// Runs the claim, and commits only if the client is still connected. On a disconnect, hyper
    /// drops this future, which rolls back the transaction and leaves the wait queue.
    async fn attempt(&self) -> ApiResult<Vec<ClaimedTask>> {
        let mut transaction = self.session.begin().await?;
        let tasks = data::claim(&mut transaction, self.max_tasks, self.key).await?;
        transaction.commit().await?;
        self.session.remember_key(self.state);
        Ok(tasks)
    }
}

/// Treats a database outage as if the agent were blocked, so that a waiting claim checks again
/// later and survives a restart of the database.
fn despite_outage(step: ApiResult<Step>) -> ApiResult<Step> {
    match step {
        Err(error) if error.status() == StatusCode::SERVICE_UNAVAILABLE => {
            Ok(Step::Wait(Claimant {
                is_blocked: true,
                ..Claimant::default()
            }))
        }
        step => step,
    }
}
