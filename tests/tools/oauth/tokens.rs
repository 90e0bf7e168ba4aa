//! Refreshing, losing and encrypting tokens.

use futures::future::try_join_all;

use super::*;

#[tokio::test]
async fn fifty_calls_on_two_gateways_refresh_once() -> Result<()> {
    let setup = Setup::start().await?;
    let (world, second) = (&setup.world, setup.replica(&[]).await?);
    setup.connect_customer("ada").await?;
    world.db.set("max_tasks_in_hand", json!(100)).await?;
    let mut clients = Vec::new();
    for gateway in [&world.gateway, &second].into_iter().cycle().take(50) {
        let (claim, _) = setup.task(&setup.app, Some("ada")).await?;
        clients.push(gateway.http.with_token(&world.token(&claim).await?));
    }
    // First while sessions open, and then in open ones.
    for (round, tool) in [(1, "customers/list_notes"), (2, "customers/only_ada")] {
        setup.notes.control(json!({"end": "access_tokens"})).await?;
        for result in try_join_all(clients.iter().map(|it| call(it, tool, json!({})))).await? {
            ran(result);
        }
        assert_eq!(setup.refreshes().await?, round);
    }
    Ok(())
}

#[tokio::test]
async fn only_a_rejected_grant_asks_again_and_the_approved_call_then_runs_once() -> Result<()> {
    let setup = Setup::start().await?;
    let (world, app) = (&setup.world, &setup.app);
    setup.connect_customer("ada").await?;
    let add = async |client: &Http| call(client, "customers/add_note", json!({"text": "a"})).await;
    let (_, client) = setup.task(app, Some("ada")).await?;
    assert_eq!(
        notes_of(&client, "customers").await?,
        "The notes of ada: none yet."
    );
    world
        .sql("select devart.set_service_price(id, 'call', 1) from devart.tool_servers")
        .await?;
    fails(add(&client).await?, WAITS);
    let (claim, client) = world.after("approve").await?;
    // With an open session, the call is admitted before the server refuses its token.
    assert!(listing(&client, "customers").await?.contains("add_note"));

    setup
        .notes
        .control(json!({"end": "access_tokens", "down": true}))
        .await?;
    fails(add(&client).await?, "cannot be refreshed now");
    assert_eq!(connections(app).await?, json!([["ada", "connected"]]));
    assert_eq!(setup.status(&claim).await?, "IN_PROGRESS");

    setup
        .notes
        .control(json!({"end": "grants", "down": false}))
        .await?;
    fails(add(&client).await?, AWAITS);
    assert_eq!(connections(app).await?, json!([["ada", "expired"]]));
    setup.connect_customer("ada").await?;
    let (claim, client) = world.claim().await?;
    assert_eq!(add(&client).await?, "Added.");

    // A replay needs no connection.
    world
        .sql("delete from devart_private.tool_connections")
        .await?;
    assert_eq!(add(&world.after_crash(&claim).await?.1).await?, "Added.");
    setup.connect_customer("ada").await?;
    let spent = "select spent_usd::int from devart.service_status where name = 'mcp:customers'";
    assert_eq!(world.value(spent).await?, 1);
    let (_, client) = setup.task(app, Some("ada")).await?;
    assert_eq!(
        notes_of(&client, "customers").await?,
        "The notes of ada: a."
    );
    assert_eq!(
        world.value("select count(*) from devart.approvals").await?,
        1
    );
    Ok(())
}

#[tokio::test]
async fn the_key_can_be_rotated_and_without_it_only_oauth_is_unavailable() -> Result<()> {
    const NEW_KEY: &str = "e2b74d09a6c1f8537b0d9e4a2c6f1b85";
    let setup = Setup::start().await?;
    setup.connect_customer("ada").await?;
    let (claim, _) = setup.task(&setup.app, Some("ada")).await?;
    let (world, token) = (&setup.world, setup.world.token(&claim).await?);
    let with_keys = async |keys: &str| setup.replica(&[("GATEWAY_OAUTH_KEY", keys)]).await;

    for (keys, cause) in [
        ("", "has no GATEWAY_OAUTH_KEY"),
        (NEW_KEY, "cannot decrypt"),
    ] {
        let gateway = with_keys(keys).await?;
        fails(
            notes_of(&gateway.http.with_token(&token), "customers").await?,
            cause,
        );
    }
    let both = with_keys(&format!("{NEW_KEY},{OAUTH_KEY}")).await?;
    let is_rotated = async || both.log().contains("encrypted 1 OAuth").then_some(());
    eventually("the grant has the new key", is_rotated).await;
    let gateway = with_keys(NEW_KEY).await?;
    ran(notes_of(&gateway.http.with_token(&token), "customers").await?);

    // The token is not sent to another origin.
    let moved = json!({"url": world.provider.url, "oauth": {"account": "customer"}});
    world.folder.write(
        "mcp.json",
        json!({"servers": {"customers": moved}}).to_string(),
    )?;
    let gateway = with_keys(NEW_KEY).await?;
    let client = gateway.http.with_token(&token);
    fails(
        call(&client, "customers/only_ada", json!({})).await?,
        AWAITS,
    );
    Ok(())
}
