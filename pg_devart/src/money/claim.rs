//! Reserves money during a claim. A task with a service and an estimate starts only if its estimate
//! can be held.

use devart_core::choice::Reason;
use devart_core::cost::Cost;
use pgrx::JsonB;
use pgrx::datum::Uuid;
use pgrx::prelude::AnyNumeric;
use rust_decimal::Decimal;

use super::gate::{Ask, Purpose, Verdict};
use super::payer::Payer;
use super::reserve::{self, Terms};
use super::{answer, disabled, retried, usd};
use crate::pg::spi::{Session, statement};
use crate::pg::subtransaction::{self, Failure};
use crate::row_reader::RowReader;
use crate::settings;

/// The lifetime of a claim's hold, capped by the setting max_hold_seconds. The hold lasts longer
/// while its lease is renewed.
const TTL_SECONDS: f64 = 600.0;

statement!(
    GRANT,
    include_str!("claimable_grant.sql"),
    [UUIDOID, UUIDOID, UUIDOID, NUMERICOID]
);
statement!(
    ADOPT,
    include_str!("adopt.sql"),
    [UUIDOID, UUIDOID, INT4OID, FLOAT8OID]
);
statement!(
    VOID,
    "select devart_private.release_holds(array[$1], 'RELEASED')",
    [UUIDOID]
);
statement!(
    ESTIMATE_LEFT,
    "select devart_private.estimate_left($1)",
    [UUIDOID]
);
statement!(START, include_str!("start_costly.sql"), [UUIDOID]);
statement!(DEFER, include_str!("defer.sql"), [UUIDOID, TEXTOID]);
statement!(GIVE_BACK, include_str!("give_back.sql"), [UUIDOID]);
statement!(
    PARK,
    "select devart_private.park_task($1, $2, $3, true)",
    [UUIDOID, UUIDOID, JSONBOID]
);

/// A picked task that costs money. It is locked, has its lease, and is still TODO.
pub struct CostlyTask<'a> {
    pub task_id: Uuid,
    pub service_id: Uuid,
    pub attempt: i32,
    pub estimate: &'a AnyNumeric,
}

/// A locked hold that an approver granted to the task.
struct Grant {
    hold_id: Uuid,
    amount: Decimal,
    /// Whether the claiming agent can adopt the hold unchanged. If not, the gate must admit it
    /// again.
    fits: bool,
}

/// The outcome of trying to start a picked task.
pub enum Outcome {
    /// The task is IN_PROGRESS with this hold. `None` if earlier attempts already paid the whole
    /// estimate.
    Started(Option<Uuid>),
    /// The task left the queue to wait for budget, an approver or the service's provider.
    Parked,
    /// The task stays in the queue unchanged. Either this agent's own budget refused it, the work
    /// is stopped, or a lock was busy and this claim could not wait.
    GivenBack,
}

