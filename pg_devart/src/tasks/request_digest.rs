//! Stores a digest of the request on a task that is inserted directly with an idempotency key, as
//! `create_task` does (docs/design/api.md).

use pgrx::AnyNumeric;
use pgrx::datum::{TimestampWithTimeZone, Uuid};

use crate::pg::labels::Label;
use crate::pg::new_row::NewRow;
use crate::pg::raw_json::RawJsonb;
use crate::pg::spi::{self, statement};

statement!(
    DIGEST,
    "select devart.task_request_digest(
         $1, $2, $3::devart.task_priority, $4, $5, $6, $7, $8, $9, $10, '{}', $11, $12)",
    [
        TEXTOID,
        TEXTOID,
        TEXTOID,
        JSONBOID,
        UUIDOID,
        UUIDOID,
        TEXTARRAYOID,
        TIMESTAMPTZOID,
        INT4OID,
        NUMERICOID,
        BOOLOID,
        INT4OID
    ]
);

/// Sets the digest if the task has a key but no digest. Call this before deriving other columns, so
/// that it covers the values that were supplied.
pub fn fill_in(row: &mut NewRow) {
    if row.get::<String>(c"idempotency_key").is_some()
        && row.get::<Vec<u8>>(c"request_digest").is_none()
    {
        let digest = of(row);
        row.set(c"request_digest", digest);
    }
}

fn of(row: &NewRow) -> Vec<u8> {
    let label = |column| row.get::<Label>(column).map(Label::name);
    let needs_approval = row.get(c"needs_approval").unwrap_or(false)
        || label(c"status").as_deref() == Some("AWAITING_APPROVAL");
    spi::connect(|session| {
        let arguments = [
            row.get::<String>(c"title").into(),
            row.get::<String>(c"description").into(),
            label(c"priority").into(),
            row.get::<RawJsonb>(c"payload").into(),
            row.get::<Uuid>(c"parent_task_id").into(),
            row.get::<Uuid>(c"service_id").into(),
            row.get::<Vec<String>>(c"required_capabilities").into(),
            row.get::<TimestampWithTimeZone>(c"run_at").into(),
            row.get::<i32>(c"max_retries").into(),
            row.get::<AnyNumeric>(c"estimated_cost_usd").into(),
            needs_approval.into(),
            row.get::<i32>(c"timeout_seconds").into(),
        ];
        DIGEST.with(|statement| {
            let rows = statement.rows(session, &arguments);
            rows.first().expect("a function gives one row").required(1)
        })
    })
}
