//! A tool server's price, budget and pause, and the amount of a budget request.

use super::*;

/// A task that has spent the server's $2 on two calls, and waits for a third.
async fn over_budget(quorum: u8) -> Result<World> {
    let world = World::start().await?;
    world.db.set("approval_quorum", json!(quorum)).await?;
    let terms = r#"select devart.set_service_price(id, 'call', 1),
        devart.update_service(id, '{"budget_usd": 2}') from devart.tool_servers"#;
    world.sql(terms).await?;
    assert_eq!(calls_until_it_waits(&world.task().await?.1).await?, 2);
    Ok(world)
}

async fn calls_until_it_waits(client: &Http) -> Result<usize> {
    for count in 0..20 {
        if call(client, "mail/look_up", json!({}))
            .await?
            .contains(WAITS)
        {
            return Ok(count);
        }
    }
    anyhow::bail!("the budget refused no call")
}

#[tokio::test]
async fn a_budget_request_covers_the_spending_so_far_and_three_calls() -> Result<()> {
    let world = over_budget(1).await?;
    assert_eq!(
        world
            .value("select cost_usd::int from devart.inbox()")
            .await?,
        5
    );
    assert_eq!(
        calls_until_it_waits(&world.after("approve").await?.1).await?,
        7
    );
    let spent = "select sum(spent_usd)::int from devart.service_registry";
    assert_eq!(
        (world.value(spent).await?, world.received().len()),
        (json!(7), 7)
    );
    Ok(())
}

#[tokio::test]
async fn a_task_continues_by_itself_once_there_is_money_for_one_call() -> Result<()> {
    let world = over_budget(1).await?;
    world
        .sql(r#"select devart.update_service(id, '{"budget_usd": 3}') from devart.tool_servers"#)
        .await?;
    assert_eq!(calls_until_it_waits(&world.claim().await?.1).await?, 3);
    Ok(())
}

#[tokio::test]
async fn an_approver_changes_the_amount_but_not_above_an_earlier_vote() -> Result<()> {
    let world = over_budget(2).await?;
    world.vote("approve_budget(id, 9)").await?;
    for (amount, cause) in [(10.0, "at most 9"), (0.5, "at least 1")] {
        let refused = world.vote(&format!("approve_budget(id, {amount})")).await;
        assert!(refused.is_err_and(|it| it.to_string().contains(cause)));
    }
    let id = world.value("select id from devart.approvals").await?;
    let approve = ["approve", id.as_str().context("an id")?, "--amount", "8"];
    crate::support::cli::in_clone(&world.db, &approve)?.ok();
    assert_eq!(calls_until_it_waits(&world.claim().await?.1).await?, 10);
    Ok(())
}

#[tokio::test]
async fn a_free_server_works_without_budget_but_not_while_paused() -> Result<()> {
    let world = World::start().await?;
    let (_, client) = world.task().await?;
    world
        .sql("insert into devart.budgets (scope, budget_usd) values ('total', 0)")
        .await?;
    ran(call(&client, "mail/look_up", json!({})).await?);
    world
        .sql("select devart.pause('service', id) from devart.tool_servers")
        .await?;
    fails(call(&client, "mail/look_up", json!({})).await?, "paused");
    assert_eq!(world.received().len(), 1);
    Ok(())
}
