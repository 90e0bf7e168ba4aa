//! Fails a task that cannot be claimed and records the reason, so that claims move on instead of
//! hitting the same task forever (docs/design/claiming.md).

use pgrx::datum::Uuid;
use pgrx::prelude::*;

use super::claimed::Claimed;
use crate::json;
use crate::money::claim::{CostlyTask, Outcome};
use crate::pg::spi::{Session, statement};
use crate::pg::subtransaction::Failure;

statement!(
    FAIL_UNCLAIMABLE,
    include_str!("fail_unclaimable.sql"),
    [UUIDOID, TEXTOID]
);

/// The outcome for a picked task.
pub enum Handed {
    /// The worker gets the task, with a hold if it costs money.
    Out(Option<Uuid>),
    /// The task waits for budget, an approver or a deferred service.
    Parked,
    /// The task stays in the queue unchanged.
    Back,
    /// The task is FAILED because it cannot be claimed.
    Aside,
}

/// Reserves a picked task's money if it costs any. Fails the task if its payload is unreadable or
/// the reservation raises a data error.
pub fn hand_out(session: &Session, task: &Claimed, agent_id: Uuid, may_wait: bool) -> Handed {
    if let Some(problem) = json::unreadable(task.payload()) {
        set_aside(session, task.task_id, &format!("its payload {problem}"));
        return Handed::Aside;
    }
    let Some((service_id, estimate)) = task.cost() else {
        return Handed::Out(None);
    };
    let costly = CostlyTask {
        task_id: task.task_id,
        service_id,
        attempt: task.attempt,
        estimate,
    };
    match costly.start(session, agent_id, may_wait) {
        Ok(Outcome::Started(hold_id)) => Handed::Out(hold_id),
        Ok(Outcome::Parked) => Handed::Parked,
        Ok(Outcome::GivenBack) => Handed::Back,
        Err(failure) => {
            set_aside(session, task.task_id, &why(task.task_id, &failure));
            Handed::Aside
        }
    }
}

/// Returns the reason to show to users, and logs the Postgres error message.
fn why(task_id: Uuid, failure: &Failure) -> String {
    log!("task {task_id} cannot be claimed: {}", failure.message);
    let code = &failure.sqlstate;
    format!("its estimated cost cannot be reserved (SQLSTATE {code}; see the server log)")
}

fn set_aside(session: &Session, task_id: Uuid, why: &str) {
    let reason = format!("cannot be claimed: {why}");
    FAIL_UNCLAIMABLE.with(|statement| {
        let arguments = [task_id.into(), reason.into()];
        statement.rows(session, &arguments).len()
    });
}
