//! How long a turn waits for its provider, and for a budget.

use anyhow::{Context, Result};
use serde_json::json;

use super::{Issues, comment};
use crate::support::budget::service;
use crate::support::queue;

#[tokio::test]
async fn a_turn_waits_a_day_for_its_provider_without_retries_and_says_so() -> Result<()> {
    let mut it = Issues::create().await?;
    let task = it.label(1).await?;
    let decline = async |it: &mut Issues, cause: &str| {
        let token = it.begin(task).await?.lease_token;
        // An agent retries for minutes before it exits.
        it.run("update devart.tasks set claimed_at = claimed_at - interval '5 minutes'")
            .await?;
        it.world.db.maintain().await?;
        let call = format!(
            "select status from devart.decline_task($1, '{token}', 'SECRET', true, {cause})"
        );
        anyhow::Ok(it.read(&call, task).await?)
    };
    let outage = "'provider_unavailable'";
    for _ in 0..5 {
        assert_eq!(decline(&mut it, outage).await?, "SCHEDULED");
        it.run(
            "update devart_private.coding_turns set outage_since = outage_since - interval '5:59'",
        )
        .await?;
        it.requeue(task).await?;
    }
    assert_eq!(queue::task(&it.world.db.owner, task).await?.retry_count, 0);
    let comments = it.comments().await?;
    assert_eq!(
        comments[2..],
        ["\"The model's provider is unavailable. devart keeps trying for up to a day.\""]
    );

    assert_eq!(decline(&mut it, "null").await?, "SCHEDULED");
    assert!(
        it.comments()
            .await?
            .concat()
            .contains("waiting for an agent")
    );
    it.requeue(task).await?;
    assert_eq!(decline(&mut it, outage).await?, "FAILED");
    let comments = it.comments().await?.concat();
    assert!(comments.contains("still unavailable after a day") && !comments.contains("SECRET"));

    // A retry has a new day, and a later turn stays behind it although another agent is free.
    it.run(&format!("select devart.retry_task('{task}')"))
        .await?;
    let other = it.world.db.agent(&["code-review"]).await?;
    it.send("issue_comment", comment(1, "/devart"))
        .await?
        .context("no turn")?;
    assert_eq!(decline(&mut it, outage).await?, "TODO");
    it.world.db.maintain().await?;
    let why = it.read("devart.why($1) -> 'why'", task).await?.to_string();
    assert!(
        why.contains("waits for its model's provider until"),
        "{why}"
    );
    assert!(
        queue::claim(&it.world.db.owner, it.world.agent.id)
            .await?
            .is_none()
    );
    let claim = queue::claim(&it.world.db.owner, other.id).await?;
    assert_eq!(claim.map(|it| it.task_id), Some(task));

    it.comments().await?;
    it.run(
        "update devart.tasks set claimed_at = claimed_at - interval '1 minute';
         insert into devart.model_calls (task_id, attempt, agent_id, project_id, service_id,
             model_asked, model_used, route, streamed, outcome)
         select id, attempt, agent_id, project_id, id, 'm', 'm', 'chat', false, 'succeeded'
         from devart.tasks where status = 'IN_PROGRESS'",
    )
    .await?;
    it.world.db.maintain().await?;
    assert!(it.comments().await?.concat().contains("is working"));
    Ok(())
}

#[tokio::test]
async fn only_a_turns_budget_request_waits_as_long_as_a_proposal() -> Result<()> {
    let mut it = Issues::create().await?;
    let model = service(&it.world.db.owner, "model", "100").await?;
    let turn = it.label(1).await?;
    let plain = it
        .read("(devart.create_task('t', budget_usd => 5)).id", turn)
        .await?;
    for (task, days) in [(turn, 14), (serde_json::from_value(plain)?, 3)] {
        it.begin(task).await?;
        it.read(
            &format!("devart.dispatch_task('{model}', 6, task_id => $1)"),
            task,
        )
        .await?;
        let lifetime = "select (extract(epoch from expires_at - now()) / 86400)::int
                        from devart.approvals where subject = 'budget' and subject_id = $1";
        assert_eq!(it.read(lifetime, task).await?, json!(days));
    }
    Ok(())
}
