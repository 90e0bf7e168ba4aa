//! Workflows, runs and schedules in two projects.

use anyhow::Result;

use super::two_teams::{Team, nightly, two_teams};
use crate::support::Database;

const START: &str = "devart.trigger_workflow(id, '{}', 'key') from devart.workflows
    where project_id = devart.current_project()";

async fn with_workflows(db: &Database) -> Result<(Team, Team)> {
    let (mut a, mut b) = two_teams(db).await?;
    for team in [&mut a, &mut b] {
        let create = format!(
            "version from devart.create_workflow({})",
            nightly(&team.project.name)
        );
        assert_eq!(team.lead.get(&create).await?, "1");
    }
    Ok((a, b))
}

async fn start_schedules(db: &Database) -> Result<()> {
    sqlx::query("update devart.schedules set next_at = now(), due_at = now()")
        .execute(&db.owner)
        .await?;
    db.maintain().await?;
    Ok(())
}

#[tokio::test]
async fn two_projects_use_the_same_workflow_name_and_idempotency_key() -> Result<()> {
    let db = Database::create().await?;
    let (mut a, mut b) = with_workflows(&db).await?;
    let run = a.operator.get(START).await?;
    assert_ne!(b.operator.get(START).await?, run);
    assert_eq!(a.operator.get(START).await?, run);
    assert_eq!(a.lead.get("devart.find_runs()").await?, run);
    assert_eq!(b.lead.get("title from devart.tasks").await?, "b");
    assert_eq!(
        b.lead
            .get("title_template from devart.task_templates")
            .await?,
        "b"
    );
    let workflow = a.lead.get("id from devart.workflows").await?;
    for call in [
        format!("devart.trigger_workflow('{workflow}')"),
        format!("devart.set_workflow_activation('{workflow}', false)"),
        format!("devart.cancel_run('{run}')"),
        format!("devart.retry_run('{run}')"),
        format!("devart.fork_run('{run}', 'k')"),
    ] {
        assert_eq!(b.lead.state(&call).await, "P0002", "{call}");
    }
    Ok(())
}

#[tokio::test]
async fn a_schedule_starts_its_projects_workflow_until_the_project_is_archived() -> Result<()> {
    let db = Database::create().await?;
    let (mut a, mut b) = with_workflows(&db).await?;
    let create = "devart.create_schedule('s', 'nightly', '0 0 29 2 *', overlap => 'allow')";
    a.lead.get(create).await?;
    b.lead.get(create).await?;
    start_schedules(&db).await?;
    a.archive().await?;
    start_schedules(&db).await?;
    let titles = "string_agg(title, '') from devart.tasks";
    assert_eq!(a.lead.get(titles).await?, "a");
    assert_eq!(b.lead.get(titles).await?, "bb");
    let why = "reason from devart.schedule_starts where run_id is null";
    assert_eq!(a.lead.get(why).await?, "its project is archived");
    assert_eq!(a.lead.state(START).await, "55000");
    Ok(())
}

#[tokio::test]
async fn an_approval_that_the_scheduler_causes_is_in_the_schedules_project() -> Result<()> {
    let db = Database::create().await?;
    let (mut a, _) = two_teams(&db).await?;
    let definition = nightly("a").replace(r#""key""#, r#""needs_approval": true, "key""#);
    a.lead
        .get(&format!("devart.create_workflow({definition})"))
        .await?;
    a.lead
        .get("devart.create_schedule('s', 'nightly', '0 0 29 2 *')")
        .await?;
    start_schedules(&db).await?;
    assert_eq!(a.lead.get("kind from devart.inbox()").await?, "approval");
    assert_eq!(
        a.lead.get("kind from devart.alerts").await?,
        "approval_requested"
    );
    Ok(())
}
