//! Whose account a call uses.

use super::*;
use crate::support::cli;
use crate::support::gateway::create_key;
use crate::support::projects::{Project, email_of};

#[tokio::test]
async fn a_task_acts_as_its_user_and_never_as_another() -> Result<()> {
    let setup = Setup::start().await?;
    let (world, db) = (&setup.world, &setup.world.db);
    let ((ada, as_ada), (_, admin)) = (setup.user("supervisor").await?, setup.user("admin").await?);
    let email = email_of(db, ada).await?;
    connect(&admin, "users", "admin").await?;
    connect(&admin, "team", "team").await?;
    setup.connect_customer("bob").await?;

    let (claim, client) = setup.task(&as_ada, None).await?;
    fails(notes_of(&client, "customers").await?, "not created for one");
    fails(notes_of(&client, "users").await?, AWAITS);
    let inbox = as_ada.get("/api/inbox").await?.expect(200);
    assert_eq!(
        inbox["items"][0]["question"]["connection"]["user_id"],
        json!(ada.id())
    );
    let output = as_ada
        .get(&format!("/api/tasks/{}/output", claim.task_id))
        .await?
        .expect(200);
    assert_eq!(
        (&output["question"], &output["waits_for"]),
        (&Value::Null, &json!("people"))
    );
    connect(&as_ada, "users", "ada").await?;
    assert_eq!(
        connections(&as_ada).await?,
        json!([[email, "connected"], [null, "connected"]])
    );

    // An agent's child works for the same user, and not for a customer that the agent names.
    let (claim, _) = world.claim().await?;
    let child = json!({"title": "child", "parent_task_id": claim.task_id, "customer": "bob"});
    let agent = setup.api.agent(&world.agent);
    agent.post("/api/tasks", child).await?.expect(201);
    let (_, child) = world.claim().await?;
    assert_eq!(
        notes_of(&child, "users").await?,
        "The notes of ada: none yet."
    );
    fails(notes_of(&child, "customers").await?, "not created for one");
    fails(
        call(&child, "users/add_note", json!({"text": "a"})).await?,
        WAITS,
    );
    let summary = world.value("select summary from devart.approvals").await?;
    assert_eq!(
        summary,
        format!("Call the tool users/add_note (account: user {email})")
    );

    let (_, client) = setup.task(&setup.app, None).await?;
    fails(notes_of(&client, "users").await?, "no user created");
    assert_eq!(
        notes_of(&client, "team").await?,
        "The notes of team: none yet."
    );
    let edited = as_ada
        .post("/api/tasks", json!({"title": "t"}))
        .await?
        .expect(201);
    let path = format!("/api/tasks/{}", edited["id"].as_str().context("an id")?);
    admin
        .put(&path, json!({"title": "Read her notes"}))
        .await?
        .expect(200);
    fails(
        notes_of(&world.claim().await?.1, "users").await?,
        "another user has edited",
    );

    let (_, client) = setup.task(&as_ada, None).await?;
    let id = ada.id().context("an id")?;
    world
        .sql(&format!("select devart.set_user_suspended('{id}', true)"))
        .await?;
    fails(notes_of(&client, "users").await?, "suspended");
    let left =
        format!("select count(*) from devart_private.tool_connections where user_id = '{id}'");
    assert_eq!(world.value(&left).await?, 0);
    Ok(())
}

