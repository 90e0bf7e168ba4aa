//! The table of docs/operations/access.md at the API's door.

pub mod table;
pub mod things;

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use reqwest::Method;
use serde_json::{Value, json};

use self::table::MAY;
use crate::access::privileges::table::CALLERS;
use crate::support::api::{Api, WEBHOOK_SECRET};
use crate::support::caller::JWT_SECRET;
use crate::support::http::{Http, send};
use crate::support::own_logins::SECRET;
use crate::support::secrets::{Answers, Secrets};
use crate::support::{Agent, Caller, Database};

/// Which of the callers has a token for `{own}`, and so another one for each attempt.
const ON_TASK: usize = 7;

/// Which of the callers has a token that is good no longer.
const SIGNED_OUT: usize = 10;

pub fn fill(text: &str, things: &[(&str, String)]) -> String {
    let replace = |text: String, (name, value): &(&str, String)| text.replace(name, value);
    let filled = things.iter().fold(text.to_owned(), replace);
    let mut members = filled.split('{').skip(1);
    let is_left = members.any(|rest| rest.starts_with(|first: char| first.is_ascii_lowercase()));
    assert!(!is_left, "nobody made what is named in {filled}");
    filled
}

fn body(text: &str) -> Result<Option<Value>> {
    if text.is_empty() {
        return Ok(None);
    }
    Ok(Some(serde_json::from_str(text)?))
}

/// In the order of [`CALLERS`].
async fn clients(db: &Database, api: &Api, agent: &Agent) -> Result<Vec<Http>> {
    let deactivated = db.agent(&[]).await?;
    sqlx::query("select devart.set_agent_activation($1, false)")
        .bind(deactivated.id)
        .execute(&db.owner)
        .await?;
    let scopes = ["tasks", "agents", "money", "settings", "stops", "knowledge"];
    Ok(vec![
        api.client(Caller::Anon),
        api.client(db.person("viewer").await?),
        api.client(db.person("supervisor").await?),
        api.client(db.person("admin").await?),
        api.client(agent.caller()),
        api.client(db.agent(&[]).await?.caller()),
        api.client(deactivated.caller()),
        // In place of the token that is made for each attempt.
        api.anonymous.clone(),
        api.account(&db.account("supervisor", &["tasks"]).await?),
        api.account(&db.account("admin", &scopes).await?),
        api.client(db.signed_out("admin").await?),
    ])
}

/// Whether the runner of sandboxes answers what is asked there.
fn asks_a_runner(path: &str) -> bool {
    let path = path.split('?').next().unwrap_or_default();
    let ends = ["/exec", "/logs", "/files"];
    path.starts_with("/api/sandboxes/") && ends.iter().any(|end| path.ends_with(end))
}

/// With the agent's token for `{own}`, as it gets it from the API.
async fn on_task(api: &Api, agent: &Agent, things: &[(&str, String)]) -> Result<Http> {
    let lease = r#"{"task_id": "{own}", "lease_token": "{token}"}"#;
    let lease = serde_json::from_str(&fill(lease, things))?;
    let answer = api.agent(agent).post("/api/agents/token", lease).await?;
    let token = answer.expect(200)["access_token"].clone();
    Ok(api.anonymous.with_token(token.as_str().context("a token")?))
}

