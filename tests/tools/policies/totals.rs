//! What a total counts, and how its counts change.

use super::*;

fn monthly(action: &str) -> Value {
    let total = json!({"sum": "args.dollars", "per": "customer", "period": "month", "max": 100});
    json!({"monthly": {"tools": ["refund"], "total": total, "else": action}})
}

#[tokio::test]
async fn a_count_has_every_run_that_may_have_had_an_effect() -> Result<()> {
    let shop = Shop::with(monthly("ask")).await?;
    for (dollars, outcome, used) in [
        ("0.1", "'true'", json!(0.1)),
        ("0.9", "error => 'Timed out.'", json!(1.0)),
        ("50", "error => 'No.', had_no_effect => true", json!(1.0)),
    ] {
        let mut work = shop.task("customer => 'grace'").await?;
        let arguments = json!({"dollars": dollars});
        let permit = work.begin("refund", &arguments, "'once'").await?;
        // The client repeats both requests, as after lost responses.
        work.occurrences.clear();
        assert_eq!(work.begin("refund", &arguments, "'once'").await?, permit);
        work.finish(&permit, outcome).await?;
        work.finish(&permit, outcome).await?;
        work.crash().await?;
        work.begin("refund", &arguments, "'once'").await?;
        assert_eq!(shop.used("monthly").await?.as_f64(), used.as_f64());
    }
    let is_used = async |used: f64| -> Result<()> {
        assert_eq!(shop.used("monthly").await?.as_f64(), Some(used));
        Ok(())
    };

    let mut work = shop.task("customer => 'grace'").await?;
    let ten = json!({"dollars": 10});
    work.begin("refund", &ten, "'idempotent'").await?;
    work.crash().await?;
    assert_eq!(work.call("refund", &ten, "'idempotent'").await?, "run");
    is_used(21.0).await?;

    let negative = json!({"dollars": -20});
    assert_eq!(work.call("refund", &negative, "'once'").await?, "waiting");
    let summary = work.pending().await?["summary"].to_string();
    assert!(summary.contains("will not be counted"), "{summary}");
    work.decide("approve").await?;
    assert_eq!(work.call("refund", &negative, "'once'").await?, "run");
    assert_eq!(work.refund("B-1", 80).await?, "waiting");
    is_used(21.0).await?;
    let mut work = shop.task("customer => 'grace'").await?;
    assert_eq!(work.refund("B-1", 79).await?, "run");
    let mut other = shop.task("customer => 'ada'").await?;
    assert_eq!(other.refund("B-1", 100).await?, "run");

    // The next month.
    shop.sql("update devart_private.policy_counts set window_end = now() - interval '2 days'")
        .await?;
    assert_eq!(other.refund("B-2", 100).await?, "run");
    shop.sql("select devart_private.forget_policy_counts(10)")
        .await?;
    let rows = "select count(*) from devart_private.policy_counts";
    assert_eq!(shop.value(rows).await?, 1);
    Ok(())
}

#[tokio::test]
async fn a_call_that_may_have_run_is_never_reported_as_not_run() -> Result<()> {
    let shop = Shop::with(monthly("deny")).await?;
    let mut work = shop.task("customer => 'grace'").await?;
    let whole = json!({"dollars": 100});
    work.begin("refund", &whole, "'once'").await?;
    work.crash().await?;
    assert_eq!(work.call("refund", &whole, "'once'").await?, "waiting");
    work.decide("approve").await?;
    let denial = work.begin("refund", &whole, "'once'").await?;
    assert!(
        denial["error"].to_string().contains("is unknown"),
        "{denial}"
    );
    work.complete().await?;

    // A restore has lost a run, which a user confirms.
    let mut work = shop.task("customer => 'grace'").await?;
    shop.sql(
        "select devart_private.begin_recovery(); select devart_private.resume_restored_work()",
    )
    .await?;
    work.crash().await?;
    assert_eq!(work.refund("B-1", 30).await?, "waiting");
    let confirm = "select devart.confirm_step(task_id, key) from devart.task_steps
        where status = 'ASKED'";
    shop.value_as("supervisor", confirm).await?;
    work.next().await?;
    assert_eq!(work.refund("B-1", 30).await?, "replay");
    work.crash().await?;
    assert_eq!(work.refund("B-1", 30).await?, "replay");
    assert_eq!(shop.used("monthly").await?, 130);
    let audited = "select count(*) from devart.audit_log where action = 'confirm'";
    assert_eq!(shop.value(audited).await?, 1);
    Ok(())
}

