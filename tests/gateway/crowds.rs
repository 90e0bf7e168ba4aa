//! A gateway with many calls at once.

use futures::future::try_join_all;

use super::*;

/// The last event is held back for the settlement, so the reply is complete when this returns.
async fn events_of(client: &Http, route: &str, text: &str) -> Result<usize> {
    let request = client.request(Method::POST, route);
    let response = request.json(&streamed(route, text)).send().await?;
    let events = response.error_for_status()?.text().await?;
    Ok(events.matches("\n\n").count())
}

#[tokio::test]
async fn a_busy_gateway_passes_on_and_charges_every_event() -> Result<()> {
    let (world, text) = (World::start().await?, "mock:tokens=40 mock:delay=40");
    let alone = try_join_all(ROUTES.map(|route| events_of(&world.client, route, text))).await?;
    assert!(alone.iter().all(|events| *events > 40), "{alone:?}");

    let routes = ROUTES.into_iter().cycle().take(90);
    let together = try_join_all(routes.map(|route| events_of(&world.client, route, text))).await?;
    assert_eq!(together, alone.repeat(30));
    assert_eq!(world.spent().await?, world.served_usd());
    Ok(())
}

#[tokio::test]
async fn the_calls_of_turns_and_of_customers_tasks_are_urgent() -> Result<()> {
    let db = Database::create().await?;
    let create = "select devart.create_task('plain'),
            devart.create_task('turn', conversation => 'chat'),
            devart.create_task('child', parent_task_id => t.id)
        from devart.create_task('ordered', customer => 'c_1') t";
    sqlx::query(create).execute(&db.owner).await?;
    let urgent = "select t.title::text from devart.tasks t
        where devart_private.is_customers_task(t.id) order by 1";
    let urgent: Vec<String> = sqlx::query_scalar(urgent).fetch_all(&db.owner).await?;
    assert_eq!(urgent, ["child", "ordered", "turn"]);
    Ok(())
}
