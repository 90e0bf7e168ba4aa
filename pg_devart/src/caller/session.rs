//! Whether the session that a person's token belongs to still goes on.
//!
//! Sessions that the embedded issuer began are rows, which stay for a while after their end
//! (sql/idempotent/access/sessions.sql). Of those of another issuer, Supabase Auth say, nothing is
//! known here: they pass.

use pgrx::datum::{TimestampWithTimeZone, Uuid};

use super::agent_status::met;
use crate::error::Error;
use crate::pg::index::{Index, Key};

const SESSIONS: Index = Index {
    schema: c"devart_private",
    table: c"sessions",
    name: c"sessions_pkey",
};

/// Refuses a token whose session has ended. None: it was made without one.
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
