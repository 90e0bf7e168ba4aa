//! Tests of policies on recorded calls, and warnings.

use super::*;

async fn report(shop: &Shop, policies: &Value) -> Result<Value> {
    let start = sqlx::query_scalar("select devart.test_policies($1)").bind(policies);
    let mut report: Value = start.fetch_one(&shop.db.owner).await?;
    while report["done"] == false {
        let id = report["id"].as_str().context("an id")?;
        let next = format!("select devart.continue_policy_test('{id}')");
        report = shop.value(&next).await?;
    }
    Ok(report)
}

fn members(of: &Value, names: &[&str]) -> Value {
    names.iter().map(|name| of[name].clone()).collect()
}

#[tokio::test]
async fn a_history_under_the_same_policies_gets_their_verdicts() -> Result<()> {
    let shop = Shop::with(refund_policies()).await?;
    let mut verdicts = Vec::new();
    for (order, dollars, decision) in [
        ("A", 40, ""),
        ("A", 120, "approve"),
        ("A", 45, ""),
        ("B", 60, "reject"),
        ("B", 40, ""),
        ("B", 1, "reject"),
    ] {
        // The first refund comes before the lookup.
        let mut work = shop.task("customer => 'grace'").await?;
        verdicts.push(work.refund(order, 2).await?);
        work.look_up(order, 200).await?;
        verdicts.push(work.refund(order, dollars).await?);
        match decision {
            "" => work.crash().await?,
            _ => work.decide(decision).await?,
        }
        work.refund(order, 2).await?;
        work.look_up(order, 200).await?;
        work.refund(order, dollars).await?;
        work.complete().await?;
    }
    let times = |verdict| verdicts.iter().filter(|it| *it == verdict).count();
    assert_eq!([times("run"), times("waiting"), times("raises")], [2, 3, 7]);
    let before = shop.used("monthly-refunds").await?;
    let found = report(&shop, &refund_policies()).await?;
    assert_eq!(
        members(&found, &["allowed", "asked", "denied"]),
        json!([2, 3, 7])
    );
    let counters = [
        "name", "matched", "asked", "denied", "errors", "approved", "rejected",
    ];
    let policies = found["policies"].as_array().context("policies")?;
    let policies: Value = policies.iter().map(|it| members(it, &counters)).collect();
    let expected = json!([
        ["monthly-refunds", 12, 4, 0, 0, 0, 2],
        ["own-order", 12, 0, 7, 6, 0, 0],
        ["small-refunds", 12, 2, 0, 0, 1, 1],
    ]);
    assert_eq!(policies, expected);
    let example = &found["policies"][2]["examples"][0]["arguments"];
    assert_eq!(example, r#"{"dollars":120,"order":"A"}"#);
    assert_eq!(
        [&found["warnings"], &found["read"]],
        [&json!([]), &found["recorded"]]
    );
    assert_eq!(shop.used("monthly-refunds").await?, before);

    let careless = json!({"p": {
        "tools": ["refnd", "get_*"], "require": "results.order == []", "total": {"max": 9},
        "else": "ask",
    }});
    let warnings = report(&shop, &careless).await?["warnings"].to_string();
    for text in ["pattern refnd", "results of order", "total over get_order"] {
        assert!(warnings.contains(text), "{warnings}");
    }
    let mut renamed = shop.task("customer => 'grace'").await?;
    renamed.call("repay", &json!({}), "'once'").await?;
    let warning = "select min(message) from devart.policy_warnings()";
    assert!(
        shop.value(warning)
            .await?
            .to_string()
            .contains("first call of repay")
    );
    let facts = shop.value("select devart.policy_facts('ref*')").await?;
    assert_eq!(facts["results"]["get_order"][0]["id"], "B");
    assert_eq!(
        members(&facts, &["customer", "untrusted"]),
        json!(["grace", false])
    );
    let left = "select count(*) from devart_private.policy_tests";
    assert_eq!(shop.value(left).await?, 0);
    Ok(())
}
