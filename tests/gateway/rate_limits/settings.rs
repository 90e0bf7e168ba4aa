//! Setting limits: the CLI, permissions and bad input.

use super::*;
use crate::support::gateway::create_key;
use crate::support::projects::Project;

const PATH: &str = "/api/rate-limits";

#[tokio::test]
async fn the_cli_sets_lists_and_removes_limits() -> Result<()> {
    let world = World::start().await?;
    let api = Api::start(&world.db).await?;
    let admin = api.client(world.db.person("admin").await?);
    world
        .sql("select devart.register_agent('coder'), devart.create_gateway_key('app', true)")
        .await?;
    for subject in [
        "agent coder",
        "key app",
        "project default",
        "deployment smart",
        "deployment smart@mock",
    ] {
        devart(&admin, &format!("limit set {subject} --rpm 60")).await?;
        let shown = devart(&admin, &format!("limit set {subject} --max-in-flight 2")).await?;
        assert!(shown.ends_with("0 of 60 - 0 of 2"), "{shown}");
        devart(&admin, &format!("limit remove {subject}")).await?;
    }
    assert!(
        devart(&admin, "limit list")
            .await?
            .starts_with("No rate limits")
    );
    for (command, cause) in [
        ("limit set key app", "required"),
        ("limit set key app --rpm 0", "must be at least 1"),
        ("limit set key app --tpm -1", "must be at least 1"),
        ("limit set key app --tpm 9000000000000", "must be at most"),
        (
            "limit set tool-server mail --rpm 1",
            "no tool server matches mail",
        ),
        ("limit remove key app", "has no rate limit"),
    ] {
        let error = devart(&admin, command).await.expect_err(command);
        assert!(error.to_string().contains(cause), "{error}");
    }
    Ok(())
}

#[tokio::test]
async fn a_projects_admin_limits_only_its_keys_and_agents() -> Result<()> {
    let db = Database::create().await?;
    let (api, team) = (Api::start(&db).await?, Project::create(&db, "team").await?);
    add_model(&db.owner, "smart", json!({})).await?;
    let owner = team.member(&db, "supervisor").await?;
    create_key(&db, owner, "'laptop'").await?;
    let (key, deployment): (Uuid, Uuid) =
        sqlx::query_as("select k.id, d.id from devart.gateway_keys k, devart.model_deployments d")
            .fetch_one(&db.owner)
            .await?;
    let (owner, root) = (api.client(owner), api.client(db.person("admin").await?));
    let admin = api.client(team.member(&db, "admin").await?);
    let foreign_agent = db.agent(&[]).await?.id;
    for (client, scope, id, status) in [
        (&admin, "key", key, 204),
        (&owner, "key", key, 403),
        (&admin, "agent", foreign_agent, 404),
        (&admin, "project", team.id, 403),
        (&admin, "deployment", deployment, 403),
        (&root, "agent", foreign_agent, 204),
        (&root, "project", team.id, 204),
        (&root, "deployment", deployment, 204),
    ] {
        let limit = json!({"scope": scope, "scope_id": id, "requests_per_minute": 5});
        client.put(PATH, limit).await?.expect(status);
    }
    let viewer = api.client(team.member(&db, "viewer").await?);
    for (client, expected) in [
        (
            owner,
            json!([["smart@mock", null], ["laptop", 0], ["team", 0]]),
        ),
        (viewer, json!([["smart@mock", null], ["team", 0]])),
    ] {
        let list = client.get(PATH).await?.expect(200);
        let items = list["items"].as_array().context("items")?.iter();
        let seen: Value = items
            .map(|it| json!([it["name"], it["requests_used"]]))
            .collect();
        assert_eq!(seen, expected);
    }
    Ok(())
}
