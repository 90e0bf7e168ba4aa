//! Heartbeats, which show that an agent is alive and extend its leases.

use devart_core::json::MAX_TASK_BYTES;
use pgrx::datum::Uuid;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use crate::caller;
use crate::error::Error;
use crate::json;
use crate::pg::raw_json::RawJsonb;
use crate::pg::spi::{self, statement};
use crate::settings;

statement!(
    HEARTBEAT,
    include_str!("heartbeat.sql"),
    [UUIDOID, JSONBOID, FLOAT8OID]
);

/// Records a heartbeat and extends the agent's leases to `lease_seconds` from now.
///
/// `detail` is the agent's own status report. It must be an object of at most 256 KiB, or 16 KiB
/// without `lease_tokens`. That member lists the leases to extend (default: all) and is not stored.
///
/// Returns:
/// - `status`, `leases_extended` and `active_task_count`
/// - `stop`: whether the agent is deactivated and must exit
/// - `stops`: the stops and pauses in force (scope, reason, task_id; a null task_id means all
///   tasks)
/// - `queues`: the queues that receive messages about tasks that this agent can serve
///
/// Errors: P0002 no such agent, 42501 another agent's id, 22023 invalid `detail`, or an operator
/// omitted `agent_id`.
#[pg_extern(volatile, parallel_unsafe, security_definer)]
#[search_path(pg_catalog, pg_temp)]
fn agent_heartbeat(
    agent_id: default!(Option<Uuid>, "NULL"),
    detail: default!(Option<RawJsonb>, "NULL"),
) -> Result<RawJsonb, ErrorReport> {
    if let Some(detail) = &detail {
        check_detail(detail)?;
    }
    let agent_id = caller::reporting_agent(agent_id)?;
    let answer = spi::connect(|session| {
        HEARTBEAT.with(|statement| {
            let lease_seconds = settings::current(session).lease_seconds;
            let arguments = [agent_id.into(), detail.into(), lease_seconds.into()];
            let rows = statement.rows(session, &arguments);
            rows.first().map(|row| row.required(1))
        })
    });
    let unknown = || Error::not_found("agent_id", format!("No agent has the id {agent_id}."));
    Ok(answer.ok_or_else(unknown)?)
}

fn check_detail(detail: &RawJsonb) -> Result<(), Error> {
    json::check("detail", detail, MAX_TASK_BYTES)?;
    match detail.is_object() {
        true => Ok(()),
        false => Err(Error::invalid("detail", "must be an object")),
    }
}
