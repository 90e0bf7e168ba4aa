//! Waiting for a connection, and each way in which that ends.

use super::*;
use crate::gateway::doctor;
use crate::support::cli;

#[tokio::test]
async fn two_customers_connect_while_their_tasks_wait_and_get_their_own_data() -> Result<()> {
    let setup = Setup::start().await?;
    let (world, app) = (&setup.world, &setup.app);
    let (ada, client) = setup.task(app, Some("ada")).await?;
    assert!(listing(&client, "customers").await?.contains(AWAITS));
    let (bob, client) = setup.task(app, Some("bob")).await?;
    fails(notes_of(&client, "customers").await?, AWAITS);
    let output = app
        .get(&format!("/api/tasks/{}/output", ada.task_id))
        .await?
        .expect(200);
    assert_eq!(output["question"]["kind"], "connection");
    assert_eq!(output["question"]["connection"]["server"], "customers");

    setup.connect_customer("ada").await?;
    assert_eq!(setup.status(&bob).await?, "WAITING");
    let (resumed, client) = world.claim().await?;
    assert_eq!(resumed.task_id, ada.task_id);
    assert!(
        listing(&client, "customers")
            .await?
            .contains("private tool")
    );
    assert_eq!(
        notes_of(&client, "customers").await?,
        "The notes of ada: none yet."
    );
    let shown = call(&client, "customers/show_token", json!({})).await?;
    assert_eq!(shown, "Your token is [redacted].");

    setup.connect_customer("bob").await?;
    let (_, client) = world.claim().await?;
    let tools = listing(&client, "customers").await?;
    assert!(
        tools.contains("list_notes") && !tools.contains("only_ada"),
        "{tools}"
    );
    assert_eq!(
        notes_of(&client, "customers").await?,
        "The notes of bob: none yet."
    );
    assert_eq!(
        connections(app).await?,
        json!([["bob", "connected"], ["ada", "connected"]])
    );
    assert_eq!(
        world
            .value("select sum(retry_count) from devart.tasks")
            .await?,
        0
    );

    // No token is in the database, as text or as bytes, or in a log.
    let mut dump = std::process::Command::new(world.db.cluster().postgres().bin("pg_dump"));
    let dump = String::from_utf8(dump.args(["--data-only", &world.db.url()]).output()?.stdout)?;
    let all = [dump, world.gateway.log(), setup.api.log()].concat();
    assert!(all.contains("The notes of bob") && !all.contains("private tool"));
    let seen = setup.notes.control(json!({})).await?;
    let tokens: Vec<String> = serde_json::from_value(seen["tokens"].clone())?;
    assert_eq!(tokens.len(), 4);
    for token in tokens {
        assert!(!all.contains(&token) && !all.contains(&hex::encode(token)));
    }

    // An erasure removes the connection, and so does the application.
    world.sql("select devart.erase(customer => 'ada')").await?;
    world
        .until("select count(*) = 1 from devart_private.tool_connections")
        .await;
    let script = "
import sys
from devart import Devart
connections = Devart(*sys.argv[1:]).connections
assert 'authorize' in connections.authorize('customers', customer='eve', return_url='http://a.invalid')
[connection] = connections.list('bob')
connections.disconnect(connection.id)
assert connections.list('bob') == []";
    let python = concat!(env!("CARGO_MANIFEST_DIR"), "/../.devart/venv/bin/python");
    let key = app.credential().context("a key")?.1;
    cli::run(std::process::Command::new(python).args(["-c", script, &setup.api.url, key]))?.ok();
    fails(
        call(&client, "customers/show_token", json!({})).await?,
        AWAITS,
    );
    Ok(())
}

#[tokio::test]
async fn consent_that_is_denied_declined_or_never_given_ends_in_an_error() -> Result<()> {
    let setup = Setup::start().await?;
    let (world, app) = (&setup.world, &setup.app);
    for (how, cause) in [
        ("deny", "was declined"),
        ("decline", "was declined"),
        ("wait", "expired"),
    ] {
        let (claim, client) = setup.task(app, Some("ada")).await?;
        fails(notes_of(&client, "customers").await?, AWAITS);
        match how {
            "deny" => {
                let consent = browse(&authorize(app, "customers", Some("ada")).await?, "").await?;
                refused(confirm(app, &consent, Some("ada")).await?, 409, "denied");
            }
            "decline" => {
                let id = world
                    .value("select question_id from devart.task_waits")
                    .await?;
                let id = id.as_str().context("a question")?;
                let path = format!("/api/tasks/{}/questions/{id}/answer", claim.task_id);
                refused(
                    app.post(&path, json!({"answer": true})).await?,
                    422,
                    "Connect",
                );
                app.post(&path, json!({"answer": false})).await?.expect(204);
            }
            _ => {
                world
                    .sql("update devart.task_waits set expires_at = now()")
                    .await?
            }
        }
        world
            .until("select count(*) = 0 from devart.task_waits")
            .await;
        let (claim, client) = world.claim().await?;
        fails(notes_of(&client, "customers").await?, cause);
        let listed = listing(&client, "customers").await?;
        assert!(
            listed.contains(cause) && listed.contains("not_connected"),
            "{listed}"
        );
        queue::complete(&world.db.owner, &claim).await?;
    }
    Ok(())
}

