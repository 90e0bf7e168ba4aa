//! The check of tool servers in `devart doctor`.

use devart_common::output;
use sqlx::PgConnection;

use crate::checks::{Check, Finding};

const CONNECT_ERRORS: &str = "
    select s.connect_error from devart.tool_servers s
    where s.connect_error is not null and s.account is not null and exists (
        select from devart.gateways g
        where g.online_until > now() and s.id = any (g.tool_server_ids))
    order by s.name";

/// Finds the servers at which the latest attempt to connect an account failed.
pub async fn run(db: &mut PgConnection) -> Vec<Check> {
    let hint = |what, mend: &str| Check {
        what: "tool servers",
        finding: Finding::Hint {
            what,
            mend: mend.to_owned(),
        },
    };
    let failure = |error: String| {
        let mend = "fix the cause and restart the gateway; the next consent clears this";
        hint(output::one_line(&error), mend)
    };
    match sqlx::query_scalar(CONNECT_ERRORS).fetch_all(db).await {
        Ok(errors) => errors.into_iter().map(failure).collect(),
        Err(error) => vec![hint(
            format!("not checked: {error}"),
            "devart migrate    (and connect as the database's owner)",
        )],
    }
}
