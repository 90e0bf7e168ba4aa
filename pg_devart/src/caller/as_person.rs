//! Runs a statement as a user who was identified by a linked bridge account instead of a token.

use pgrx::datum::Uuid;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;
use serde_json::json;

use crate::error::Error;
use crate::pg::raw_json::RawJsonb;
use crate::pg::session_user;
use crate::pg::spi::{self, statement};

/// The database role of users.
const PEOPLE: &std::ffi::CStr = c"authenticated";

statement!(
    SET_CLAIMS,
    "select pg_catalog.set_config('request.jwt.claims', $1, true)",
    [TEXTOID]
);

// Fires deferred triggers immediately, so that their history rows also name the user.
statement!(END_WAITING, "set constraints all immediate", []);

#[pg_schema]
mod devart_private {
    use super::*;

    /// Runs a statement as this user would through the API: as the role `authenticated`, under its
    /// policies, and with the user's claims. `arguments` is the jsonb parameter `$1`. Returns the
    /// only column of the first row, also a jsonb.
    ///
    /// Only for functions that run as devart's owner and have already authenticated the user. SET
    /// ROLE is not allowed in those functions, and their login may not assume the role. The claims
    /// remain set until the transaction ends, but do not apply to the bridge's own role.
    ///
    /// Errors: 42501 for every other caller, and those of the statement.
    #[pg_extern(volatile, parallel_unsafe)]
    fn as_person(
        person: Uuid,
        statement: &str,
        arguments: RawJsonb,
    ) -> Result<Option<RawJsonb>, ErrorReport> {
        if session_user::current() != session_user::role(c"devart_owner") {
            return Err(Error::Forbidden("only devart itself may act for a user").into());
        }
        let claims = json!({"sub": person.to_string(), "role": "authenticated"}).to_string();
        let people = session_user::role(PEOPLE);
        Ok(session_user::acting_as(people, || {
            spi::connect(|session| {
                SET_CLAIMS.with(|it| it.rows(session, &[claims.into()]).len());
                let rows = spi::run(session, statement, arguments);
                let answer = rows.first().and_then(|row| row.get(1));
                END_WAITING.with(|it| it.rows(session, &[]).len());
                answer
            })
        }))
    }
}
