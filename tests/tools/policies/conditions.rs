//! Conditions, the facts that they read, and denials.

use super::*;

fn deny(tool: &str, require: &str) -> Value {
    json!({"tools": [tool], "require": require, "else": "deny"})
}

#[tokio::test]
async fn with_the_example_no_doubtful_refund_runs_unasked() -> Result<()> {
    let shop = Shop::with(refund_policies()).await?;
    let mut work = shop.order("B-1", 1000).await?;
    assert_eq!(work.refund("B-1", 50).await?, "run");
    for (arguments, verdict) in [
        (json!({"dollars": 51, "order": "B-1"}), "waiting"),
        (json!({"dollars": "500", "order": "B-1"}), "waiting"),
        (json!({"dollars": -5, "order": "B-1"}), "raises"),
        (json!({"order": "B-1"}), "raises"),
        (json!({"dollars": 5}), "raises"),
        (json!({"dollars": 5, "order": "B-2"}), "raises"),
    ] {
        let mut work = shop.order("B-1", 1000).await?;
        let found = work.call("refund", &arguments, "'once'").await?;
        assert_eq!(found, verdict, "{arguments}");
    }
    let mut without_customer = shop.task("customer => null").await?;
    without_customer.look_up("B-1", 1000).await?;
    assert_eq!(without_customer.refund("B-1", 5).await?, "raises");

    let mut large = shop.order("B-1", 1000).await?;
    let permit = large.begin("get_order", &json!({}), "'pure'").await?;
    let result = "to_json(repeat('x', (8 << 20) - 2))::text";
    large.finish(&permit, result).await?;
    assert_eq!(large.refund("B-1", 5).await?, "raises");
    let reason = "select devart.why(TASK) #> '{denials,0,policies,0,reason}'";
    assert!(large.value(reason).await?.to_string().contains("too large"));

    let mut parallel = shop.order("B-3", 40).await?;
    let whole = json!({"dollars": 40, "order": "B-3"});
    let first = parallel.begin("refund", &whole, "'once'").await?;
    assert_eq!(first["verdict"], "run");
    assert_eq!(parallel.refund("B-3", 40).await?, "raises");
    assert_eq!(shop.used("monthly-refunds").await?, 90);
    Ok(())
}

#[tokio::test]
async fn results_come_from_ancestors_and_from_turns_that_were_not_replaced() -> Result<()> {
    let ids = "results.get_order | map(attribute='id') | join(' ') == args.ids";
    let shop = Shop::with(json!({"ids": deny("check", ids)})).await?;
    let sees = async |work: &mut Work<'_>, ids: &str| -> Result<()> {
        let verdict = work.call("check", &json!({"ids": ids}), "'pure'").await?;
        assert_eq!(verdict, "run", "{ids}");
        Ok(())
    };
    let turn = "customer => 'grace', conversation => 'c'";
    let mut first = shop.task(turn).await?;
    sees(&mut first, "").await?;
    first.look_up("A", 1).await?;
    first.crash().await?;
    first.look_up("A", 1).await?;
    let permit = first.begin("get_order", &json!({}), "'pure'").await?;
    first.finish(&permit, "error => 'No order.'").await?;
    first.complete().await?;
    let mut second = shop.task(turn).await?;
    second.look_up("B", 1).await?;
    sees(&mut second, "A B").await?;
    let replaced = second.complete().await?;
    let edit = format!("{turn}, replaces => '{replaced}'");
    let mut third = shop.task(&edit).await?;
    third.look_up("C", 1).await?;
    let parent = format!("parent_task_id => '{}'", third.claim.task_id);
    let mut child = shop.task(&parent).await?;
    child.look_up("D", 1).await?;
    sees(&mut child, "A C D").await?;
    sees(&mut third, "A C").await?;
    let other = "customer => 'grace', conversation => 'd'";
    sees(&mut shop.task(other).await?, "").await
}