#[tokio::test]
async fn a_key_gets_the_link_and_uses_the_connections_of_its_project() -> Result<()> {
    let setup = Setup::start().await?;
    let (world, db) = (&setup.world, &setup.world.db);
    let (ada, as_ada) = setup.user("admin").await?;
    let gateway = |key: String| world.gateway.http.with_token(&key);
    let personal = gateway(create_key(db, ada, "'mine'").await?);
    let link = format!(
        "{}/connect?server=users&user={}",
        setup.api.url,
        ada.id().context("id")?
    );
    fails(notes_of(&personal, "users").await?, &link);
    assert!(listing(&personal, "users").await?.contains(&link));

    let config = Folder::new()?;
    let devart = |arguments: &[&str]| {
        let mut command = cli::without_database(&config, arguments)?;
        command
            .env("DEVART_API_URL", &setup.api.url)
            .envs(ada.token().map(|it| ("DEVART_TOKEN", it)));
        anyhow::Ok(command)
    };
    let mut command = devart(&["tool", "connect", "users", "--no-browser"])?;
    let connecting = tokio::task::spawn_blocking(move || cli::run(&mut command));
    // The command waits for a consent that is newer than its start.
    while !connecting.is_finished() {
        connect(&as_ada, "users", "ada").await?;
    }
    assert!(connecting.await??.ok().stderr.contains(&link));
    assert_eq!(
        notes_of(&personal, "users").await?,
        "The notes of ada: none yet."
    );
    assert!(
        cli::run(&mut devart(&["tool", "connections"])?)?
            .ok()
            .stdout
            .contains("connected")
    );
    cli::run(&mut devart(&["tool", "connect", "customers"])?)?.refused("your application");

    // One key of an application serves each customer with a session of their own.
    let key = gateway(create_key(db, ada, "'app', true").await?);
    fails(notes_of(&key, "users").await?, "belongs to no user");
    fails(notes_of(&key, "customers").await?, "x-devart-customer");
    let on_behalf = async |client: &Http, customer: &str| {
        let params = json!({"name": "list_notes"});
        let message = json!({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params});
        let request = client
            .request(Method::POST, "/mcp/customers")
            .json(&message);
        let request = request.header("accept", "application/json, text/event-stream");
        anyhow::Ok(
            http::send(request.header("x-devart-customer", customer))
                .await?
                .text,
        )
    };
    for customer in ["bob", "eve"] {
        assert!(
            on_behalf(&key, customer)
                .await?
                .contains("has not connected")
        );
        setup.connect_customer(customer).await?;
        assert!(
            on_behalf(&key, customer)
                .await?
                .contains(&format!("notes of {customer}"))
        );
    }
    assert!(
        on_behalf(&personal, "bob")
            .await?
            .contains("only an application")
    );

    Project::create(db, "other").await?;
    assert_eq!(connections(&as_ada.in_project("other")).await?, json!([]));
    let elsewhere = as_ada
        .in_project("other")
        .post("/api/keys", json!({"name": "k"}))
        .await?;
    let elsewhere = gateway(
        elsewhere.expect(201)["api_key"]
            .as_str()
            .context("a key")?
            .to_owned(),
    );
    fails(
        notes_of(&elsewhere, "users").await?,
        "/p/other/connect?server=users",
    );

    cli::run(&mut devart(&["tool", "disconnect", "users"])?)?.ok();
    fails(notes_of(&personal, "users").await?, &link);
    cli::run(&mut devart(&["tool", "disconnect", "users"])?)?.refused("no such connection");
    let removed = cli::run(&mut devart(&["tool", "disconnect", "customers", "--all"])?)?;
    assert!(removed.ok().stdout.contains("2 accounts"));

    let (claim, client) = setup.task(&as_ada, None).await?;
    fails(notes_of(&client, "users").await?, AWAITS);
    cli::run(&mut devart(&[
        "task",
        "answer",
        &claim.task_id.to_string(),
        "false",
    ])?)?
    .ok();
    fails(
        notes_of(&world.claim().await?.1, "users").await?,
        "declined",
    );
    Ok(())
}

#[tokio::test]
async fn an_approval_does_not_pass_to_another_account() -> Result<()> {
    let mut setup = Setup::start().await?;
    let (_, admin) = setup.user("admin").await?;
    connect(&admin, "users", "ada").await?;
    let add = async |client: &Http| call(client, "users/add_note", json!({"text": "a"})).await;
    fails(add(&setup.task(&admin, None).await?.1).await?, WAITS);

    let shared = setup.notes.entry(json!({"account": "shared"}));
    setup.configure(json!({"users": shared}), &[]).await?;
    setup
        .world
        .until("select account = 'shared' from devart.tool_servers where name = 'users'")
        .await;
    connect(&admin, "users", "team").await?;
    let (_, client) = setup.world.after("approve").await?;
    fails(add(&client).await?, "approved for another account");
    assert_eq!(
        notes_of(&client, "users").await?,
        "The notes of team: none yet."
    );
    Ok(())
}
