//! Acting for a person who is known otherwise than by a token: by a bridge that they are linked to.

use pgrx::datum::Uuid;
use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;
use serde_json::json;

use crate::error::Error;
use crate::pg::raw_json::RawJsonb;
use crate::pg::session_user;
use crate::pg::spi::{self, statement};

/// The role of people.
const PEOPLE: &std::ffi::CStr = c"authenticated";

statement!(
    SET_CLAIMS,
    "select pg_catalog.set_config('request.jwt.claims', $1, true)",
    [TEXTOID]
);

// What waits for the commit happens now, so that history names the person there, too.
statement!(END_WAITING, "set constraints all immediate", []);

#[pg_schema]
mod devart_private {
    use super::*;

    /// Runs a statement as this person would over the API: with the rights of the role
    /// `authenticated`, under its policies, and with claims that name the person. `arguments` is its
    /// `$1`, a jsonb; its first row's only column, a jsonb too, is the answer.
    ///
    /// For functions with the rights of devart's owner that have found out who asks. (SET ROLE is
    /// refused there, and the login behind them may not take the role on.) The claims stay until the
    /// transaction ends, and count for nobody but people.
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
