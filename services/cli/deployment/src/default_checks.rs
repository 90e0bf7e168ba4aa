//! The checks of `devart doctor` for what was set up under earlier defaults, and is now refused.

use devart_common::output::one_line;
use sqlx::PgConnection;

use crate::checks::{Check, Finding};

/// Each problem with its remedy.
const PROBLEMS: &str = "
    select format('viewers of the project %s have personal keys, but no budget', p.name),
        format('devart budget set members 50/month --project %s', p.name)
    from devart.projects p where p.archived_at is null and exists (
        select from devart.gateway_keys k, devart_private.role_in(p.id, k.user_id) m (role)
        where k.project_id = p.id and k.revoked_at is null
          and (k.expires_at > now()) is not false
          and devart_private.personal_key_refusal(p.id, k.user_id, m.role) is not null)
    union all
    select format('the unit %s of %s has no price, so a hard budget refuses it', u.unit, s.name),
        format('select devart.set_service_price(%L, %L, USD)', m.id, u.unit)
    from devart_private.unpriced_units u join devart.models m on m.id = u.service_id
    join devart.service_registry s on s.id = m.id
    where not devart_private.model_call_prices(m.id, m.upstream) ? u.unit
    union all
    select format('the checks of %s pull requests cannot be read, so none is merged', count(*)),
        'give the GitHub token read access to Actions and commit statuses'
    from devart_private.pull_readings r
    join devart_private.coding_conversations c on c.id = r.issue_id
    where r.state = 'checks_unreadable' and c.pull_state = 'open' having count(*) > 0";
/// The goals in the latest version of each workflow.
const GOALS: &str = "
    select w.name::text, k.assign ->> 'goal'
    from (select distinct on (project_id, name) * from devart.workflows
          order by project_id, name, version desc) w
    join devart.task_templates k on k.workflow_id = w.id
    where k.assign ->> 'goal' is not null order by 1";
const CHECK_GOAL: &str =
    "select devart_private.check_instructions(jsonb_build_object('prompt', 'p', 'goal', $1::text))";

/// Finds the keys, models, tokens and workflows that the current defaults refuse.
pub async fn run(db: &mut PgConnection) -> Vec<Check> {
    let problems = problems(db).await.unwrap_or_else(|error| {
        let remedy = "devart migrate    (and connect as the database's owner)";
        vec![(format!("not checked: {error}"), remedy.to_owned())]
    });
    let hint = |(what, mend): (String, String)| Check {
        what: "defaults",
        finding: Finding::Hint {
            what: one_line(&what),
            mend: one_line(&mend),
        },
    };
    problems.into_iter().map(hint).collect()
}

async fn problems(db: &mut PgConnection) -> sqlx::Result<Vec<(String, String)>> {
    let mut problems = sqlx::query_as(PROBLEMS).fetch_all(&mut *db).await?;
    let goals: Vec<(String, String)> = sqlx::query_as(GOALS).fetch_all(&mut *db).await?;
    for (workflow, goal) in goals {
        match sqlx::query(CHECK_GOAL).bind(goal).execute(&mut *db).await {
            Err(sqlx::Error::Database(error)) if error.code().as_deref() == Some("22023") => {
                problems.push((
                    format!("the workflow {workflow}: {}", error.message()),
                    "correct its goal, and apply the workflow again".to_owned(),
                ));
            }
            checked => _ = checked?,
        }
    }
    Ok(problems)
}
