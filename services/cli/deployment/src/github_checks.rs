//! The GitHub check of `devart doctor`: each installation grants what its rules need.

use serde_json::{Value, json};
use sqlx::PgConnection;

use crate::checks::{Check, Finding};

const WORK_MANIFEST: &str = include_str!("../../../github/app-manifest-work.json");

const INSTALLATIONS: &str = "
    select i.account, bool_or(r.event = 'work'), i.permissions, i.events
    from devart_private.github_installations i
    join devart.github_rules r on lower(split_part(r.repository, '/', 1)) in ('*', lower(i.account))
    where i.state = 'active' and (r.event = 'work' or r.checkout)
    group by i.id order by i.account";

type Installation = (String, bool, Option<Value>, Option<Value>);

/// Names the permissions and events that installations must still accept.
pub async fn run(db: &mut PgConnection) -> Vec<Check> {
    match sqlx::query_as(INSTALLATIONS).fetch_all(db).await {
        Ok(installations) => installations.into_iter().filter_map(check).collect(),
        Err(error) => vec![hint(
            format!("not checked: {error}"),
            "devart migrate    (and connect as the database's owner)",
        )],
    }
}

fn check((account, has_work, permissions, events): Installation) -> Option<Check> {
    let needed = match has_work {
        true => serde_json::from_str(WORK_MANIFEST).expect("the manifest is JSON"),
        false => json!({"default_permissions": {"contents": "read"}, "default_events": []}),
    };
    let verb = if permissions.is_some() {
        "lacks"
    } else {
        "has not yet reported"
    };
    let (permissions, events) = (permissions.unwrap_or_default(), events.unwrap_or_default());
    let mut missing = Vec::new();
    for (name, level) in needed["default_permissions"].as_object()? {
        if permissions[name] != *level && permissions[name] != "write" {
            missing.push(format!("the permission {name}: {}", level.as_str()?));
        }
    }
    for event in needed["default_events"].as_array()? {
        if !events.as_array().is_some_and(|it| it.contains(event)) {
            missing.push(format!("the event {}", event.as_str()?));
        }
    }
    let what = format!(
        "the installation of {account} {verb} {}",
        missing.join(", ")
    );
    let fix =
        "add them under the App's \"Permissions & events\", and accept them for the installation";
    (!missing.is_empty()).then(|| hint(what, fix))
}

fn hint(what: String, fix: &str) -> Check {
    Check {
        what: "GitHub App",
        finding: Finding::Hint {
            what,
            mend: fix.to_owned(),
        },
    }
}
