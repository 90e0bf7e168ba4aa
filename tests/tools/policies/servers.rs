//! Policies for the tools of servers.

use super::*;
use crate::support::gateway::create_key;

#[tokio::test]
async fn a_servers_call_asks_or_is_denied_where_it_cannot_wait() -> Result<()> {
    let world = World::start().await?;
    world.sql(ALLOW_ALL).await?;
    let policies = json!({
        "looked-up": {
            "tools": ["mail/delete_*"], "else": "deny",
            "require": "results['mail/look_up'] | select('endingwith', args.id) | length > 0",
        },
        "two": {"tools": ["*/send_email"], "total": {"max": 2}, "else": "ask"},
        "functions": {"tools": ["look_up"], "new_tools": ["look_up"], "require": false, "else": "deny"},
    });
    set_policies(&world.db, policies).await?;
    let (_, client) = world.task().await?;
    let delete = async |client: &Http| call(client, "mail/delete_all", json!({"id": "A"})).await;
    fails(delete(&client).await?, "a policy denies this call");
    ran(call(&client, "mail/look_up", json!({"echo": "A"})).await?);
    ran(delete(&client).await?);

    let key = create_key(&world.db, world.db.person("admin").await?, "'app', true").await?;
    let key = world.gateway.http.with_token(&key);
    ran(send_email(&key).await?);
    ran(send_email(&client).await?);
    fails(send_email(&key).await?, "only a task can wait");
    let other = async |client: &Http| call(client, "mail/send_email", json!({"to": "b"})).await;
    fails(other(&client).await?, WAITS);
    let (claim, client) = world.after("approve").await?;
    fails(delete(&client).await?, "a policy denies this call");
    ran(send_email(&client).await?);
    ran(other(&client).await?);
    let (task, lease) = (claim.task_id, claim.lease_token);
    world
        .sql(&format!(
            "select devart.begin_step('{task}', '{lease}', 's')"
        ))
        .await?;
    fails(send_email(&client).await?, "inside a step");
    assert_eq!(world.received().len(), 5);
    let used = "select used from devart.policy_totals('two')";
    assert_eq!(world.value(used).await?, 3);
    let activity = "select array[calls, approvals, rejections, denials, cardinality(policies)]
        from devart.tool_activity() where server = 'mail' and tool = 'send_email'";
    assert_eq!(world.value(activity).await?, json!([3, 1, 0, 2, 1]));
    let metrics = world.gateway.http.get("/metrics").await?.text;
    assert!(metrics.contains("devart_tool_calls_denied_total 3\n"));

    // The gateway withdraws a call whose token the server rejected.
    world
        .sql("select devart.reset_policy_counts('two', every => true)")
        .await?;
    let (_, client) = world.task().await?;
    let held = world.held_call(&client, "mail/send_email").await?;
    assert_eq!(world.value(used).await?, 1);
    world
        .sql(
            "select devart_private.withdraw_server_call(id, 'no token')
             from devart.tool_calls where outcome = 'running'",
        )
        .await?;
    assert_eq!(world.value(used).await?, Value::Null);
    world.release()?;
    held.await??;

    for _ in 1..20 {
        fails(delete(&client).await?, "a policy denies this call");
    }
    fails(delete(&client).await?, "Policies denied 20");
    let failed = "select count(*) from devart.tasks where status = 'FAILED'";
    assert_eq!(world.value(failed).await?, 1);
    Ok(())
}

#[tokio::test]
async fn a_policy_or_rule_whose_tool_is_misspelled_is_refused() -> Result<()> {
    let world = World::start().await?;
    let deny = async |mut policy: Value| {
        (policy["require"], policy["else"]) = (json!(false), json!("deny"));
        let set = set_policies(&world.db, json!({"p": policy})).await;
        set.err().map(|it| it.to_string())
    };
    let typo = "mail/send_emial";
    let refusal = deny(json!({"tools": [typo]})).await.context("a refusal")?;
    assert!(
        refusal.contains("Did you mean mail/send_email?"),
        "{refusal}"
    );
    for accepted in [
        json!({"tools": [typo], "new_tools": [typo]}),
        json!({"tools": [typo, "*/send_email"]}),
        json!({"tools": ["mail/forward", "refund_order"]}),
    ] {
        assert_eq!(deny(accepted).await, None);
    }

    let rule = async |pattern: &str| {
        let set = format!("select devart.set_tool_rule('{pattern}', 'deny')");
        world.sql(&set).await.err().map(|it| it.to_string())
    };
    let refusal = rule(typo).await.context("a refusal")?;
    assert!(
        refusal.contains("Did you mean mail/send_email?"),
        "{refusal}"
    );
    for accepted in ["mail/send_email", "mail/send_emial*", "mail/forward"] {
        assert_eq!(rule(accepted).await, None);
    }
    Ok(())
}
