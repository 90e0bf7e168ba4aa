//! The check of `devart doctor` for a restored database.

use devart_operator::commands::recovery::Status;
use sqlx::PgConnection;

use crate::checks::{Check, Finding};

/// Points out restored work that still waits.
pub async fn run(db: &mut PgConnection) -> Option<Check> {
    let (what, mend) = match Status::of(db).await {
        Ok(status) => status.waiting()?,
        Err(error) => (
            format!("not checked: {error}"),
            "devart migrate    (and connect as the database's owner)",
        ),
    };
    let mend = mend.to_owned();
    Some(Check {
        what: "recovery",
        finding: Finding::Hint { what, mend },
    })
}