#[tokio::test]
async fn a_link_connects_only_its_owner_once_and_briefly() -> Result<()> {
    let setup = Setup::start().await?;
    let (world, app) = (&setup.world, &setup.app);
    let ((ada, as_ada), (_, as_bob)) =
        (setup.user("supervisor").await?, setup.user("admin").await?);
    let path = format!("{CONNECTIONS}/authorize");
    let of_ada = json!({"server": "users", "user_id": ada.id()});
    refused(as_bob.post(&path, of_ada).await?, 403, "another user");
    refused(
        as_ada.post(&path, request_for("team", None)).await?,
        403,
        "admin",
    );
    refused(
        as_ada
            .post(&path, request_for("customers", Some("c")))
            .await?,
        403,
        "service account",
    );
    refused(
        app.post(&path, request_for("users", None)).await?,
        403,
        "users",
    );

    // Someone else consents at a page that was made for its owner.
    for (owner, server, customer, other, other_customer) in [
        (&as_ada, "users", None, &as_bob, None),
        (app, "customers", Some("ada"), app, Some("bob")),
        (app, "customers", Some("ada"), &as_bob, None),
    ] {
        let consent = browse(&authorize(owner, server, customer).await?, "bob").await?;
        refused(
            confirm(other, &consent, other_customer).await?,
            409,
            "someone else",
        );
        assert_eq!(confirm(owner, &consent, customer).await?.status, 409);
    }
    let consent = browse(&authorize(&as_ada, "users", None).await?, "ada").await?;
    let elsewhere = setup
        .api
        .anonymous
        .get(&format!("/api/tool-callbacks/team?{consent}"))
        .await?;
    assert_eq!(elsewhere.status, 404);
    world
        .sql("update devart_private.tool_authorizations set expires_at = now()")
        .await?;
    refused(confirm(&as_ada, &consent, None).await?, 404, "expired");
    assert_eq!(setup.notes.control(json!({})).await?["requests"], json!([]));

    let page = authorize(&as_ada, "users", None).await?;
    confirm(&as_ada, &browse(&page, "ada").await?, None)
        .await?
        .expect(200);
    let second = browse(&page, "bob").await?;
    refused(confirm(&as_bob, &second, None).await?, 404, "already used");
    refused(confirm(&as_ada, &second, None).await?, 404, "already used");
    let (_, client) = setup.task(&as_ada, None).await?;
    assert_eq!(
        notes_of(&client, "users").await?,
        "The notes of ada: none yet."
    );
    Ok(())
}

#[tokio::test]
async fn an_operator_is_told_why_a_customer_cannot_connect() -> Result<()> {
    let mut setup = Setup::start_with(NotesServer::start(true).await?).await?;
    let (path, setting) = (
        format!("{CONNECTIONS}/authorize"),
        "GATEWAY_OAUTH_ALLOWED_NETWORKS",
    );
    for customer in ["ada", "bob"] {
        let request = request_for("customers", Some(customer));
        let blocked = setup.app.post(&path, request).await?;
        assert!(!blocked.text.contains(setting), "{}", blocked.text);
        refused(blocked, 409, "account cannot be connected right now");
    }
    let alerts = format!("select count(*) from devart.alerts where payload::text ~ '{setting}'");
    assert_eq!(setup.world.value(&alerts).await?, 1);
    let checks = doctor(&setup.world.db).await?;
    assert!(checks.contains(setting), "{checks}");

    let servers = json!({"customers": setup.notes.entry(json!({"account": "customer"}))});
    setup.configure(servers, &[(setting, "127.0.0.1")]).await?;
    setup.connect_customer("ada").await?;
    assert!(!doctor(&setup.world.db).await?.contains(setting));
    Ok(())
}

#[tokio::test]
async fn another_private_origin_must_be_allowed_and_a_client_can_be_given() -> Result<()> {
    let mut setup = Setup::start_with(NotesServer::start(true).await?).await?;
    let (_, admin) = setup.user("admin").await?;
    let blocked = admin
        .post(
            &format!("{CONNECTIONS}/authorize"),
            request_for("team", None),
        )
        .await?;
    refused(blocked, 409, "GATEWAY_OAUTH_ALLOWED_NETWORKS");

    let client = json!({
        "client_id": "ours", "client_secret": "the-secret-of-the-robot", "scope": "notes",
        "token_endpoint_auth_method": "client_secret_basic",
        "redirect_uris": [format!("{}/api/tool-callbacks/team", setup.api.url)],
    });
    setup.notes.control(json!({"client": client})).await?;
    let ours = json!({
        "account": "shared", "clientId": "ours", "clientSecret": "${SECRET}", "scopes": ["notes"],
        "resource": "",
    });
    let robot = json!({
        "account": "shared", "grant": "client_credentials", "clientId": "robot",
        "clientSecret": "${SECRET}",
    });
    let servers = json!({"team": setup.notes.entry(ours), "robot": setup.notes.entry(robot)});
    let variables = [
        ("GATEWAY_OAUTH_ALLOWED_NETWORKS", "127.0.0.1"),
        ("SECRET", "the-secret-of-the-robot"),
    ];
    setup.configure(servers, &variables).await?;
    connect(&admin, "team", "team").await?;
    setup.notes.control(json!({"end": "access_tokens"})).await?;
    let (_, client) = setup.world.task().await?;
    assert_eq!(
        notes_of(&client, "team").await?,
        "The notes of team: none yet."
    );
    assert_eq!(
        notes_of(&client, "robot").await?,
        "The notes of robot: none yet."
    );
    let seen = setup.notes.control(json!({})).await?;
    assert_eq!(seen["clients"], 1);
    for request in seen["requests"].as_array().context("requests")? {
        let is_robots = request["grant_type"][0] == "client_credentials";
        assert_eq!(request["resource"].is_array(), is_robots, "{request}");
    }
    Ok(())
}
