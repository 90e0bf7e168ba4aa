//! The policy checks of `devart doctor`.

use devart_common::output;
use sqlx::PgConnection;

use crate::checks::{Check, Finding};

const WARNINGS: &str = "
    select d.name::text, w.policy, w.message
    from (
        select j.id, j.name, jsonb_object_agg(p.name, p.definition) as policies
        from devart.policies p join devart.projects j on j.id = p.project_id
        where j.archived_at is null group by j.id) d,
        devart_private.warnings_of_policies(d.id, d.policies) w
    order by 1, 2, 3";

/// Finds the policies of all projects that probably do not do what their authors expect, such as
/// one whose tool was renamed.
pub async fn run(db: &mut PgConnection) -> Vec<Check> {
    let hint = |what, mend| Check {
        what: "policies",
        finding: Finding::Hint { what, mend },
    };
    let warning = |(project, policy, message): (String, String, String)| {
        hint(
            format!("{project}/{policy}: {}", output::one_line(&message)),
            format!("devart policy list --project {project}    (then fix the policy or the tool)"),
        )
    };
    match sqlx::query_as(WARNINGS).fetch_all(db).await {
        Ok(warnings) => warnings.into_iter().map(warning).collect(),
        Err(error) => vec![hint(
            format!("not checked: {error}"),
            "devart migrate    (and connect as the database's owner)".to_owned(),
        )],
    }
}
