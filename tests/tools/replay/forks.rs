//! Forks and exports of a task's record.

use super::*;
use crate::support::api::Api;

/// A task that has run `PLAN` to its end, and its path.
async fn finished(world: &World) -> Result<(Attempt<'_>, String)> {
    let mut attempt = Attempt::first(world, false).await?;
    attempt.run_plan().await?;
    attempt.decide("approve").await?;
    attempt.run_plan().await?;
    queue::complete(&world.db.owner, &attempt.claim).await?;
    let path = format!("/api/tasks/{}", attempt.claim.task_id);
    Ok((attempt, path))
}

#[tokio::test]
async fn a_fork_replays_up_to_its_call_and_repeats_no_effect_by_itself() -> Result<()> {
    let world = start().await?;
    let api = Api::start(&world.db).await?;
    let user = api.client(world.db.person("supervisor").await?);
    let (mut attempt, path) = finished(&world).await?;
    user.post(&format!("{path}/fork"), json!({"from_call": 5}))
        .await?
        .expect(201);
    attempt.next().await?;
    attempt.run_plan().await?;
    assert_eq!(attempt.counts().await?, json!([1, 0, 0, 0]));
    let id = attempt.claim.task_id;
    let calls = user
        .get(&format!("/api/model-calls?task_id={id}"))
        .await?
        .expect(200);
    let calls = calls["items"].as_array().context("items")?;
    assert_eq!(
        calls.iter().map(|it| &it["number"]).collect::<Vec<_>>(),
        [5, 4, 3, 2, 1]
    );
    let record = user
        .get(&format!("/api/tasks/{id}/record"))
        .await?
        .expect(200);
    assert_eq!(
        record["model_calls"][0]["request"]["messages"][1]["content"],
        PLAN
    );
    assert_eq!(record["tool_calls"][3]["arguments"], r#"{"order":1}"#);

    // A fork of the fork, from before both effects.
    attempt.value("select devart.fork_task(TASK, 2)").await?;
    attempt.next().await?;
    for tool in ["send_email", "delete_all"] {
        attempt.run_plan().await?;
        let detail = &attempt.pending().await?["detail"];
        assert!(
            detail["tool"] == tool && detail["repeats"].is_array(),
            "{detail}"
        );
        attempt.decide("reject").await?;
    }
    attempt.run_plan().await?;
    assert_eq!(attempt.counts().await?, json!([4, 0, 2, 0]));
    Ok(())
}

#[tokio::test]
async fn a_fork_inherits_no_approval_and_sees_later_effects_of_its_original() -> Result<()> {
    let world = start().await?;
    let mut original = Attempt::first(&world, true).await?;
    let mut talk = Conversation::new(PLAN);
    original.run(&mut talk, 1).await?;
    let mut fork = Attempt::first(&world, true).await?;
    original.value("select devart.fork_task(TASK, 1)").await?;
    fork.next().await?;
    original.run(&mut talk, 9).await?;
    original.decide("approve").await?;
    fork.run_plan().await?;
    fork.decide("reject").await?;
    fork.run_plan().await?;
    assert_eq!(fork.counts().await?, json!([3, 0, 2, 0]));
    Ok(())
}

#[tokio::test]
async fn a_wrong_number_expired_prompts_and_a_missing_right_are_named() -> Result<()> {
    let world = start().await?;
    let api = Api::start(&world.db).await?;
    let user = api.client(world.db.person("supervisor").await?);
    let (_, path) = finished(&world).await?;
    let (fork, record) = (format!("{path}/fork"), format!("{path}/record"));
    for number in [0, 6] {
        let refusal = user
            .post(&fork, json!({"from_call": number}))
            .await?
            .expect(422);
        assert!(refusal.to_string().contains("from 1 to 5"), "{refusal}");
    }
    let body = json!({"from_call": 2, "capabilities": ["laptop"]});
    assert_eq!(
        user.post(&fork, body.clone()).await?.expect(201)["required_capabilities"],
        json!(["laptop"])
    );
    for (change, status, cause) in [
        (
            "delete from devart_private.model_bodies",
            409,
            "retention_days_model_bodies",
        ),
        (
            "update devart.projects set prompt_role = 'admin'",
            403,
            "may not read prompts",
        ),
    ] {
        world.sql(change).await?;
        for answer in [
            user.post(&fork, body.clone()).await?,
            user.get(&record).await?,
        ] {
            assert!(
                answer.status == status && answer.text.contains(cause),
                "{}",
                answer.text
            );
        }
    }
    assert_eq!(world.value("select count(*) from devart.tasks").await?, 2);
    Ok(())
}

#[tokio::test]
async fn an_original_and_its_other_forks_do_not_repeat_the_effect_of_a_fork() -> Result<()> {
    let world = start().await?;
    let mut original = Attempt::first(&world, false).await?;
    let mut fork = Attempt::first(&world, false).await?;
    let mut talk = Conversation::new(PLAN);
    original.run(&mut talk, 1).await?;
    for expected in [[2, 1, 0, 0], [2, 0, 1, 0]] {
        original.value("select devart.fork_task(TASK, 1)").await?;
        fork.next().await?;
        fork.run(&mut Conversation::new(PLAN), 2).await?;
        assert_eq!(fork.counts().await?, json!(expected));
    }
    original.run(&mut talk, 1).await?;
    assert_eq!(original.counts().await?, json!([2, 0, 1, 0]));
    Ok(())
}

#[tokio::test]
async fn an_original_and_its_fork_that_are_both_approved_refund_once() -> Result<()> {
    let world = start().await?;
    let refund = || Conversation::new(r#"call delete_all {"reason": "Ada asked for it."}"#);
    let mut attempt = Attempt::first(&world, false).await?;
    attempt.run(&mut refund(), 1).await?;
    attempt.value("select devart.fork_task(TASK, 1)").await?;
    attempt.next().await?;
    attempt.run(&mut refund(), 1).await?;
    // The second approval comes after the first call has run.
    let approve = "select devart.decide_approval(id, 'approve') from (
        select id from devart.approvals where status = 'PENDING' order by id limit 1) a";
    for _ in 0..2 {
        world.sql(approve).await?;
        attempt.next().await?;
        attempt.run(&mut refund(), 1).await?;
    }
    assert!(attempt.pending().await?["detail"]["repeats"].is_array());
    attempt.decide("use_earlier").await?;
    assert!(attempt.run(&mut refund(), 9).await?.tool.is_none());
    assert_eq!(attempt.counts().await?[3], 0);
    Ok(())
}

#[tokio::test]
async fn the_webhooks_of_a_fork_and_its_child_say_so() -> Result<()> {
    let world = start().await?;
    let (attempt, _) = finished(&world).await?;
    let id = attempt.claim.task_id;
    let copies = format!(
        "select devart.create_webhook_endpoint('http://hook.invalid', array['task.cancelled']);
         select devart.replay_task('{id}');
         select devart.create_task('child', parent_task_id => (devart.fork_task('{id}', 1)).id);
         update devart.tasks set status = 'CANCELLED', finished_at = now() where status = 'TODO'"
    );
    crate::support::statements::sql(&world.db, &copies).await?;
    let flags =
        "select (data -> 'is_fork')::boolean from devart_private.webhook_messages order by 1";
    let flags: Vec<bool> = sqlx::query_scalar(flags).fetch_all(&world.db.owner).await?;
    assert_eq!(flags, [false, true, true]);
    Ok(())
}
