//! Handles role changes and ended sessions. They arrive in the replication stream in order with all
//! other changes, so a user receives no change that was committed after losing access.

use std::collections::HashSet;
use std::sync::Arc;

use crate::backlog::Told;
use crate::pgoutput::{Change, Row, Value};
use crate::registry::{Channel, Registry};
use crate::snapshot::until_seen;
use crate::viewer::NotLetIn;
use devart_kit::db::Pool;

/// The tables that grant or suspend access. Each has `user_id` in its key.
const ROLES: [(&str, &str); 4] = [
    ("devart", "user_roles"),
    ("devart", "project_members"),
    ("devart_private", "billing_users"),
    ("devart_private", "suspended_users"),
];
const SESSIONS: (&str, &str) = ("devart_private", "sessions");

/// Whether a table affects what users may see.
pub fn decides(schema: &str, table: &str) -> bool {
    (schema, table) == SESSIONS || ROLES.contains(&(schema, table))
}

/// Applies a change of such a table: the affected channels must rejoin, or are closed.
pub async fn review(told: &Told, registry: &Registry, pool: &Pool) {
    let relation = &told.table.relation;
    if (relation.schema.as_str(), relation.name.as_str()) == SESSIONS {
        if has_ended(told) {
            registry.begin_epoch();
            let sessions = named(told, "id");
            let of_sessions = |it: &Channel| is_among(it.viewer().session.as_deref(), &sessions);
            let ended = channels(registry, of_sessions);
            registry.close(&ended, "the session has ended; sign in again");
        }
        return;
    }
    registry.begin_epoch();
    let people = named(told, "user_id");
    let of_people = |it: &Channel| is_among(it.viewer().subject.as_deref(), &people);
    let theirs = channels(registry, of_people);
    if theirs.is_empty() {
        return;
    }
    // A failure here also fails the checks below.
    let _ = until_seen(pool, &[told.transaction.id]).await;
    for channel in &theirs {
        match channel.viewer().is_unchanged(pool).await {
            Ok(true) => {}
            Ok(false) => registry.interrupt([channel], "your role has changed"),
            Err(NotLetIn::Refused(reason)) => registry.close([channel], &reason),
            Err(NotLetIn::Unknown) => registry.interrupt([channel], "your role may have changed"),
        }
    }
}

fn channels(registry: &Registry, wanted: impl Fn(&Channel) -> bool) -> Vec<Arc<Channel>> {
    let all = registry.all().into_iter();
    all.filter(|channel| wanted(channel)).collect()
}

fn is_among(text: Option<&str>, texts: &HashSet<String>) -> bool {
    text.is_some_and(|text| texts.contains(&text.to_lowercase()))
}

/// Whether the change ends a session. Sessions are also updated on every use.
fn has_ended(told: &Told) -> bool {
    match &told.change {
        Change::Insert(_) => false,
        Change::Delete(_) => true,
        Change::Update { new, .. } => {
            let place = told.table.place("ended_at");
            let ended_at = place.and_then(|place| new.get(place));
            ended_at.is_some_and(|value| *value != Value::Null)
        }
    }
}

/// The values of a column in the old and new row.
fn named(told: &Told, column: &str) -> HashSet<String> {
    let rows: [Option<&Row>; 2] = match &told.change {
        Change::Insert(new) => [None, Some(new)],
        Change::Update { old, new } => [old.as_ref(), Some(new)],
        Change::Delete(old) => [Some(old), None],
    };
    let Some(place) = told.table.place(column) else {
        return HashSet::new();
    };
    let values = rows
        .into_iter()
        .flatten()
        .filter_map(|row| row.get(place)?.text());
    values.map(str::to_owned).collect()
}
