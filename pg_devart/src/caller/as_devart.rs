//! Runs a statement as devart's owner. Bridges need this to pay for their own work, because they
//! have no other access to money.

use pgrx::pg_sys::panic::ErrorReport;
use pgrx::prelude::*;

use crate::error::Error;
use crate::pg::raw_json::RawJsonb;
use crate::pg::session_user;
use crate::pg::spi;

#[pg_schema]
mod devart_private {
    use super::*;

    /// Runs a statement as an operator, regardless of the original caller. `arguments` is the jsonb
    /// parameter `$1`. Returns the only column of the first row, also a jsonb.
    ///
    /// Only for functions that run as devart's owner and have already authorized their caller.
    ///
    /// Errors: 42501 for every other caller, and those of the statement.
    #[pg_extern(volatile, parallel_unsafe)]
    fn as_devart(statement: &str, arguments: RawJsonb) -> Result<Option<RawJsonb>, ErrorReport> {
        let owner = session_user::role(c"devart_owner");
        if session_user::current() != owner {
            return Err(Error::Forbidden("only devart itself may act as devart").into());
        }
        Ok(session_user::acting_as(owner, || {
            spi::connect(|session| {
                let rows = spi::run(session, statement, arguments);
                rows.first().and_then(|row| row.get(1))
            })
        }))
    }
}