#[tokio::test]
async fn caller_permissions_match_the_table_and_leak_no_secret() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start_with(
        &db.authenticator_url(),
        &[("API_MAINTAIN_INTERVAL_MS", "0")],
    )
    .await?;
    // Whoever asks GitHub for something needs a bridge that takes the message.
    db.set("outbox_topics", json!(["github.redelivery"]))
        .await?;
    // Each call has a task of its own in hand.
    db.set("max_tasks_in_hand", json!(10_000)).await?;
    db.set("max_sandboxes_per_agent", json!(10_000)).await?;
    let agent = db.agent(&[]).await?;
    let clients = clients(&db, &api, &agent).await?;
    let (mut wrong, mut answers) = (Vec::new(), Answers::default());
    for (method, path, text, expected) in MAY {
        let mut things = Vec::new();
        for (index, name) in CALLERS.iter().enumerate() {
            if things.is_empty() {
                things = things::make(&db, agent.id, &format!("{path} {text}")).await?;
            }
            let client = match index {
                ON_TASK => on_task(&api, &agent, &things).await?,
                _ => clients[index].clone(),
            };
            let answer = client
                .call(method, &fill(path, &things), body(&fill(text, &things))?)
                .await?;
            answers.keep(method, format!("{name} {method} {path}"), &answer);
            let right = match (expected.as_bytes()[index], index) {
                // Who may, is told that there is no runner here. tests/sandboxes/door.rs has one.
                (b'+', _) if asks_a_runner(path) => answer.status == 409,
                (b'+', _) => (200..300).contains(&answer.status),
                (_, 0) => answer.status == 401,
                // What is for agents only asks no person who they are.
                (_, SIGNED_OUT) => [401, 403].contains(&answer.status),
                // What a caller may not see, does not exist for it.
                _ => [403, 404].contains(&answer.status),
            };
            if !right {
                wrong.push(format!(
                    "{name} {method} {path}: {} {}",
                    answer.status, answer.text
                ));
            }
            // Who may change a thing leaves nothing for the next one to try.
            if (200..300).contains(&answer.status) && *method != "GET" {
                things.clear();
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
    let mut secrets = Secrets::default();
    secrets.add("the secret of tokens", JWT_SECRET);
    secrets.add("the secret of the webhook", WEBHOOK_SECRET);
    assert_eq!(answers.told(&db, &secrets).await?, BTreeSet::new());
    Ok(())
}

#[tokio::test]
async fn every_documented_endpoint_has_its_line_in_the_table_or_a_test_of_its_own() -> Result<()> {
    // tests/access/auth and tests/supabase/js: each speaks for the one who has the token, link or password.
    const SIGNING_IN: [&str; 13] = [
        "post /auth/v1/token",
        "get /auth/v1/user",
        "put /auth/v1/user",
        "post /auth/v1/logout",
        "post /auth/v1/recover",
        "get /auth/v1/verify",
        "post /auth/v1/verify",
        "post /auth/v1/signup",
        "get /auth/v1/authorize",
        "get /auth/v1/callback",
        // tests/console/sso.test.mjs and sign_in_rules.test.mjs
        "get /auth/v1/oidc/callback",
        "post /auth/v1/device",
        "post /auth/v1/device/confirm",
    ];
    // Not who calls counts there, but what they sign or show: tests/github/webhooks.rs, sandbox_door.rs.
    const BY_SECRET: [&str; 2] = ["post /api/webhooks/github", "post /api/sandboxes/token"];
    // They need a gateway and a tool server: tests/tools/oauth/consent.rs.
    const CONSENT: [&str; 3] = [
        "post /api/tool-connections/authorize",
        "get /api/tool-callbacks/{name}",
        "post /api/tool-connections/confirm",
    ];
    // Their lease is in a header: files.rs and workspaces.rs in tests/applications.
    const UPLOAD: [&str; 2] = [
        "post /api/tasks/{id}/files",
        "post /api/tasks/{id}/workspaces/{name}/archives",
    ];
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let document = api.anonymous.get("/api/openapi.json").await?.expect(200);
    let mut undecided = Vec::new();
    for (path, methods) in document["paths"].as_object().context("paths")? {
        for method in methods.as_object().context("methods")?.keys() {
            let decided = MAY.iter().any(|(verb, route, ..)| {
                verb.eq_ignore_ascii_case(method) && same_route(route, path)
            });
            let endpoint = format!("{method} {path}");
            let mut others = BY_SECRET
                .iter()
                .chain(&SIGNING_IN)
                .chain(&CONSENT)
                .chain(&UPLOAD);
            if !decided && !others.any(|it| *it == endpoint) {
                undecided.push(endpoint);
            }
        }
    }
    assert!(
        undecided.is_empty(),
        "nobody decided who may call {undecided:#?}"
    );
    Ok(())
}

/// What the API serves and its document does not tell, with who may call it.
const UNDOCUMENTED: [(&str, &str); 17] = [
    ("/api/docs", "everybody: the document, for people"),
    (
        "/mcp",
        "whoever is signed in, with the tools of their role; tests/mcp/roles.rs",
    ),
    ("/api/openapi.json", "everybody: the document itself"),
    (
        "/auth/v1/{*path}",
        "nobody: where Supabase Auth signs people in; tests/access/auth/sessions.rs",
    ),
    (
        "/config.json",
        "everybody: what the console is told when it starts",
    ),
    (
        "/realtime/v1/websocket",
        "whoever devart-realtime lets in, which decides on each row; tests/realtime/door.rs",
    ),
    ("/api/tasks/{id}/git/git-receive-pack", GIT),
    ("/api/tasks/{id}/git/git-upload-pack", GIT),
    ("/api/tasks/{id}/git/info/refs", GIT),
    (
        "/api/tasks/{id}/git/submodules/{index}/git-upload-pack",
        GIT,
    ),
    ("/api/tasks/{id}/git/submodules/{index}/info/refs", GIT),
    ("/rest/v1/", POSTGREST),
    ("/rest/v1/{*path}", POSTGREST),
    ("/rabbitmq/{secret}/resource", BROKER),
    ("/rabbitmq/{secret}/topic", BROKER),
    ("/rabbitmq/{secret}/user", BROKER),
    ("/rabbitmq/{secret}/vhost", BROKER),
];

const GIT: &str = "the agent that runs the task, by git's protocol; tests/github/bridge/work";

const POSTGREST: &str = "callers whose token PostgREST accepts; tests/supabase/rest.rs";

const BROKER: &str = "the broker: whoever does not know its secret should find nothing there";

/// Each text of a file that begins as a path does.
fn paths_in(file: &Path) -> Result<Vec<String>> {
    let text = fs::read_to_string(file)?;
    let rests = text.split("\"/").skip(1);
    let paths = rests.filter_map(|rest| rest.split('"').next());
    Ok(paths.map(|path| format!("/{path}")).collect())
}

/// The paths that the API's source names.
fn paths_of_the_source() -> Result<BTreeSet<String>> {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("../services/api/src");
    let mut paths = BTreeSet::from_iter(paths_in(&source.join("openapi.rs"))?);
    paths.extend(paths_in(&source.join("console.rs"))?);
    paths.extend(paths_in(&source.join("../mcp/src/lib.rs"))?);
    for file in crate::support::sources::below("services/api") {
        let is_in_routes = file.parent().is_some_and(|it| it.ends_with("routes"));
        let is_rust = file.extension().is_some_and(|extension| extension == "rs");
        if file.ends_with("routes.rs") || (is_in_routes && is_rust) {
            paths.extend(paths_in(&file)?);
        }
    }
    Ok(paths)
}

#[tokio::test]
async fn undocumented_routes_match_the_allowlist() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let document = api.anonymous.get("/api/openapi.json").await?.expect(200);
    let mut paths = paths_of_the_source()?;
    paths.retain(|path| document["paths"].get(path).is_none());
    let known = UNDOCUMENTED.map(|(path, _)| path.to_owned());
    assert_eq!(paths, BTreeSet::from(known));
    Ok(())
}

#[tokio::test]
async fn broker_routes_accept_only_the_broker_secret() -> Result<()> {
    let db = Database::create().await?;
    let settings = [("API_BROKER_SECRET", SECRET)];
    let api = Api::start_with(&db.authenticator_url(), &settings).await?;
    let agent = db.agent(&[]).await?;
    let mut clients = clients(&db, &api, &agent).await?;
    clients.push(api.agent(&agent));
    let form = format!(
        "username={}&password=x&vhost=%2F&resource=queue&name=x&permission=write",
        agent.id
    );
    let questions = UNDOCUMENTED.iter().filter(|(_, who)| *who == BROKER);
    for (question, _) in questions {
        for client in &clients {
            for (secret, status) in [(SECRET, 200), ("guessed", 404)] {
                let path = question.replace("{secret}", secret);
                let request = client.request(Method::POST, &path).body(form.clone());
                let answer = send(request).await?;
                assert_eq!(answer.status, status, "{path}: {}", answer.said());
            }
        }
    }
    Ok(())
}

/// `/api/tasks/{own}/status` against `/api/tasks/{id}/status`.
fn same_route(ours: &str, documented: &str) -> bool {
    let ours = ours.split('?').next().unwrap_or_default();
    let (ours, documented) = (ours.split('/'), documented.split('/'));
    ours.clone().count() == documented.clone().count()
        && ours
            .zip(documented)
            .all(|(left, right)| left == right || right.starts_with('{'))
}

#[tokio::test]
async fn an_agent_lists_only_what_is_its_own() -> Result<()> {
    let db = Database::create().await?;
    let api = Api::start(&db).await?;
    let agent = db.agent(&[]).await?;
    // Beside tasks and an agent of others.
    let things = things::make(&db, agent.id, "{task} {dead} {approval} {other}").await?;
    let task = fill("{own}", &things);
    for (path, own) in [("/api/tasks", task), ("/api/agents", agent.id.to_string())] {
        let listed = api.agent(&agent).get(path).await?.expect(200);
        let ids: Vec<&str> = listed["items"]
            .as_array()
            .context("items")?
            .iter()
            .filter_map(|item| item["id"].as_str())
            .collect();
        assert_eq!(ids, [own], "{path}");
        api.anonymous.get(path).await?.problem(401);
    }
    Ok(())
}
