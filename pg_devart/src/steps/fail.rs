//! Records the failure of a step.

use devart_core::status::StepStatus;
use pgrx::datum::Uuid;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use super::complete::not_begun;
use crate::caller;
use crate::error::given;
use crate::pg::spi::{self, statement};
use crate::tasks::fence;

/// Longer error messages are truncated.
const MAX_ERROR_CHARS: usize = 10_000;

statement!(
    FAIL,
    "update devart.task_steps s
     set status = 'FAILED', error = $3, finished_at = clock_timestamp()
     where s.task_id = $1 and s.key = $2 and s.status in ('RUNNING', 'FAILED')
     returning 1",
    [UUIDOID, TEXTOID, TEXTOID]
);

/// Records a step's error and returns FAILED. The task's status does not change.
///
/// The step may begin again. A `once` step then needs approval, because it may have partly run.
///
/// Errors: P0002 no such task or step, 42501 another agent's task, 55P03 not the current lease,
/// 55000 the step is not running, 22023 an argument is missing.
#[pg_extern(volatile, parallel_unsafe, security_definer)]
#[search_path(pg_catalog, pg_temp)]
fn fail_step(
    task_id: Option<Uuid>,
    lease_token: Option<Uuid>,
    key: Option<String>,
    error: Option<&str>,
) -> Result<String, ErrorReport> {
    let task_id = given("task_id", task_id)?;
    let lease_token = given("lease_token", lease_token)?;
    let key = given("key", key)?;
    let error: String = given("error", error)?
        .chars()
        .take(MAX_ERROR_CHARS)
        .collect();
    let agent = caller::acting()?.on(Some(task_id))?;
    spi::connect(|session| {
        fence::lock(session, task_id, lease_token, agent)?;
        FAIL.with(|statement| {
            let arguments = [task_id.into(), key.as_str().into(), error.into()];
            match statement.rows(session, &arguments).is_empty() {
                true => Err(not_begun(session, task_id, &key)),
                false => Ok(()),
            }
        })
    })?;
    Ok(StepStatus::Failed.as_str().to_owned())
}