impl CostlyTask<'_> {
    /// Reserves the money and starts the task, or makes it wait.
    ///
    /// If `may_wait` is false, never waits for a lock. A transaction that already holds money must
    /// pass false, to avoid a deadlock.
    ///
    /// # Errors
    /// Any failure in reserving this task's money. The reservation is rolled back.
    pub fn start(
        &self,
        session: &Session,
        agent_id: Uuid,
        may_wait: bool,
    ) -> Result<Outcome, Failure> {
        let estimate = usd::amount(self.estimate).ok_or_else(no_amount)?;
        let left = self.left(session, estimate);
        retried::void_grants(session);
        // A fully paid estimate needs neither a hold nor an approval.
        let is_paid = left.is_zero() && !estimate.is_zero();
        let mut refusal = None;
        let hold_id = subtransaction::keep_unless_failed(|| {
            let hold_id = if is_paid {
                None
            } else {
                let held = self.hold(session, agent_id, left, may_wait);
                Some(held.map_err(|refused| refusal = refused).ok()?)
            };
            START.with(|statement| statement.rows(session, &[self.task_id.into()]).len());
            Some(hold_id)
        })?;
        match (hold_id, refusal) {
            (Some(hold_id), _) => Ok(Outcome::Started(hold_id)),
            (None, Some(refusal)) if refusal["code"] == Reason::Deferred.code() => {
                self.defer(session, &refusal);
                Ok(Outcome::Parked)
            }
            (None, Some(refusal)) if refusal["scope"] != "agent" => {
                subtransaction::keep_unless_failed(|| {
                    self.void_grant(session, agent_id, left);
                    self.park(session, agent_id, refusal);
                    Some(())
                })?;
                Ok(Outcome::Parked)
            }
            (None, _) => {
                GIVE_BACK.with(|statement| statement.rows(session, &[self.task_id.into()]).len());
                Ok(Outcome::GivenBack)
            }
        }
    }

    /// Returns the estimate minus the cost of the steps that earlier attempts saved.
    fn left(&self, session: &Session, estimate: Decimal) -> Decimal {
        if self.attempt == 1 {
            return estimate;
        }
        ESTIMATE_LEFT.with(|statement| {
            let rows = statement.rows(session, &[self.task_id.into()]);
            let left = rows.first().map(|row| usd::decimal(&row.required(1)));
            left.expect("the task is locked")
        })
    }

    /// Returns the task's approved hold, if there is one for this service that covers `estimate`.
    fn grant(&self, session: &Session, agent_id: Uuid, estimate: Decimal) -> Option<Grant> {
        GRANT.with(|statement| {
            let arguments = [
                self.task_id.into(),
                agent_id.into(),
                self.service_id.into(),
                usd::datum(estimate).into(),
            ];
            let rows = statement.rows(session, &arguments);
            let row = rows.first()?;
            let mut columns = RowReader::of(&row);
            let (hold_id, amount) = (columns.required(), usd::required(&mut columns));
            let (is_in_its_budget, held_at) = (columns.required(), columns.required());
            Some(Grant {
                hold_id,
                amount,
                fits: is_in_its_budget && !disabled::by_now(session, held_at),
            })
        })
    }

    fn adopt(&self, session: &Session, agent_id: Uuid, hold_id: Uuid) -> Uuid {
        ADOPT.with(|statement| {
            let arguments = [
                hold_id.into(),
                agent_id.into(),
                self.attempt.into(),
                ttl_seconds(session).into(),
            ];
            statement.rows(session, &arguments).len()
        });
        hold_id
    }

    /// Returns the approved hold or a new one. On a refusal, returns `Err(Some(_))`, and the caller
    /// must roll back to release the locks. Returns `Err(None)` for a busy lock or a stop.
    fn hold(
        &self,
        session: &Session,
        agent_id: Uuid,
        estimate: Decimal,
        may_wait: bool,
    ) -> Result<Uuid, Option<serde_json::Value>> {
        let ask = Ask {
            session,
            service_id: self.service_id,
            cost: &Cost::of_amount(estimate),
            payer: Payer::new(
                session,
                Some(agent_id),
                None,
                Some(self.task_id),
                Some(self.attempt),
            ),
            purpose: Purpose::Hold,
            granted: Decimal::ZERO,
            with_prices: false,
            may_wait,
        };
        match self.grant(session, agent_id, estimate) {
            None => new_hold(&ask),
            Some(grant) if grant.fits => {
                ask.payer.require_known_budgets();
                Ok(self.adopt(session, agent_id, grant.hold_id))
            }
            // Releasing the approved hold would wait for locks.
            Some(_) if !may_wait => Err(None),
            Some(grant) => {
                reserve::give_back(&ask, vec![grant.hold_id]);
                new_hold(&Ask {
                    granted: grant.amount,
                    ..ask
                })
            }
        }
    }

    /// Schedules the task for the end of its service's deferral. No approval is needed.
    fn defer(&self, session: &Session, refusal: &serde_json::Value) {
        let until = refusal["deferred_until"].as_str().map(ToOwned::to_owned);
        DEFER.with(|statement| {
            let arguments = [self.task_id.into(), until.into()];
            statement.rows(session, &arguments).len()
        });
    }

    /// Releases an approved hold that could not be reserved again, so that the next approval covers
    /// the full amount.
    fn void_grant(&self, session: &Session, agent_id: Uuid, estimate: Decimal) {
        if let Some(grant) = self.grant(session, agent_id, estimate) {
            VOID.with(|statement| statement.rows(session, &[grant.hold_id.into()]).len());
        }
    }

    fn park(&self, session: &Session, agent_id: Uuid, mut refusal: serde_json::Value) {
        refusal["service_id"] = answer::id(Some(self.service_id));
        PARK.with(|statement| {
            statement
                .rows(
                    session,
                    &[self.task_id.into(), agent_id.into(), JsonB(refusal).into()],
                )
                .len()
        });
    }
}

fn new_hold(ask: &Ask) -> Result<Uuid, Option<serde_json::Value>> {
    match ask.decide() {
        Ok(Verdict::Admitted(admission)) => {
            let terms = Terms {
                ttl_seconds: ttl_seconds(ask.session),
                follows_lease: true,
                dispatched: false,
                idempotency_key: None,
                tags: None,
            };
            Ok(reserve::hold(ask, &admission, terms).0)
        }
        Ok(Verdict::Refused(refused)) => Err(Some(answer::not_admitted(&refused))),
        // The service cannot be missing, because the task has a foreign key to it.
        Ok(Verdict::Stopped(_) | Verdict::Busy) | Err(_) => Err(None),
    }
}

fn ttl_seconds(session: &Session) -> f64 {
    TTL_SECONDS.min(settings::current(session).max_hold_seconds)
}

/// The failure for an invalid estimate, such as NaN in a row that predates validation.
fn no_amount() -> Failure {
    Failure {
        sqlstate: "22003".to_owned(),
        message: "estimated_cost_usd is not a valid amount".to_owned(),
    }
}
