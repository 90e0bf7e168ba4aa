//! Decides whether a task is runnable. Every path into the queue goes through here: insert, edit,
//! resume, retry, lease expiry and direct update.

use devart_core::runnable::{self, Waits};
use devart_core::status::TaskStatus;
use pgrx::datum::{TimestampWithTimeZone, Uuid};
use pgrx::prelude::*;

use super::estimate;
use crate::money::deferrals;
use crate::pg::clock;
use crate::pg::new_row::NewRow;
use crate::pg::raw_json::RawJsonb;
use crate::pg::spi::{self, statement};

statement!(
    IS_APPROVED,
    "select devart_private.is_approved(
         $1, devart_private.content_digest($2, $3, $4, $5, $6, $7))",
    [
        UUIDOID,
        TEXTOID,
        TEXTOID,
        JSONBOID,
        UUIDOID,
        NUMERICOID,
        TEXTARRAYOID
    ]
);

/// Sets the status in which the task waits. If `may_be_approved` is false, earlier approvals do not
/// count, because the task is new or has finished since.
pub fn settle(trigger: &PgTrigger, row: &mut NewRow, may_be_approved: bool) {
    let waits = Waits {
        for_people: needs_votes(trigger, row, may_be_approved),
        for_tasks: row.get::<i32>(c"open_dependencies").unwrap_or(0) > 0,
        for_time: is_later(row),
    };
    let status = match (runnable::status(waits), deferred_until(row)) {
        (TaskStatus::Todo, Some(until)) => {
            row.set(c"run_at", until);
            TaskStatus::Scheduled
        }
        (status, _) => status,
    };
    row.set_label(c"status", status.as_c_str());
}

/// Whether the task needs an approval that it does not have.
pub fn needs_votes(trigger: &PgTrigger, row: &NewRow, may_be_approved: bool) -> bool {
    // The column's constraint rejects a null later.
    row.get::<bool>(c"needs_approval").unwrap_or(false)
        && !(may_be_approved && is_approved(trigger, row))
}

/// Makes the task await approval.
pub fn await_votes(row: &mut NewRow) {
    row.set_label(c"status", TaskStatus::AwaitingApproval.as_c_str());
}

/// Whether the task was approved with the content that it has in this row.
fn is_approved(trigger: &PgTrigger, row: &NewRow) -> bool {
    spi::as_owner(trigger, || {
        spi::connect(|session| {
            IS_APPROVED.with(|statement| {
                let content = [
                    row.required::<Uuid>(c"id").into(),
                    row.get::<String>(c"title").into(),
                    row.get::<String>(c"description").into(),
                    row.get::<RawJsonb>(c"payload").into(),
                    row.get::<Uuid>(c"service_id").into(),
                    estimate::of(row).into(),
                    row.get::<Vec<String>>(c"required_capabilities").into(),
                ];
                let rows = statement.rows(session, &content);
                rows.first().is_some_and(|row| row.required(1))
            })
        })
    })
}

/// Returns the end of the deferral of the task's service, if there is one.
fn deferred_until(row: &NewRow) -> Option<TimestampWithTimeZone> {
    deferrals::waits_until(row.get::<Uuid>(c"service_id")?)
}

fn is_later(row: &NewRow) -> bool {
    let run_at: Option<TimestampWithTimeZone> = row.get(c"run_at");
    run_at.is_some_and(|run_at| i64::from(run_at) > clock::transaction_start_us())
}
