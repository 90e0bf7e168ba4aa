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

#[tokio::test]
async fn an_attempt_continues_a_checkpoint_only_once_it_is_back_at_its_wait() -> Result<()> {
    let shop = shop().await?;
    let mut work = shop.task("customer => 'grace'").await?;
    work.verify("Bo", "'pure'").await?;
    work.call("ask", &json!({}), "approval => true").await?;
    work.decide("approve").await?;
    assert_eq!(work.refund("Ada", 1).await?, "raises");
    work.call("ask", &json!({}), "approval => true").await?;
    assert_eq!(work.refund("Bo", 1).await?, "run");

    let mut work = shop.task("customer => 'grace'").await?;
    work.verify("Bo", "'pure'").await?;
    let wait = "select devart.await_event(TASK, LEASE, 'e')";
    work.value(wait).await?;
    work.value("select devart.emit_event('e')").await?;
    work.next().await?;
    assert_eq!(work.refund("Ada", 1).await?, "raises");
    work.value(wait).await?;
    assert_eq!(work.refund("Bo", 1).await?, "run");
    Ok(())
}

#[tokio::test]
async fn only_the_latest_approval_request_shows_a_checkpoint() -> Result<()> {
    let shop = shop().await?;
    let request = |key| format!("select devart.request_approval(TASK, LEASE, 'a', key => '{key}')");
    for decision in ["approve", "reject"] {
        let mut work = shop.task("customer => 'grace'").await?;
        work.value(&request("first")).await?;
        work.decide("approve").await?;
        work.verify("Bo", "'pure'").await?;
        work.value(&request("second")).await?;
        work.decide(decision).await?;
        work.value(&request("first")).await?;
        assert_eq!(work.refund("Ada", 1).await?, "raises");
        work.value(&request("second")).await?;
        assert_eq!(work.refund("Bo", 1).await?, "run");
    }
    Ok(())
}

#[tokio::test]
async fn a_servers_call_counts_only_the_steps_that_its_attempt_has_replayed() -> Result<()> {
    let world = World::start().await?;
    world.sql(ALLOW_ALL).await?;
    // Each attempt sends another invoice, so that the policy is evaluated again.
    let require = "results['mail/look_up'] | last is endingwith('Bo')";
    let policy = json!({"tools": ["mail/send_email"], "require": require, "else": "deny"});
    set_policies(&world.db, json!({"verified": policy})).await?;
    let (mut claim, mut client) = world.task().await?;
    for attempt in 1..=2 {
        for name in ["Ada", "Bo"] {
            let step = format!("'{}', '{}', '{name}'", claim.task_id, claim.lease_token);
            world
                .sql(&format!("select devart.begin_step({step})"))
                .await?;
            if attempt == 1 {
                ran(call(&client, "mail/look_up", json!({"echo": name})).await?);
                world
                    .sql(&format!("select devart.complete_step({step})"))
                    .await?;
            }
            let sent = call(
                &client,
                "mail/send_email",
                json!({"invoice": format!("{name} {attempt}")}),
            )
            .await?;
            match name {
                "Bo" => drop(ran(sent)),
                _ => fails(sent, "a policy denies this call"),
            }
        }
        (claim, client) = world.after_crash(&claim).await?;
    }
    Ok(())
}
