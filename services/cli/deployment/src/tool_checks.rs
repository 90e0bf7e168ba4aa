//! The checks of tools and tool servers in `devart doctor`.

use devart_common::output;
use sqlx::PgConnection;

use crate::checks::{Check, Finding};

const CONNECT_ERRORS: &str = "
    select s.connect_error from devart.tool_servers s
    where s.connect_error is not null and s.account is not null and exists (
        select from devart.gateways g
        where g.online_until > now() and s.id = any (g.tool_server_ids))
    order by s.name";

const ONLY_ALERTS: &str = r#"select devart_private.setting('repeats_by_code') = '"alert"'"#;

/// Checks the tool servers, and the guard against repeated effects.
pub async fn run(db: &mut PgConnection) -> Vec<Check> {
    let mut checks = connect_errors(db).await;
    let only_alerts = sqlx::query_scalar(ONLY_ALERTS).fetch_one(db).await;
    let (what, mend) = match only_alerts {
        Ok(Some(true)) => (
            "a call by code that may repeat an earlier one runs, and only sends an alert"
                .to_owned(),
            "devart settings set repeats_by_code ask    (first fix the tools that alerts name)",
        ),
        Ok(_) => return checks,
        Err(error) => (
            format!("not checked: {error}"),
            "connect as the database's owner",
        ),
    };
    checks.push(Check {
        what: "once tools",
        finding: Finding::Hint {
            what,
            mend: mend.to_owned(),
        },
    });
    checks
}

/// Finds the servers at which the latest attempt to connect an account failed.
async fn connect_errors(db: &mut PgConnection) -> Vec<Check> {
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