#[tokio::test]
async fn a_call_that_continues_after_a_wait_inside_it_is_counted_once() -> Result<()> {
    let shop = Shop::with(monthly("deny")).await?;
    let mut work = shop.task("customer => 'grace'").await?;
    let arguments = json!({"dollars": 60});
    let outer = work.begin("refund", &arguments, "'idempotent'").await?;
    let id = outer["call_id"].as_str().context("an id")?;
    work.value(&format!(
        "select devart.yield_tool_call(TASK, LEASE, '{id}')"
    ))
    .await?;
    assert_eq!(
        work.call("inner", &json!({}), "approval => true").await?,
        "waiting"
    );
    work.decide("approve").await?;
    let outer = work.begin("refund", &arguments, "'idempotent'").await?;
    assert_eq!(outer["verdict"], "run");
    assert_eq!(shop.used("monthly").await?, 60);
    let denied = format!(
        "select devart.test_policies('{}') -> 'denied'",
        monthly("deny")
    );
    assert_eq!(shop.value(&denied).await?, 0);
    work.finish(&outer, "error => 'No.', had_no_effect => true")
        .await?;
    assert_eq!(shop.used("monthly").await?, 0);
    Ok(())
}

#[tokio::test]
async fn counts_outlast_their_policy_and_their_calls_until_an_admin_resets_them() -> Result<()> {
    let shop = Shop::with(monthly("deny")).await?;
    for customer in ["grace", "ada"] {
        let mut work = shop.task(&format!("customer => '{customer}'")).await?;
        work.refund("B-1", 100).await?;
        work.complete().await?;
    }
    shop.sql("delete from devart.tasks; select devart.delete_policy('monthly')")
        .await?;
    let mut weekly = monthly("deny");
    weekly["monthly"]["total"]["period"] = json!("week");
    let refusal = set_policies(&shop.db, weekly.clone()).await;
    assert!(
        refusal
            .expect_err("refused")
            .to_string()
            .contains("Reset them first")
    );
    set_policies(&shop.db, monthly("deny")).await?;
    let mut work = shop.task("customer => 'grace'").await?;
    assert_eq!(work.refund("B-1", 1).await?, "raises");

    let reset = "select devart.reset_policy_counts('monthly', 'grace')";
    assert!(shop.value_as("supervisor", reset).await.is_err());
    assert_eq!(shop.value_as("admin", reset).await?, 1);
    assert_eq!(work.refund("B-2", 1).await?, "run");
    assert_eq!(shop.used("monthly").await?, 101);
    let all = "select devart.reset_policy_counts('monthly', every => true)";
    assert_eq!(shop.value_as("admin", all).await?, 2);
    set_policies(&shop.db, weekly).await?;
    let log = "select jsonb_agg(action order by id) from devart.audit_log
        where table_name like 'polic%' and concat(before, after) !~ 'grace'";
    let actions = ["insert", "delete", "insert", "reset", "reset", "update"];
    assert_eq!(shop.value(log).await?, json!(actions));
    Ok(())
}

#[tokio::test]
async fn an_erasure_deletes_the_counts_that_no_other_customer_shares() -> Result<()> {
    let total = |per| json!({"tools": ["refund"], "total": {"per": per, "max": 9}, "else": "deny"});
    let shop = Shop::with(json!({"order": total("args.order"), "tool": total("tool")})).await?;
    for (customer, order) in [("grace", "own"), ("grace", "shared"), ("ada", "shared")] {
        let mut work = shop.task(&format!("customer => '{customer}'")).await?;
        assert_eq!(work.refund(order, 1).await?, "run");
        work.complete().await?;
    }
    shop.sql("select devart.erase(customer => 'grace')").await?;
    eventually("the erasure has finished", async || {
        shop.db.maintain().await.ok()?;
        let tasks = shop.value("select count(*) from devart.tasks").await.ok()?;
        (tasks == 1).then_some(())
    })
    .await;
    let counts = "select jsonb_agg(concat(value, ' ', used)) from devart.policy_totals()";
    assert_eq!(shop.value(counts).await?, json!(["shared 2", "refund 3"]));
    Ok(())
}

#[tokio::test]
async fn values_of_per_and_of_results_need_the_right_to_read_prompts() -> Result<()> {
    let shop = Shop::with(refund_policies()).await?;
    shop.sql("select devart.update_project('default', '{\"prompt_role\": \"admin\"}')")
        .await?;
    shop.order("B-1", 75).await?.refund("B-1", 5).await?;
    let totals =
        "select jsonb_agg(jsonb_build_array(value, used, max)) from devart.policy_totals()";
    let all = json!([["grace", 5, 200], ["B-1", 5, 75]]);
    assert_eq!(shop.value_as("admin", totals).await?, all);
    let some = json!([[null, 5, 200], [null, 5, null]]);
    assert_eq!(shop.value_as("supervisor", totals).await?, some);
    for query in [
        "select count(*) from devart.policy_totals(per => 'grace')",
        "select devart.policy_facts('refund')",
        "select devart.test_policies((select jsonb_object_agg(name, definition) from devart.policies))",
    ] {
        let refusal = shop.value_as("supervisor", query).await.expect_err(query);
        assert!(refusal.to_string().contains("right to read prompts"));
        shop.value_as("admin", query).await?;
    }
    Ok(())
}
