//! Identifiers.

use pgrx::datum::Uuid;
use pgrx::prelude::*;
use serde_json::Value;

/// Generates a UUIDv7 (RFC 9562, section 5.7). The ids are time-ordered, so rows created together
/// have adjacent index entries. Within a session, ids increase strictly.
#[pg_extern(volatile, parallel_safe)]
fn uuid_v7() -> Uuid {
    Uuid::from_bytes(*uuid::Uuid::now_v7().as_bytes())
}

/// Parses the UUID in a member of a JSON object.
pub fn in_json(object: &Value, name: &str) -> Option<Uuid> {
    let id = uuid::Uuid::parse_str(object.get(name)?.as_str()?).ok()?;
    Some(Uuid::from_bytes(*id.as_bytes()))
}