#[tokio::test]
async fn patterns_and_facts_mean_what_the_reference_says() -> Result<()> {
    let facts = "tool == 'send_mail' and agent is string and task.title == 't' \
        and task.payload.is_ok == true and 0 < '2026-01-01' | days_until(now)";
    let policies = json!({"facts": deny("send_*", facts), "servers": deny("*/*", "false")});
    let shop = Shop::with(policies).await?;
    let mut work = shop.task(r#"payload => '{"is_ok": true}'"#).await?;
    for (tool, verdict) in [
        ("send_mail", "run"),
        ("send_fax", "raises"),
        ("sendXfax", "run"),
    ] {
        assert_eq!(work.call(tool, &json!({}), "'pure'").await?, verdict);
    }
    set_policies(&shop.db, json!({"servers": deny("*", "false")})).await?;
    assert_eq!(work.call("other", &json!({}), "'pure'").await?, "raises");
    Ok(())
}

#[tokio::test]
async fn an_untrusted_tool_or_task_makes_later_calls_ask() -> Result<()> {
    let policy = json!({"tools": ["fetch"], "require": "not untrusted", "else": "ask"});
    let shop = Shop::with(json!({"no-leaks": policy})).await?;
    let none = json!({});
    for (tool, effect) in [("fetch", "'pure'"), ("send", "'once'")] {
        let mut work = shop.task("untrusted => false").await?;
        assert_eq!(work.call(tool, &none, effect).await?, "run");
        work.call("read", &none, "'pure', untrusted => true")
            .await?;
        assert_eq!(work.call(tool, &json!({"a": 1}), effect).await?, "waiting");
        let mut work = shop.task("untrusted => true").await?;
        assert_eq!(work.call("read", &none, "'pure'").await?, "run");
        assert_eq!(work.call(tool, &none, effect).await?, "waiting");
    }
    let create = "select (devart.create_task('t', idempotency_key => 'k', untrusted => ";
    let trust = shop.value(&format!("{create}true)).trust")).await?;
    assert_eq!(trust, "external");
    assert!(shop.value(&format!("{create}false)).id")).await.is_err());
    Ok(())
}

#[tokio::test]
async fn a_denial_is_replayed_until_a_manual_retry_that_follows_no_effect() -> Result<()> {
    let shop = Shop::with(refund_policies()).await?;
    shop.sql("select devart.create_webhook_endpoint('https://example.org/h', '{tool.denied}')")
        .await?;
    let mut work = shop.task("customer => 'grace'").await?;
    let arguments = json!({"dollars": 10, "order": "B-1"});
    let denial = work.begin("refund", &arguments, "'once'").await?;
    let text = "The tool refund did not run: a policy denies this call. Look up the order first.";
    assert_eq!(
        [&denial["error"], &denial["denied"]],
        [&json!(text), &json!(true)]
    );
    work.look_up("B-1", 100).await?;
    assert_eq!(work.refund("B-1", 10).await?, "run");
    shop.sql("select devart.delete_policy(name) from devart.policies")
        .await?;
    for is_manual in [false, true] {
        match is_manual {
            false => work.crash().await?,
            true => work.retry_by_hand().await?,
        }
        let again = work.begin("refund", &arguments, "'once'").await?;
        assert_eq!(
            [&again["error"], &again["denied"]],
            [&json!(text), &json!(false)]
        );
        work.look_up("B-1", 100).await?;
        assert_eq!(work.refund("B-1", 10).await?, "replay");
    }
    let event = "select data from devart_private.webhook_messages where type = 'tool.denied'";
    let event = shop.value(event).await?;
    assert_eq!(event["policies"], json!(["own-order"]));
    assert!(!event.to_string().contains("B-1"));

    set_policies(&shop.db, refund_policies()).await?;
    let mut work = shop.task("customer => 'grace'").await?;
    assert_eq!(work.refund("B-2", 10).await?, "raises");
    work.look_up("B-2", 100).await?;
    work.crash().await?;
    assert_eq!(work.refund("B-2", 10).await?, "raises");
    work.retry_by_hand().await?;
    work.look_up("B-2", 100).await?;
    assert_eq!(work.refund("B-2", 10).await?, "run");

    // A call that ran is replayed, whatever the policies say now.
    set_policies(&shop.db, json!({"never": deny("*", "false")})).await?;
    work.crash().await?;
    assert_eq!(work.refund("B-2", 10).await?, "replay");
    Ok(())
}

#[tokio::test]
async fn the_twentieth_denial_fails_the_task() -> Result<()> {
    let shop = Shop::with(json!({"never": deny("refund", "false")})).await?;
    let mut work = shop.task("customer => 'grace'").await?;
    // A tool with approval expects a rejection, so its denial is returned.
    let with_approval = work.call("refund", &json!({}), "approval => true").await?;
    assert_eq!(with_approval, "rejected");
    for _ in 2..20 {
        assert_eq!(work.refund("B-1", 1).await?, "raises");
    }
    assert_eq!(work.refund("B-1", 1).await?, "waiting");
    let task = queue::task(&shop.db.owner, work.claim.task_id).await?;
    assert_eq!(task.status, "FAILED");
    assert!(task.last_error.context("an error")?.contains("denied 20"));
    Ok(())
}

#[tokio::test]
async fn a_stored_policy_that_is_now_invalid_stops_its_calls_and_is_named() -> Result<()> {
    let shop = Shop::with(json!({"old": deny("refund", "true"), "all": deny("*", "true")})).await?;
    shop.sql(
        r#"update devart.policies set definition['require'] = '"1 | int(base=2) == 1"'
           where name = 'old'"#,
    )
    .await?;
    let mut work = shop.order("B-1", 10).await?;
    assert_eq!(work.refund("B-1", 5).await?, "raises");
    let invalid = "select array_agg(policy) from devart.policy_warnings()
        where message like '%no longer valid%int takes no arguments'";
    assert_eq!(shop.value(invalid).await?, json!(["old"]));
    set_policies(&shop.db, json!({"old": deny("refund", "true")})).await?;
    assert_eq!(work.refund("B-1", 6).await?, "run");
    Ok(())
}
