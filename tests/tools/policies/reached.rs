//! Policies read the calls that an attempt has reached. `../replay/policies.rs` has checkpoints.

use super::*;

async fn shop() -> Result<Shop> {
    let require = "results.verify | last == true";
    Shop::with(json!({"verified": {"tools": ["refund"], "require": require, "else": "deny"}})).await
}

impl Work<'_> {
    /// Only Bo passes.
    async fn verify(&mut self, name: &str, options: &str) -> Result<()> {
        let permit = self
            .begin("verify", &json!({"name": name}), options)
            .await?;
        if permit["verdict"] == "run" {
            self.finish(&permit, &format!("'{}'", name == "Bo")).await?;
        }
        Ok(())
    }
}

#[tokio::test]
async fn a_later_result_of_an_earlier_attempt_allows_nothing() -> Result<()> {
    let shop = shop().await?;
    let turn = "customer => 'grace', conversation => 'c'";
    let mut work = shop.task(turn).await?;
    work.verify("Ada", "'pure'").await?;
    assert_eq!(work.refund("Ada", 1).await?, "raises");
    work.verify("Bo", "'pure'").await?;
    let parent = format!("parent_task_id => '{}'", work.claim.task_id);
    let mut child_of_bo = shop.task(&parent).await?;

    work.retry_by_hand().await?;
    work.verify("Ada", "'pure'").await?;
    assert_eq!(work.refund("Ada", 1).await?, "raises");
    assert_eq!(child_of_bo.refund("Bo", 1).await?, "run");
    let mut child_of_ada = shop.task(&parent).await?;
    assert_eq!(child_of_ada.refund("Ada", 1).await?, "raises");
    work.complete().await?;
    assert_eq!(shop.task(turn).await?.refund("Ada", 1).await?, "raises");
    Ok(())
}

#[tokio::test]
async fn a_lookup_counts_inside_a_replayed_step_and_for_an_approved_call() -> Result<()> {
    let shop = shop().await?;
    let mut work = shop.task("customer => 'grace'").await?;
    work.value("select devart.begin_step(TASK, LEASE, 's')")
        .await?;
    work.verify("Bo", "'pure', nested_in => '{s}'").await?;
    work.value("select devart.complete_step(TASK, LEASE, 's')")
        .await?;
    work.crash().await?;
    assert_eq!(work.refund("Bo", 1).await?, "raises");
    let after_step = "'once', replayed_steps => '{s}'";
    assert_eq!(work.call("refund", &json!({}), after_step).await?, "run");

    let mut work = shop.task("customer => 'grace'").await?;
    work.verify("Ada", "'pure'").await?;
    work.verify("Bo", "'pure'").await?;
    assert_eq!(
        work.call("refund", &json!({}), "approval => true").await?,
        "waiting"
    );
    work.decide("approve").await?;
    work.verify("Ada", "'pure'").await?;
    assert_eq!(work.refund("Ada", 1).await?, "raises");
    assert_eq!(
        work.call("refund", &json!({}), "approval => true").await?,
        "run"
    );

    // Code that resumes from its own checkpoint after a wait.
    let mut work = shop.task("customer => 'grace'").await?;
    work.verify("Bo", "'pure'").await?;
    work.call("ask", &json!({}), "approval => true").await?;
    work.decide("approve").await?;
    assert_eq!(work.refund("Bo", 1).await?, "run");
    Ok(())
}

#[tokio::test]
async fn calls_shows_which_check_failed() -> Result<()> {
    let check = "calls | selectattr('tool', 'eq', 'verify') | selectattr('args.name', 'eq', args.order) | last";
    let history = "calls | map(attribute='outcome') | join(' ') == 'succeeded failed denied succeeded' and calls[0].at <= now";
    let shop = Shop::with(json!({
        "verified": {"tools": ["refund"], "with": {"check": check}, "require": "check.result == true", "else": "deny"},
        "history": {"tools": ["end"], "require": history, "else": "deny"},
    }))
    .await?;
    let mut work = shop.task("customer => 'grace'").await?;
    work.verify("Bo", "'pure'").await?;
    let permit = work
        .begin("verify", &json!({"name": "Ada"}), "'pure'")
        .await?;
    work.finish(&permit, "error => 'Not your account.'").await?;
    assert_eq!(work.refund("Ada", 1).await?, "raises");
    assert_eq!(work.refund("Bo", 1).await?, "run");
    assert_eq!(work.call("end", &json!({}), "'pure'").await?, "run");
    Ok(())
}

#[tokio::test]
async fn a_restart_after_a_wait_is_no_checkpoint_although_its_first_call_varies() -> Result<()> {
    let shop = shop().await?;
    for (restarts, expected) in [(true, "raises"), (false, "run")] {
        let mut work = shop.task("customer => 'grace'").await?;
        work.look_up("first", 1).await?;
        work.verify("Ada", "'pure'").await?;
        work.verify("Bo", "'pure'").await?;
        work.call("ask", &json!({}), "approval => true").await?;
        work.decide("approve").await?;
        if restarts {
            work.look_up("second", 1).await?;
            work.verify("Ada", "'pure'").await?;
        } else {
            work.call("ask", &json!({}), "approval => true").await?;
            work.look_up("first", 1).await?;
        }
        assert_eq!(work.refund("A", 1).await?, expected);
    }
    Ok(())
}
