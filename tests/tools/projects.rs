//! Tool rules, calls and their approvals in projects.

use super::rules::listed;
use super::*;
use crate::support::api::Api;
use crate::support::cli;
use crate::support::projects::Project;

#[tokio::test]
async fn rules_approvals_and_results_stay_in_their_project() -> Result<()> {
    let mut world = World::start().await?;
    let project = Project::create(&world.db, "support").await?;
    let api = Api::start(&world.db).await?;
    let admin = api.client(project.member(&world.db, "admin").await?);
    let viewer = api.client(project.member(&world.db, "viewer").await?);
    let outsider = api.client(world.db.person("supervisor").await?);
    let items = async |user: &Http, path: &str| {
        let mut page = user.get(path).await?.expect(200);
        anyhow::Ok(serde_json::from_value::<Vec<Value>>(page["items"].take())?)
    };
    world.sql(ALLOW_ALL).await?;
    admin
        .put(
            "/api/tool-rules",
            json!({"pattern": "*/*", "action": "ask"}),
        )
        .await?
        .expect(200);
    ran(send_email(&world.gateway.http.with_token(&world.agent.key)).await?);

    world.agent = project.agent(&world.db, "triage", &[]).await?;
    world
        .sql("set devart.project = 'support'; select devart.create_task('t')")
        .await?;
    fails(send_email(&world.claim().await?.1).await?, WAITS);
    assert!(items(&outsider, "/api/approvals").await?.is_empty());
    let approvals = items(&admin, "/api/approvals").await?;
    let id = approvals[0]["id"].as_str().context("an id")?;
    admin
        .post(
            &format!("/api/approvals/{id}/decision"),
            json!({"decision": "approve"}),
        )
        .await?
        .expect(200);
    let (claim, client) = world.claim().await?;
    let result = ran(send_email(&client).await?);
    assert_eq!(
        send_email(&world.after_crash(&claim).await?.1).await?,
        result
    );

    let reads_it = async |user: &Http| {
        let calls = Value::from(items(user, "/api/tool-calls").await?);
        anyhow::Ok(calls.to_string().contains(&result))
    };
    assert!(reads_it(&viewer).await? && !reads_it(&outsider).await?);
    world
        .sql("update devart.projects set prompt_role = 'supervisor'")
        .await?;
    assert!(reads_it(&admin).await? && !reads_it(&viewer).await?);
    Ok(())
}

#[tokio::test]
async fn a_server_is_closed_to_projects_that_it_is_not_shared_with_and_to_archived_ones()
-> Result<()> {
    let world = World::start().await?;
    let project = Project::create(&world.db, "support").await?;
    Project::create(&world.db, "sales").await?;
    let api = Api::start(&world.db).await?;
    let agent = project.agent(&world.db, "triage", &[]).await?;
    let client = world.gateway.http.with_token(&agent.key);
    assert_eq!(listed(&client).await?, ["look_up"]);

    let token = world.db.person("admin").await?.token().context("a token")?;
    let mut share =
        cli::without_database(&world.folder, &["tool", "share", "mail", "--with", "sales"])?;
    cli::run(
        share
            .env("DEVART_API_URL", &api.anonymous.base)
            .env("DEVART_TOKEN", &token),
    )?
    .ok();
    let unknown = rpc(&client, "mail", "tools/list", json!({}))
        .await?
        .expect(404);
    assert!(
        unknown.to_string().contains("browser, missing, web"),
        "{unknown}"
    );
    fails(
        call(&client, "mail/look_up", json!({})).await?,
        "no such tool",
    );
    let member = api.client(project.member(&world.db, "admin").await?);
    let catalog = member.get("/api/tools").await?.text;
    assert!(
        catalog.contains("\"web\"") && !catalog.contains("\"mail\""),
        "{catalog}"
    );

    ran(call(&client, "web/look_up", json!({})).await?);
    world
        .sql(r#"select devart.update_project('support', '{"archived": true}')"#)
        .await?;
    fails(
        call(&client, "web/look_up", json!({})).await?,
        "is archived",
    );
    Ok(())
}
