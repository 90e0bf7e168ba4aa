//! Members get their own projects' alerts and requests, and act in those projects.

use anyhow::Result;

use super::Alerting;
use crate::support::projects::Project;
use crate::support::statements::{sql, until};

#[tokio::test]
async fn only_members_hear_of_a_project_and_decide_its_requests() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    let project = Project::create(&it.db, "support").await?;
    let (outsider, _) = it.linked("supervisor").await?;
    let member = it.stranger();
    let code = it
        .link_code(project.member(&it.db, "supervisor").await?)
        .await?;
    assert!(member.ask(&format!("/link {code}")).await.contains("✅"));
    it.exhaust("elsewhere").await?;
    sql(
        &it.db,
        "set devart.project = 'support'; select devart.emergency_stop('drill');
         select devart.resume_work(); select devart.create_task('refund', needs_approval => true)",
    )
    .await?;
    it.wait_until_all_is_told(0).await;

    let read = member.reads("The project support is stopped").await;
    assert!(!read.contains("elsewhere"), "{read}");
    assert!(
        it.chat(-100)
            .iter()
            .all(|message| !message.text.contains("support"))
    );
    assert!(it.chat(outsider.number).is_empty());
    assert_eq!(outsider.ask("/inbox").await, "no pending approvals");
    let request = it
        .message(member.number, "the request", |message| {
            message.text.contains("refund")
        })
        .await;
    it.telegram
        .press(outsider.number, request.number, "Approve")?;
    assert!(it.note(1).await.contains("not a member"));
    it.telegram
        .press(member.number, request.number, "Approve")?;
    assert_eq!(it.note(2).await, "✅ approved");
    Ok(())
}

#[tokio::test]
async fn commands_apply_to_the_chosen_project_while_one_is_its_member() -> Result<()> {
    let it = Alerting::start().await?;
    let _bridge = it.bridge().await?;
    Project::create(&it.db, "support").await?;
    let (user, _) = it.linked("supervisor").await?;
    assert!(user.ask("/project support").await.contains("not a member"));
    sql(
        &it.db,
        "select devart_private.put_member(p.id, r.user_id, 'supervisor')
         from devart.projects p, devart.user_roles r where p.name = 'support'",
    )
    .await?;
    assert!(
        user.ask("/project support")
            .await
            .ends_with("the project support")
    );
    user.say("/stop drill");
    user.reads("the project support is stopped: drill").await;
    until(
        &it.db,
        "select bool_and(project_id <> devart.default_project()) from devart.stops",
    )
    .await;
    it.wait_until_all_is_told(0).await;

    sql(&it.db, "delete from devart.project_members").await?;
    assert!(user.ask("/resume").await.contains("not a member"));
    assert!(
        user.ask("/project default")
            .await
            .ends_with("the project default")
    );
    Ok(())
}
