//! Which tools a caller is offered, and `devart tool`.

use super::*;
use crate::support::api::Api;
use crate::support::cli;

pub async fn listed(client: &Http) -> Result<Vec<Value>> {
    let list = rpc(client, "mail", "tools/list", json!({}))
        .await?
        .expect(200);
    let tools = list["result"]["tools"].as_array().context("tools")?;
    Ok(tools.iter().map(|it| it["name"].clone()).collect())
}

#[tokio::test]
async fn without_a_task_only_allowed_tools_work_and_are_recorded() -> Result<()> {
    let world = World::start().await?;
    let client = world.gateway.http.with_token(&world.agent.key);
    assert_eq!(listed(&client).await?, ["look_up"]);
    ran(call(&client, "mail/look_up", json!({})).await?);
    fails(send_email(&client).await?, "only a task can wait");
    let outcomes = "select array_agg(outcome order by created_at) from devart.tool_calls";
    assert_eq!(
        world.value(outcomes).await?,
        json!(["succeeded", "refused"])
    );
    Ok(())
}

#[tokio::test]
async fn the_most_specific_rule_applies_and_denied_tools_are_hidden() -> Result<()> {
    let world = World::start().await?;
    let api = Api::start(&world.db).await?;
    let token = world.db.person("admin").await?.token().context("a token")?;
    let devart = |arguments: &[&str]| {
        let mut command = cli::without_database(&world.folder, &[&["tool"], arguments].concat())?;
        cli::run(
            command
                .env("DEVART_API_URL", &api.anonymous.base)
                .env("DEVART_TOKEN", &token),
        )
    };
    devart(&["deny", "*/del*"])?.ok();
    devart(&["allow", "mail/*"])?.ok();
    devart(&["deny", "mail/look___"])?.ok();
    devart(&["deny", "send_email"])?.refused("SERVER/TOOL");
    devart(&["list"])?.ok();
    let (_, client) = world.task().await?;
    assert_eq!(listed(&client).await?, ["look_up", "send_email"]);
    fails(
        call(&client, "mail/delete_all", json!({})).await?,
        "a rule denies it",
    );
    ran(send_email(&client).await?);
    devart(&["reset", "mail/*"])?.ok();
    fails(send_email(&client).await?, WAITS);
    Ok(())
}

#[tokio::test]
async fn a_tool_that_the_file_turns_off_is_neither_listed_nor_called() -> Result<()> {
    let world = World::start().await?;
    world.sql(ALLOW_ALL).await?;
    let mut file: Value = serde_json::from_slice(&std::fs::read(world.folder.path("mcp.json"))?)?;
    file["mcpServers"]["mail"]["disabledTools"] = json!(["send_email"]);
    world.folder.write("mcp.json", file.to_string())?;
    let gateway = world.replica(&[]).await?;
    let client = gateway.http.with_token(&world.agent.key);
    ran(call(&client, "mail/look_up", json!({"echo": "A"})).await?);
    fails(send_email(&client).await?, "turns it off");
    let listed = "select array_agg(server order by server) from devart.tools
        where name = 'send_email'";
    assert_eq!(world.value(listed).await?, json!(["browser", "web"]));
    Ok(())
}
