//! What approvers see of a request, and which new tools count as renamed.

use super::*;

const EVIDENCE: &str = "select devart.policy_evidence(id) from devart.approvals";

#[tokio::test]
async fn a_request_shows_its_defaults_and_only_readers_of_prompts_its_messages() -> Result<()> {
    let mut policies = refund_policies();
    policies["small-refunds"]["message"] = json!("Check the photo.");
    let shop = Shop::with(policies).await?;
    shop.sql(r#"select devart.update_project('default', '{"prompt_role": "admin"}')"#)
        .await?;
    let turn = |text: &str| {
        format!("description => '{text}', customer => 'grace', conversation => 'chat'")
    };
    for text in ["Hello", "It broke", "B-1"] {
        shop.task(&turn(text)).await?.complete().await?;
    }
    let mut work = shop.task(&turn("Yes")).await?;
    work.look_up("B-1", 999).await?;
    let given = json!({"dollars": 120, "order": "B-1"});
    let full = json!({"close": true, "dollars": 120, "order": "B-1"});
    let options = format!("'once', full_arguments => '{full}'");
    assert_eq!(work.call("refund", &given, &options).await?, "waiting");

    let seen = shop.value_as("admin", EVIDENCE).await?;
    assert_eq!(seen["messages"], json!(["It broke", "B-1", "Yes"]));
    assert_eq!(seen["values"][0]["name"], "order");
    assert!(seen["values"][0]["value"].to_string().contains("999"));
    assert_eq!(seen["other_totals"][0]["name"], "monthly-refunds");
    assert_eq!(seen["other_totals"][1]["max"], 999);
    let hidden = shop.value_as("supervisor", EVIDENCE).await?;
    assert_eq!(hidden["messages"], json!([]));
    assert_eq!(hidden["values"], json!([]));
    let total = json!({
        "name": "own-order", "value": null, "amount": 120, "used": 0, "max": null,
        "resets_at": null,
    });
    assert_eq!(hidden["other_totals"][1], total);

    let call = shop.value_as("viewer", "select call from devart.inbox()");
    assert_eq!(call.await?, "refund: close true, 120, B-1, for grace");
    let chat = "select devart_private.approval_in_words(a) from devart.approvals a";
    let chat = shop.value(chat).await?;
    assert_eq!(chat["action"], format!("refund {full}"));
    assert!(chat["summary"].to_string().contains("Check the photo."));

    work.decide("approve").await?;
    assert_eq!(shop.value(EVIDENCE).await?["messages"], json!([]));
    assert_eq!(work.call("refund", &given, &options).await?, "run");
    work.crash().await?;
    assert_eq!(work.call("refund", &given, &options).await?, "replay");
    let forked = "select full_arguments::jsonb from devart_private.tool_outcomes(TASK, 'infinity')
        where tool = 'refund'";
    assert_eq!(work.value(forked).await?, full);
    Ok(())
}

#[tokio::test]
async fn only_a_similar_new_tool_counts_as_renamed() -> Result<()> {
    let policy = |tool: &str| json!({"tools": [tool], "require": "true", "else": "ask"});
    let shop = Shop::with(json!({"a": policy("refund"), "b": policy("cancel")})).await?;
    let mut work = shop.task("customer => 'grace'").await?;
    let warned = "select string_agg(policy, ' ' order by policy) from devart.policy_warnings()
        where message like '%renamed'";
    for (tool, arguments, expected) in [
        ("refund", json!({"dollars": 1, "order": 1}), Value::Null),
        ("cancel", json!({"order": 2, "reason": 2}), Value::Null),
        ("send_survey", json!({"order": 3, "to": 3}), Value::Null),
        ("pay_back", json!({"dollars": 4, "order": 4}), json!("a")),
        ("cancel_order", json!({"id": 5}), json!("a b")),
        ("refund", json!({"dollars": 6, "order": 6}), json!("b")),
    ] {
        assert_eq!(work.call(tool, &arguments, "'once'").await?, "run");
        assert_eq!(shop.value(warned).await?, expected, "{tool}");
    }
    Ok(())
}
