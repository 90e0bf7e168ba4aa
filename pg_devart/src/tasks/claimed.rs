//! The row that a worker receives for a claimed task.

use devart_core::status::TaskTrust;
use pgrx::datum::{TimestampWithTimeZone, Uuid};
use pgrx::prelude::*;

use super::worker::Worker;
use crate::lease_token;
use crate::pg::raw_json::RawJsonb;
use crate::row_reader::RowReader;
use crate::stops::Work;

/// The select list for a claimed task, which [`Claimed::read`] reads.
macro_rules! claimed_columns {
    () => {
        include_str!("claimed_columns.sql")
    };
}
pub(crate) use claimed_columns;

/// The result row of the functions that claim tasks.
pub type ClaimedTask = (
    Uuid,
    String,
    Option<String>,
    String,
    RawJsonb,
    i32,
    Uuid,
    TimestampWithTimeZone,
    Option<Uuid>,
    Option<Uuid>,
    Option<String>,
    Option<Uuid>,
    String,
);

/// Describes the work that this claim starts, for matching against stops.
pub fn work(worker: &Worker, task: &ClaimedTask) -> Work {
    worker.work(Some(task.0), task.8, task.9)
}

/// A leased task. If it costs money, it has not started yet.
pub struct Claimed {
    pub task_id: Uuid,
    title: String,
    description: Option<String>,
    priority: String,
    payload: RawJsonb,
    pub attempt: i32,
    sealed_token: Uuid,
    lease_expires_at: TimestampWithTimeZone,
    service_id: Option<Uuid>,
    workflow_run_id: Option<Uuid>,
    traceparent: Option<String>,
    /// `None` for a task that costs nothing.
    estimate: Option<AnyNumeric>,
}

impl Claimed {
    /// Reads claimed_columns.sql, in its order.
    pub fn read(columns: &mut RowReader) -> Self {
        Claimed {
            task_id: columns.required(),
            title: columns.required(),
            description: columns.optional(),
            priority: columns.required(),
            payload: columns.required(),
            attempt: columns.required(),
            sealed_token: columns.required(),
            lease_expires_at: columns.required(),
            service_id: columns.optional(),
            workflow_run_id: columns.optional(),
            traceparent: columns.optional(),
            estimate: columns.optional(),
        }
    }

    pub fn payload(&self) -> &RawJsonb {
        &self.payload
    }

    /// Returns the service and the estimate, if the task costs money.
    pub fn cost(&self) -> Option<(Uuid, &AnyNumeric)> {
        Some((self.service_id?, self.estimate.as_ref()?))
    }

    /// Builds the worker's result row. `hold_id` is the hold of a task that costs money.
    pub fn handed_out(self, trust: TaskTrust, hold_id: Option<Uuid>) -> ClaimedTask {
        (
            self.task_id,
            self.title,
            self.description,
            self.priority,
            self.payload,
            self.attempt,
            lease_token::unseal(self.sealed_token),
            self.lease_expires_at,
            self.service_id,
            self.workflow_run_id,
            self.traceparent,
            hold_id,
            trust.as_str().to_owned(),
        )
    }
}

/// Declares a native function that claims tasks. All of them return the same columns, and pgrx must
/// see the column names in each signature.
macro_rules! hands_out_tasks {
    ($(#[$doc:meta])* fn $name:ident($($arguments:tt)*) $body:block) => {
        $(#[$doc])*
        #[pg_extern(volatile, parallel_unsafe, security_definer)]
        #[search_path(pg_catalog, pg_temp)]
        fn $name($($arguments)*) -> Result<
            TableIterator<
                'static,
                (
                    name!(task_id, Uuid),
                    name!(title, String),
                    name!(description, Option<String>),
                    name!(priority, String),
                    name!(payload, RawJsonb),
                    name!(attempt, i32),
                    name!(lease_token, Uuid),
                    name!(lease_expires_at, TimestampWithTimeZone),
                    name!(service_id, Option<Uuid>),
                    name!(workflow_run_id, Option<Uuid>),
                    name!(traceparent, Option<String>),
                    name!(hold_id, Option<Uuid>),
                    name!(trust, String),
                ),
            >,
            ErrorReport,
        > $body
    };
}
pub(crate) use hands_out_tasks;
