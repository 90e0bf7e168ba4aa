//! Checks that the session of a user's token has not ended.
//!
//! The embedded issuer stores its sessions as rows, and keeps them for a while after they end
//! (sql/idempotent/access/sessions.sql). Sessions of other issuers, such as Supabase Auth, are
//! unknown here and always pass.

use pgrx::datum::{TimestampWithTimeZone, Uuid};

use super::agent_status::met;
use crate::error::Error;
use crate::pg::index::{Index, Key};

const SESSIONS: Index = Index {
    schema: c"devart_private",
    table: c"sessions",
    name: c"sessions_pkey",
};

/// Rejects a token whose session has ended. A token without a session passes.
///
/// # Errors
/// [`Error::SessionEnded`].
pub fn check(session_id: Option<Uuid>) -> Result<(), Error> {
    let Some(session_id) = session_id else {
        return Ok(());
    };
    let has_ended = met(&SESSIONS, "ended", session_id, |session, session_id| {
        let ended_at = SESSIONS.first_by_now(session, &[Key::equals(*session_id)], |found| {
            found.get::<TimestampWithTimeZone>(c"ended_at")
        });
        ended_at.flatten().is_some()
    });
    match has_ended {
        true => Err(Error::session_ended()),
        false => Ok(()),
    }
}
