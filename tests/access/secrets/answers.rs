//! Every GET endpoint, with all that there is to ask about, as everybody; and what signing in says.
//! (What changes answer, tests/api/permissions looks through, which makes them all.)

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};

use super::world::{EMAIL, NEXT_PASSWORD, World};
use crate::support::api::WEBHOOK_SECRET;
use crate::support::github::{ASSIGNMENT, CAMPAIGN, ISSUE_TURNS, PAYLOAD, deliver, sign};
use crate::support::http::Http;
use crate::support::secrets::Answers;

/// Each endpoint's path; one about a thing, for each thing that an admin's list of them names.
async fn paths(world: &World) -> Result<Vec<String>> {
    let document = world.api.anonymous.get("/api/openapi.json").await?;
    let document = document.expect(200);
    let agent = world.agent.id.to_string();
    sqlx::query(ISSUE_TURNS).execute(&world.db.owner).await?;
    let proposal = sqlx::query_scalar("select 'proposals/' || id from devart_private.proposals");
    let proposal: String = proposal.fetch_one(&world.db.owner).await?;
    let assignment = sqlx::query_scalar::<_, uuid::Uuid>(ASSIGNMENT);
    let assignment = assignment.fetch_one(&world.db.owner).await?;
    let campaign = sqlx::query_scalar::<_, uuid::Uuid>(CAMPAIGN);
    let campaign = campaign.fetch_one(&world.db.owner).await?;
    let mut paths = Vec::new();
    for (path, methods) in document["paths"].as_object().context("paths")? {
        if methods["get"].is_null() {
            continue;
        }
        // Of what the world publishes.
        let path = &path
            .replace("{owner}/{name}", "acme/agent")
            .replace("projects/{name}", "projects/default")
            .replace("tool-callbacks/{name}", "tool-callbacks/s?state=a")
            .replace("policy-facts", "policy-facts?tool=*")
            .replace("proposals/{id}", &proposal)
            .replace("assignments/{id}", &format!("assignments/{assignment}"))
            .replace(
                "assignments/problems",
                "assignments/problems?repository=a/b",
            )
            .replace("repositories/at", "repositories/at?location=/src/shop")
            .replace("{id}/campaign", &format!("{campaign}/campaign"))
            .replace("{version}", "1.0.0")
            .replace("{short_id}", &agent[agent.len() - 8..]);
        let Some((list, rest)) = path.split_once("/{") else {
            paths.push(path.clone());
            continue;
        };
        let (_, rest) = rest.split_once('}').context("the end of a name")?;
        let listed = world.admin.get(list).await?.expect(200);
        let things = listed["items"].as_array().context("a list")?;
        ensure!(!things.is_empty(), "{list} names nothing for {path}");
        let names = things.iter().filter_map(name);
        paths.extend(names.map(|name| format!("{list}/{name}{rest}")));
    }
    Ok(paths)
}

fn name(thing: &Value) -> Option<&str> {
    thing["id"].as_str().or(thing["key"].as_str())
}

async fn callers(world: &World) -> Result<Vec<(&'static str, Http)>> {
    let World { db, api, .. } = world;
    Ok(vec![
        ("nobody", api.anonymous.clone()),
        ("a viewer", api.client(db.person("viewer").await?)),
        ("a supervisor", api.client(db.person("supervisor").await?)),
        ("an admin", world.admin.clone()),
        ("an agent", api.agent(&world.agent)),
        ("another agent", api.agent(&world.other)),
        ("an agent's token for its task", world.on_task.clone()),
        ("a script", api.account(&world.account)),
    ])
}

#[tokio::test]
async fn no_response_reveals_a_secret() -> Result<()> {
    let world = World::create().await?;
    let paths = paths(&world).await?;
    let mut told = BTreeSet::new();
    for (caller, http) in callers(&world).await? {
        let mut answered = 0;
        for path in &paths {
            let mut answer = http.request(reqwest::Method::GET, path).send().await?;
            answered += usize::from(answer.status() == 200);
            let mut text = format!("{:?} ", answer.headers());
            // An open task's stream does not end. Its status follows all stored chunks.
            while !(path.ends_with("/stream") && text.contains("event: status"))
                && let Some(chunk) = answer.chunk().await?
            {
                text.push_str(&String::from_utf8_lossy(&chunk));
            }
            let secrets = world.secrets.told_by(&text).into_iter();
            told.extend(secrets.map(|secret| format!("{path} tells {caller} {secret}")));
        }
        ensure!(answered > 4, "{caller} got {answered} answers");
    }
    assert!(told.is_empty(), "{told:#?}");
    Ok(())
}

#[tokio::test]
async fn sign_in_and_delivery_responses_reveal_only_new_tokens() -> Result<()> {
    let world = World::create().await?;
    let World { db, api, admin, .. } = &world;
    let login = |password: &str| json!({"email": EMAIL, "password": password});
    let by_password = "/auth/v1/token?grant_type=password";
    let same = json!({"password": NEXT_PASSWORD});
    let mut answers = Answers::default();
    for (method, path, body, status) in [
        ("POST", by_password, login(NEXT_PASSWORD), 200),
        ("POST", by_password, login("the wrong password"), 400),
        ("POST", "/auth/v1/signup", login(NEXT_PASSWORD), 422),
        ("POST", "/auth/v1/recover", json!({"email": EMAIL}), 200),
        ("PUT", "/auth/v1/user", json!({"data": {"a": "b"}}), 200),
        ("PUT", "/auth/v1/user", same, 422),
        ("POST", "/auth/v1/logout", json!({}), 204),
    ] {
        let answer = admin.call(method, path, Some(body)).await?;
        ensure!(answer.status == status, "{path}: {}", answer.text);
        answers.keep(method, format!("{method} {path}"), &answer);
    }
    let signature = sign(WEBHOOK_SECRET, PAYLOAD)?;
    let delivered = deliver(api, "once more", PAYLOAD, Some(signature)).await?;
    answers.keep("POST", "a delivery".to_owned(), &delivered);
    assert_eq!(answers.told(db, &world.secrets).await?, BTreeSet::new());
    Ok(())
}
