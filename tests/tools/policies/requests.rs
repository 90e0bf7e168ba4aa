//! The approval request of the policies that ask.

use super::*;

fn ask(require: &str) -> Value {
    json!({"tools": ["refund"], "require": require, "else": "ask"})
}

#[tokio::test]
async fn one_request_has_the_highest_quorum_and_covers_the_tools_approval() -> Result<()> {
    let mut policies = refund_policies();
    policies["monthly-refunds"]["quorum"] = json!(2);
    let shop = Shop::with(policies).await?;
    shop.sql("select devart.update_project('default', '{\"prompt_role\": \"admin\"}')")
        .await?;
    let mut work = shop.order("B-7001", 999).await?;
    let arguments = json!({"dollars": 220, "order": "B-7001"});
    let with_approval = "approval => true";
    assert_eq!(
        work.call("refund", &arguments, with_approval).await?,
        "waiting"
    );
    assert_eq!(work.asking().await?, ["monthly-refunds", "small-refunds"]);
    let request = work.pending().await?;
    let summary = request["summary"].as_str().context("a summary")?;
    assert!(summary.contains("exceed the limit of 200 per customer a month"));
    let said = format!("{summary} {}", request["detail"]);
    assert!(
        !said.contains("grace") && !said.contains("B-7001"),
        "{said}"
    );
    let call = shop.value_as("viewer", "select call from devart.inbox()");
    assert_eq!(call.await?, "refund: 220, B-7001, for grace");

    // The total is shown as it is now.
    shop.order("B-2", 30).await?.refund("B-2", 30).await?;
    let total = "select array[value, amount::text, used::text, max::text]
        from devart.approvals a, devart.approval_policies(a.id) where name = 'monthly-refunds'";
    let shown = |value: Value| json!([value, "220", "30", "200"]);
    assert_eq!(shop.value_as("admin", total).await?, shown(json!("grace")));
    assert_eq!(
        shop.value_as("supervisor", total).await?,
        shown(Value::Null)
    );

    work.vote("approve").await?;
    work.decide("approve").await?;
    assert_eq!(work.call("refund", &arguments, with_approval).await?, "run");
    assert_eq!(
        shop.value("select count(*) from devart.approvals").await?,
        1
    );
    assert_eq!(shop.used("monthly-refunds").await?, 250);
    assert_eq!(
        shop.order("B-3", 1).await?.refund("B-3", 1).await?,
        "waiting"
    );
    let audited = "select jsonb_agg(l) from devart.audit_log l where table_name = 'tool_calls'";
    let audited = shop.value(audited).await?;
    assert_eq!(
        [&audited[1]["action"], &audited[1]["after"]["name"]],
        ["approve", "refund"]
    );
    assert!(!audited.to_string().contains("B-7001"));
    Ok(())
}

#[tokio::test]
async fn a_waiting_call_is_checked_again_when_it_starts() -> Result<()> {
    let shop = Shop::with(json!({"a": ask("false")})).await?;
    let mut work = shop.task("customer => 'grace'").await?;
    assert_eq!(work.refund("B-1", 1).await?, "waiting");
    for (change, asking) in [
        (json!({"b": ask("false")}), ["a", "b"]),
        (json!({"a": ask("args.dollars > 5")}), ["a", "b"]),
    ] {
        set_policies(&shop.db, change).await?;
        work.decide("approve").await?;
        assert_eq!(work.refund("B-1", 1).await?, "waiting");
        assert_eq!(work.asking().await?, asking);
    }
    let denies = json!({"tools": ["refund"], "require": false, "else": "deny"});
    set_policies(&shop.db, json!({"c": denies})).await?;
    work.decide("approve").await?;
    assert_eq!(work.refund("B-1", 1).await?, "raises");

    shop.sql("select devart.delete_policy('c')").await?;
    assert_eq!(work.refund("B-2", 1).await?, "waiting");
    work.decide("reject").await?;
    shop.sql("select devart.delete_policy(name) from devart.policies")
        .await?;
    assert_eq!(work.refund("B-2", 1).await?, "raises");
    work.retry_by_hand().await?;
    assert_eq!(work.refund("B-2", 1).await?, "waiting");
    work.decide("approve").await?;
    assert_eq!(work.refund("B-2", 1).await?, "run");
    assert_eq!(work.refund("B-3", 1).await?, "run");
    Ok(())
}

