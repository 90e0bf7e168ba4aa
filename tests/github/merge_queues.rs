//! The commit of a merge group gets the checks of its pull request.

use anyhow::Result;
use serde_json::{Value, json};

use super::checks::finish;
use super::{World, event};
use crate::support::statements::sql;

const GROUP: &str = "ec26c3e57ca3a959ca5aad62de7213c562f8c821";

impl World {
    async fn group(&self, number: u32, action: &str) -> Result<Value> {
        let branch = format!(
            "refs/heads/gh-readonly-queue/pr-9-a/pr-{number}-{}",
            "b".repeat(40)
        );
        let payload = json!({
            "action": action, "repository": event(1, "opened", "a", 1)?["repository"],
            "merge_group": {"head_sha": GROUP, "head_ref": branch},
        });
        Ok(self.deliver("merge_group", payload).await?)
    }

    async fn checks_of_group(&self) -> Result<Vec<String>> {
        let others = format!(
            "delete from devart_private.outbox
             where key <> 'Codertocat/Hello-World@{GROUP}/devart/code-review'
                or payload ->> 'head_sha' <> '{GROUP}'"
        );
        sql(&self.db, &others).await?;
        Ok(self.checks().await?)
    }
}

#[tokio::test]
async fn a_group_gets_the_conclusion_of_its_pull_request_once() -> Result<()> {
    let world = World::create().await?;
    for (number, conclusion) in [(1, "success"), (2, "failure")] {
        let claim = world.under_review(number, "a").await?;
        finish(&world, &claim, json!({"check": {"conclusion": conclusion}})).await?;
        for status in ["accepted", "duplicate"] {
            assert_eq!(
                world.group(number, "checks_requested").await?["status"],
                status
            );
        }
        assert_eq!(world.checks_of_group().await?, [conclusion]);
    }
    Ok(())
}

#[tokio::test]
async fn a_group_follows_the_review_of_its_head_until_it_is_destroyed() -> Result<()> {
    let world = World::create().await?;
    world.tell(event(1, "opened", "a", 1)?).await?;
    world.group(1, "checks_requested").await?;
    finish(&world, &world.take().await?, Value::Null).await?;
    world.tell(event(1, "synchronize", "b", 2)?).await?;
    world.take().await?;
    assert_eq!(
        world.checks_of_group().await?,
        ["queued", "in_progress", "success"]
    );

    let claim = world.under_review(2, "c").await?;
    world.group(2, "checks_requested").await?;
    world.group(2, "destroyed").await?;
    finish(&world, &claim, Value::Null).await?;
    assert_eq!(world.checks_of_group().await?, ["in_progress"]);
    Ok(())
}

#[tokio::test]
async fn a_group_without_a_review_does_not_pass_and_its_rule_still_applies() -> Result<()> {
    let world = World::create().await?;
    let rule = "select devart.set_github_rule('*', 'merge_group', required_capabilities => '{code-review}')";
    sql(&world.db, rule).await?;
    assert!(world.group(1, "checks_requested").await?["task_id"].is_string());
    assert_eq!(world.checks_of_group().await?, ["action_required"]);
    Ok(())
}

#[tokio::test]
async fn a_group_gets_a_conclusion_that_was_given_without_a_task() -> Result<()> {
    let world = World::create().await?;
    finish(&world, &world.under_review(1, "a").await?, Value::Null).await?;
    let overrule = r#"select devart.github_feedback('Codertocat/Hello-World', 1, null,
        '{"kind": "devart/code-review", "conclusion": "failure"}', null)"#;
    sql(&world.db, overrule).await?;
    world.group(1, "checks_requested").await?;
    assert_eq!(world.checks_of_group().await?, ["failure"]);
    Ok(())
}
