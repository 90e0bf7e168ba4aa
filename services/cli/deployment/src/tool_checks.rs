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

const ONLY_ALERTS: &str = r#"select devart_private.setting($1) = '"alert"'"#;

/// The settings that an upgrade leaves at `alert`, each with its check and what happens then.
const QUESTIONS: [(&str, &str, &str); 2] = [
    (
        "repeats_by_code",
        "once tools",
        "a call by code that may repeat an earlier one runs",
    ),
    (
        "weak_signs",
        "replay",
        "a call with a reworded system prompt or another object is replayed",
    ),
];

/// Checks the tool servers, and the questions of replay.
pub async fn run(db: &mut PgConnection) -> Vec<Check> {
    let mut checks = connect_errors(db).await;
    for (setting, check, effect) in QUESTIONS {
        let only_alerts = sqlx::query_scalar(ONLY_ALERTS).bind(setting);
        let (what, mend) = match only_alerts.fetch_one(&mut *db).await {
            Ok(Some(true)) => (
                format!("{effect}, and only sends an alert"),
                format!("devart settings set {setting} ask    (first fix what the alerts name)"),
            ),
            Ok(_) => continue,
            Err(error) => (
                format!("not checked: {error}"),
                "connect as the database's owner".to_owned(),
            ),
        };
        checks.push(Check {
            what: check,
            finding: Finding::Hint { what, mend },
        });
    }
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