#[tokio::test]
async fn other_approvals_do_not_satisfy_a_policy() -> Result<()> {
    let shop = Shop::with(json!({"a": ask("false")})).await?;
    let none = json!({});

    let mut work = shop.task("customer => 'grace'").await?;
    let confirmed = "approval => true, approver => 'customer'";
    work.call("refund", &none, confirmed).await?;
    assert_eq!(work.pending().await?["detail"]["approver"], "customer");
    work.value(
        "select devart_private.decide_as_customer(id, 'true', 'grace') from devart.approvals
         where subject_id = TASK",
    )
    .await?;
    work.next().await?;
    work.call("refund", &none, confirmed).await?;
    assert_eq!(work.asking().await?, ["a"]);
    work.decide("approve").await?;
    let permit = work.begin("refund", &none, confirmed).await?;
    assert_eq!(permit["verdict"], "run");

    // "Run it again?"
    work.crash().await?;
    work.call("refund", &none, confirmed).await?;
    assert_eq!(work.pending().await?["subject"], "step");
    work.decide("approve").await?;
    work.call("refund", &none, confirmed).await?;
    assert_eq!(work.asking().await?, ["a"]);
    work.decide("approve").await?;
    let permit = work.begin("refund", &none, confirmed).await?;
    work.finish(&permit, "error => 'Timed out.'").await?;

    // "Run this one too?"
    assert_eq!(work.refund("B-1", 1).await?, "waiting");
    assert_eq!(work.pending().await?["detail"]["reason"], "failed");
    work.decide("approve").await?;
    work.call("refund", &none, confirmed).await?;
    assert_eq!(work.refund("B-1", 1).await?, "waiting");
    assert_eq!(work.asking().await?, ["a"]);
    work.decide("approve").await?;
    work.call("refund", &none, confirmed).await?;
    assert_eq!(work.refund("B-1", 1).await?, "run");

    let grant = "select devart.request_grant('command', 'refund **', 10, now() + '1 day')";
    shop.value_as("admin", grant).await?;
    let approve = "select devart.decide_approval(id, 'approve') from devart.approvals
        where status = 'PENDING'";
    shop.value_as("admin", approve).await?;
    let mut work = shop.task("customer => 'grace'").await?;
    assert_eq!(
        work.call("refund", &none, "approval => true").await?,
        "waiting"
    );
    assert_eq!(work.asking().await?, ["a"]);
    let uses = "select uses from devart.approval_grants";
    assert_eq!(shop.value(uses).await?, 0);
    // The grant does cover the tool's own approval.
    set_policies(&shop.db, json!({"a": ask("true")})).await?;
    let mut work = shop.task("customer => 'grace'").await?;
    assert_eq!(work.call("refund", &none, "approval => true").await?, "run");
    assert_eq!(shop.value(uses).await?, 1);
    Ok(())
}

#[tokio::test]
async fn an_approved_call_becomes_once_unless_it_runs_in_every_attempt() -> Result<()> {
    let shop = Shop::with(json!({"a": ask("false")})).await?;
    for (options, after_crash) in [("'idempotent'", "waiting"), ("replay => false", "run")] {
        let mut work = shop.task("customer => 'grace'").await?;
        assert_eq!(work.call("refund", &json!({}), options).await?, "waiting");
        work.decide("approve").await?;
        let permit = work.begin("refund", &json!({}), options).await?;
        assert_eq!(permit["verdict"], "run");
        work.crash().await?;
        assert_eq!(work.call("refund", &json!({}), options).await?, after_crash);
    }
    Ok(())
}

#[tokio::test]
async fn inside_a_step_a_call_waits_in_place_and_then_expires() -> Result<()> {
    let shop = Shop::with(json!({"a": ask("false")})).await?;
    let mut work = shop.task("customer => 'grace'").await?;
    work.value("select devart.begin_step(TASK, LEASE, 's')")
        .await?;
    let inside = "'once', wait => 0, nested_in => '{s}'";
    assert_eq!(work.call("refund", &json!({}), inside).await?, "pending");
    assert_eq!(work.call("refund", &json!({}), inside).await?, "pending");
    work.vote("approve").await?;
    assert_eq!(work.call("refund", &json!({}), inside).await?, "run");

    let other = json!({"a": 1});
    assert_eq!(work.call("refund", &other, inside).await?, "pending");
    let is_deadline = "select expires_at = (detail ->> 'waits_until')::timestamptz
        from devart.approvals where status = 'PENDING'";
    assert_eq!(shop.value(is_deadline).await?, true);
    shop.sql("update devart.approvals set expires_at = now() where status = 'PENDING'")
        .await?;
    let permit = work.begin("refund", &other, inside).await?;
    assert!(permit["error"].to_string().contains("expired"), "{permit}");
    Ok(())
}

#[tokio::test]
async fn an_approval_does_not_cover_a_total_that_filled_while_it_waited() -> Result<()> {
    let mut policy = ask("args.dollars <= 50");
    policy["total"] = json!({"sum": "args.dollars", "per": "customer", "max": 200});
    let shop = Shop::with(json!({"a": policy})).await?;
    let mut tasks = Vec::new();
    for _ in 0..3 {
        let mut work = shop.task("customer => 'grace'").await?;
        assert_eq!(work.refund("B-1", 120).await?, "waiting");
        tasks.push(work);
    }
    // The last two requests show the limit, so a higher count does not ask a third time.
    for (index, verdict, used) in [
        (0, "run", 120),
        (1, "waiting", 120),
        (2, "waiting", 120),
        (1, "run", 240),
        (2, "run", 360),
    ] {
        tasks[index].decide("approve").await?;
        assert_eq!(tasks[index].refund("B-1", 120).await?, verdict);
        assert_eq!(shop.used("a").await?, used);
    }
    Ok(())
}
