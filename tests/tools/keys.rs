//! Tool calls with gateway keys.

use super::rules::listed;
use super::*;
use crate::support::gateway::create_key;

async fn key(world: &World, role: &str, arguments: &str) -> Result<Http> {
    let secret = create_key(&world.db, world.db.person(role).await?, arguments).await?;
    Ok(world.gateway.http.with_token(&secret))
}

#[tokio::test]
async fn a_key_has_the_tools_that_the_rules_its_list_and_its_owners_role_allow() -> Result<()> {
    let world = World::start().await?;
    world
        .sql("select devart.set_tool_rule('mail/send_*', 'allow')")
        .await?;
    let supervisor = key(&world, "supervisor", "'laptop'").await?;
    assert_eq!(listed(&supervisor).await?, ["look_up", "send_email"]);
    ran(send_email(&supervisor).await?);
    fails(
        call(&supervisor, "mail/delete_all", json!({})).await?,
        "needs approval",
    );
    world.sql("select devart.set_member_budget(1)").await?;
    for (role, arguments, cause) in [
        ("viewer", "'laptop'", "only read-only tools"),
        (
            "admin",
            "'app', true, tools => '{mail/look*}'",
            "this key may not call it",
        ),
    ] {
        let client = key(&world, role, arguments).await?;
        assert_eq!(listed(&client).await?, ["look_up"]);
        fails(send_email(&client).await?, cause);
    }
    let viewer = key(&world, "viewer", "'desktop'").await?;
    world.sql("select devart.set_member_budget(null)").await?;
    assert!(listed(&viewer).await?.is_empty());
    fails(
        call(&viewer, "mail/look_up", json!({})).await?,
        "needs a budget",
    );
    assert_eq!(world.received().len(), 1);
    Ok(())
}

#[tokio::test]
async fn a_personal_keys_tool_calls_are_charged_to_its_owner_and_not_stored() -> Result<()> {
    let world = World::start().await?;
    let prices = "select devart.set_service_price(id, 'call', 1) from devart.tool_servers;
                  select devart.set_member_budget(2)";
    world.sql(prices).await?;
    let client = key(&world, "viewer", "'laptop'").await?;
    let private = json!({"echo": "private"});
    assert!(ran(call(&client, "mail/look_up", private.clone()).await?).ends_with("private"));
    fails(
        call(
            &client,
            "mail/look_up",
            json!({"echo": "private", "fail": 1}),
        )
        .await?,
        "private",
    );
    fails(call(&client, "mail/look_up", private).await?, "did not run");
    let calls = "select array_agg(outcome order by created_at) from devart.tool_calls c
                 where user_id is not null and c::text not like '%private%'";
    assert_eq!(
        world.value(calls).await?,
        json!(["succeeded", "failed", "refused"])
    );
    Ok(())
}

#[tokio::test]
async fn the_record_of_refused_calls_is_bounded() -> Result<()> {
    let world = World::start().await?;
    let client = key(&world, "admin", "'app', true").await?;
    for size in [1_000_000, 100] {
        let arguments = json!({"text": "x".repeat(size)});
        fails(
            call(&client, "mail/delete_all", arguments).await?,
            "needs approval",
        );
    }
    let stored = "select jsonb_agg(arguments is not null order by id) from devart.tool_calls";
    assert_eq!(world.value(stored).await?, json!([false, true]));
    let repeat = r#"select devart_private.refuse_server_call(jsonb_populate_record(c, '{"id": null}'), '')
        from devart.tool_calls c, generate_series(1, 510)"#;
    world.sql(repeat).await?;
    assert_eq!(
        world
            .value("select to_jsonb(count(*)) from devart.tool_calls")
            .await?,
        1000
    );
    Ok(())
}
