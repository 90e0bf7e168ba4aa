//! Sandboxes over HTTP: what is done in them is answered by their runner, in whose place somebody
//! listens here, and only for those whom the database lets.

use std::time::Duration;

use anyhow::{Context, Result};
use devart_stack::ports;
use reqwest::{Method, Response};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use crate::support::api::Api;
use crate::support::budget::service;
use crate::support::http::{Http, send};
use crate::support::mcp;
use crate::support::queue::{Claim, claim, complete, create};
use crate::support::sandboxes::Runner;
use crate::support::wait::{ends_within, eventually};
use crate::support::{Agent, Database};

const SECRET: &str = "a secret between them";

/// An API before a runner, and an agent with a task in hand.
struct World {
    db: Database,
    api: Api,
    /// Where the runner listens.
    endpoint: TcpListener,
    runner: Runner,
    agent: Agent,
    held: Claim,
}

impl World {
    async fn create() -> Result<Self> {
        let db = Database::create().await?;
        let endpoint = TcpListener::bind("127.0.0.1:0").await?;
        let url = format!("http://{}", endpoint.local_addr()?);
        let settings = [
            ("API_SANDBOX_URL", url.as_str()),
            ("API_SANDBOX_SECRET", SECRET),
            // A report skips a sandbox that maintenance has locked, and this runner reports once.
            ("API_MAINTAIN_INTERVAL_MS", "0"),
        ];
        let api = Api::start_with(&db.authenticator_url(), &settings).await?;
        let agent = db.agent(&[]).await?;
        create(&db.owner, json!({"title": "t"})).await?;
        let held = claim(&db.owner, agent.id).await?.context("the task")?;
        Ok(Self {
            runner: Runner::start(&db).await?,
            db,
            api,
            endpoint,
            agent,
            held,
        })
    }

    /// The agent, with its key.
    fn client(&self) -> Http {
        self.api.agent(&self.agent)
    }

    /// Where the agent asks for one for its task.
    async fn request(&self) -> Result<String> {
        let path = format!("/api/agents/{}/request-sandbox", self.agent.id);
        let wish = json!({
            "image": "host", "task_id": self.held.task_id, "lease_token": self.held.lease_token,
            "resources": {"cpu": 0.5, "memory_mib": 64},
        });
        let row = self.client().post(&path, wish).await?.expect(202);
        assert_eq!(row["status"], "REQUESTED");
        assert_eq!(row["resources"]["cpu"], 0.5);
        Ok(format!("/api/sandboxes/{}", text(&row, "id")?))
    }

    /// Where one is that runs.
    async fn running(&mut self) -> Result<String> {
        let path = self.request().await?;
        self.runner.sees(id_in(&path)?, "RUNNING").await?;
        Ok(path)
    }

    /// The next connection of the API.
    async fn accept(&self) -> Result<TcpStream> {
        let asks = "the API asks the runner";
        let (connection, _) =
            ends_within(Duration::from_secs(60), asks, self.endpoint.accept()).await?;
        Ok(connection)
    }

    /// What the API asks of the runner, which answers it.
    async fn answer(&self, head: &str, body: &str) -> Result<Asked> {
        let mut connection = self.accept().await?;
        let asked = Asked::read(&mut connection).await?;
        let length = body.len();
        // Else the API may send its next request where nobody reads any more.
        let answer = format!(
            "HTTP/1.1 {head}\r\nconnection: close\r\ncontent-length: {length}\r\n\r\n{body}"
        );
        connection.write_all(answer.as_bytes()).await?;
        Ok(asked)
    }

    /// Follows a log, of which nothing is written yet: what the API asks for it, where the runner
    /// writes it, and where it comes.
    async fn follow(&self, client: &Http, log: &str) -> Result<(Asked, TcpStream, Response)> {
        let asking = tokio::spawn(client.request(Method::GET, log).send());
        let mut runner = self.accept().await?;
        let asked = Asked::read(&mut runner).await?;
        let head = b"HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n";
        runner.write_all(head).await?;
        Ok((asked, runner, asking.await??))
    }

    /// Whether the API has asked nothing of the runner: then who connects now is the next to come.
    async fn is_left_alone(&self) -> Result<bool> {
        let ours = TcpStream::connect(self.endpoint.local_addr()?).await?;
        let (_, next) = self.endpoint.accept().await?;
        Ok(next == ours.local_addr()?)
    }
}

fn text<'a>(value: &'a Value, member: &str) -> Result<&'a str> {
    value[member]
        .as_str()
        .with_context(|| format!("no {member}: {value}"))
}

fn id_in(path: &str) -> Result<uuid::Uuid> {
    let id = path.rsplit('/').next().context("an id")?;
    Ok(id.parse()?)
}

/// A request that has come to the runner.
struct Asked {
    head: String,
    body: Vec<u8>,
}

impl Asked {
    async fn read(connection: &mut TcpStream) -> Result<Self> {
        let mut head = Vec::new();
        while !head.ends_with(b"\r\n\r\n") {
            head.push(connection.read_u8().await?);
        }
        let head = String::from_utf8(head)?.to_lowercase();
        let length = head.split("content-length: ").nth(1);
        let length = length.and_then(|rest| rest.split("\r\n").next());
        let mut body = vec![0; length.unwrap_or("0").parse()?];
        connection.read_exact(&mut body).await?;
        Ok(Self { head, body })
    }

    /// The line by which it is asked, from one who shows the secret and nothing else.
    fn line(&self) -> &str {
        let secret = format!("\r\nauthorization: bearer {SECRET}\r\n");
        assert!(self.head.contains(&secret), "{}", self.head);
        assert!(!self.head.contains("x-agent-key"), "{}", self.head);
        self.head.split(" http/1.1").next().unwrap_or_default()
    }
}

#[tokio::test]
async fn command_is_proxied_to_the_runner_and_its_result_returned() -> Result<()> {
    let mut world = World::create().await?;
    let path = world.running().await?;
    let command = json!({"command": ["psql", "-c", ""], "stdin": "a password"});
    let outcome = json!({"exit_code": 0, "stdout": "ü", "stderr": "", "is_truncated": false});
    let (client, exec) = (world.client(), format!("{path}/exec"));
    let said = format!("  \n{outcome}");
    let (answer, asked) = tokio::join!(
        client.post(&exec, command),
        world.answer("200 OK\r\ncontent-type: text/html", &said),
    );
    let answer = answer?;
    assert_eq!(answer.header("content-type"), "application/json");
    assert_eq!(answer.expect(200), outcome);
    let (asked, id) = (asked?, id_in(&path)?);
    assert_eq!(asked.line(), format!("post /sandboxes/{id}/exec"));
    let sent: Value = serde_json::from_slice(&asked.body)?;
    let expected =
        json!({"command": ["psql", "-c", ""], "stdin": "a password", "timeout_seconds": 60});
    assert_eq!(sent, expected);
    let noted: Value = sqlx::query_scalar("select to_jsonb(u) from devart.sandbox_uses u")
        .fetch_one(&world.db.owner)
        .await?;
    assert_eq!(noted["detail"], json!({"command": ["psql", "-c", ""]}));
    Ok(())
}

#[tokio::test]
async fn mcp_tools_create_a_sandbox_for_the_task_and_run_a_command_in_it() -> Result<()> {
    let mut world = World::create().await?;
    let client = world.client();
    let held = &world.held;
    let wish = json!({"image": "host", "task_id": held.task_id, "lease_token": held.lease_token});
    let start = async {
        let requested = "select id from devart.agent_sandboxes where task_id = $1";
        let id: uuid::Uuid = eventually("the tool requests a sandbox", async || {
            let query = sqlx::query_scalar(requested).bind(world.held.task_id);
            query.fetch_one(&world.db.owner).await.ok()
        })
        .await;
        world.runner.sees(id, "RUNNING").await?;
        anyhow::Ok(id)
    };
    let create = mcp::result(&client, "create_sandbox", wish);
    let (sandbox, id) = tokio::try_join!(create, start)?;
    assert_eq!(sandbox["id"], json!(id));

    let outcome = json!({"exit_code": 0, "stdout": "a", "stderr": "", "is_truncated": false});
    let (command, said) = (
        json!({"sandbox_id": id, "command": ["ls"]}),
        format!(" \n{outcome}"),
    );
    let (result, asked) = tokio::try_join!(
        mcp::result(&client, "run_in_sandbox", command),
        world.answer("200 OK", &said),
    )?;
    assert_eq!(result, outcome);
    assert_eq!(asked.line(), format!("post /sandboxes/{id}/exec"));
    Ok(())
}

#[tokio::test]
async fn a_command_begins_at_most_once_under_a_key() -> Result<()> {
    let mut world = World::create().await?;
    let exec = format!("{}/exec", world.running().await?);
    let client = world.client();
    let run = || {
        let request = client.request(Method::POST, &exec);
        let request = request.header("Idempotency-Key", "once");
        send(request.json(&json!({"command": ["ls"]})))
    };
    let (answer, _) = tokio::join!(run(), world.answer("200 OK", "{}"));
    answer?.expect(200);
    assert_eq!(run().await?.problem(409), "duplicate");
    assert!(world.is_left_alone().await?);
    Ok(())
}

#[tokio::test]
async fn unauthorized_caller_never_reaches_the_runner() -> Result<()> {
    let mut world = World::create().await?;
    let path = world.running().await?;
    let other = world.api.agent(&world.db.agent(&[]).await?);
    let viewer = world.api.client(world.db.person("viewer").await?);
    let command = json!({"command": ["ls"]});
    for (client, status) in [(&other, 403), (&viewer, 403), (&world.api.anonymous, 401)] {
        let exec = format!("{path}/exec");
        let answer = client.post(&exec, command.clone()).await?;
        answer.problem(status);
        for what in ["logs", "logs?follow=true", "files?path=/etc/passwd"] {
            let answer = client.get(&format!("{path}/{what}")).await?;
            answer.problem(status);
        }
    }
    // Nor does its own agent, once the lease is over.
    complete(&world.db.owner, &world.held).await?;
    let client = world.client();
    let exec = client.post(&format!("{path}/exec"), command).await?;
    exec.problem(409);
    assert!(world.is_left_alone().await?);
    Ok(())
}

#[tokio::test]
async fn files_are_proxied_unchanged() -> Result<()> {
    let mut world = World::create().await?;
    let path = world.running().await?;
    let (client, id) = (world.client(), id_in(&path)?);
    let files = format!("{path}/files?path=/a%20b");
    let put = client
        .request(Method::PUT, &files)
        .header("content-type", "application/x-tar");
    let (written, asked) = tokio::join!(
        send(put.body("an archive")),
        world.answer("204 No Content", ""),
    );
    assert_eq!(written?.expect(200), json!({"path": "/a b"}));
    let asked = asked?;
    assert_eq!(
        asked.line(),
        format!("put /sandboxes/{id}/files?path=%2fa+b")
    );
    let (read, asked) = tokio::join!(client.get(&files), world.answer("200 OK", "an archive"));
    let read = read?;
    assert_eq!(read.header("content-type"), "application/x-tar");
    assert_eq!((read.status, &*read.text), (200, "an archive"));
    assert_eq!(
        asked?.line(),
        format!("get /sandboxes/{id}/files?path=%2fa+b")
    );
    Ok(())
}

#[tokio::test]
async fn followed_log_is_streamed_live() -> Result<()> {
    let mut world = World::create().await?;
    let path = world.running().await?;
    let log = format!("{path}/logs?follow=true&tail_lines=7");
    let (asked, mut runner, mut answer) = world.follow(&world.client(), &log).await?;
    assert!(asked.line().ends_with("/logs?follow=true&tail_lines=7"));
    for line in ["one\n", "two\n"] {
        let piece = format!("{:x}\r\n{line}\r\n", line.len());
        runner.write_all(piece.as_bytes()).await?;
        let heard = answer.chunk().await?;
        assert_eq!(heard.as_deref(), Some(line.as_bytes()));
    }
    // Who hangs up is followed no longer.
    drop(answer);
    assert_eq!(runner.read(&mut [0]).await?, 0);
    Ok(())
}

#[tokio::test]
async fn log_stream_ends_when_access_is_revoked() -> Result<()> {
    let mut world = World::create().await?;
    let log = format!("{}/logs?follow=true", world.running().await?);
    let person = world.db.person("supervisor").await?;
    let (_, _runner, mut answer) = world.follow(&world.api.client(person), &log).await?;
    sqlx::query("update devart.user_roles set role = 'viewer' where user_id = $1")
        .bind(person.id())
        .execute(&world.db.owner)
        .await?;
    assert_eq!(answer.chunk().await?, None);
    Ok(())
}

#[tokio::test]
async fn nothing_runs_or_is_recorded_without_a_runner() -> Result<()> {
    let mut world = World::create().await?;
    let path = world.running().await?;
    let api = Api::start(&world.db).await?;
    let client = api.agent(&world.agent);
    let command = json!({"command": ["ls"]});
    let exec = client.post(&format!("{path}/exec"), command).await?;
    assert_eq!(exec.problem(409), "wrong_state");
    for what in ["logs", "files?path=/work"] {
        let answer = client.get(&format!("{path}/{what}")).await?;
        assert_eq!(answer.problem(409), "wrong_state", "{what}");
    }
    let noted: i64 = sqlx::query_scalar("select count(*) from devart.sandbox_uses")
        .fetch_one(&world.db.owner)
        .await?;
    assert_eq!(noted, 0);
    Ok(())
}

#[tokio::test]
async fn runner_refusal_is_passed_on_and_no_response_is_a_server_error() -> Result<()> {
    let mut world = World::create().await?;
    let path = world.running().await?;
    let client = world.client();
    let files = format!("{path}/files?path=/none");
    let problem = json!({
        "status": 422, "code": "invalid_argument", "detail": "there is no /none", "field": "path",
    });
    let refusal = "422 Unprocessable Entity\r\ncontent-type: application/problem+json";
    let problem = problem.to_string();
    let (answer, asked) = tokio::join!(client.get(&files), world.answer(refusal, &problem));
    asked?;
    let answer = answer?;
    assert_eq!(answer.problem(422), "invalid_argument");
    assert_eq!(answer.body["detail"], "there is no /none");
    assert_eq!(answer.body["field"], "path");
    let (answer, _) = tokio::join!(client.get(&files), world.answer("401 Unauthorized", ""));
    answer?.problem(503);
    let World {
        endpoint, api, db, ..
    } = world;
    drop(endpoint);
    client.get(&files).await?.problem(503);
    drop(api);
    let nobody = format!("http://127.0.0.1:{}", ports::any_free()?);
    assert!(
        Api::start_with(&db.authenticator_url(), &[("API_SANDBOX_URL", &nobody)])
            .await
            .is_err(),
        "an address needs a secret"
    );
    Ok(())
}

#[tokio::test]
async fn waiting_request_returns_when_the_sandbox_runs() -> Result<()> {
    let mut world = World::create().await?;
    let path = world.request().await?;
    let client = world.client();
    let patient = format!("{path}?wait_seconds=30");
    let waiting = tokio::spawn(async move { client.get(&patient).await });
    world.runner.sees(id_in(&path)?, "PROVISIONING").await?;
    world.runner.sees(id_in(&path)?, "RUNNING").await?;
    let row = waiting.await??.expect(200);
    assert_eq!(row["status"], "RUNNING");
    let client = world.client();
    let list = client.get("/api/sandboxes?live=true").await?.expect(200);
    assert_eq!(list["items"][0]["id"], row["id"]);
    let ended = client.delete(&path).await?.expect(202);
    assert_eq!(ended["status"], "TERMINATING");
    world.runner.sees(id_in(&path)?, "TERMINATED").await?;
    let list = client.get("/api/sandboxes?live=true").await?.expect(200);
    assert_eq!(list["items"], json!([]));
    Ok(())
}

#[tokio::test]
async fn over_budget_refusal_names_the_budget_and_amount() -> Result<()> {
    let world = World::create().await?;
    let owner = &world.db.owner;
    let pays = service(owner, "sandboxes", "0.01").await?;
    let prices = "select devart.set_service_price($1, 'cpu_second', 0.001),
        devart.set_service_price($1, 'gib_second', 0)";
    sqlx::query(prices).bind(pays).execute(owner).await?;
    world.db.set("sandbox_service", json!("sandboxes")).await?;
    let path = format!("/api/agents/{}/request-sandbox", world.agent.id);
    let wish = json!({"image": "host"});
    let refused = world.client().post(&path, wish).await?.expect(402);
    let said = ["code", "scope"].map(|it| refused[it].as_str().unwrap_or_default());
    assert_eq!(said, ["budget_exceeded", "service"], "{refused}");
    assert_eq!(refused["remaining_usd"].as_f64(), Some(0.01), "{refused}");
    assert_eq!(refused["needed_usd"].as_f64(), Some(0.6), "{refused}");
    Ok(())
}

#[tokio::test]
async fn the_program_in_a_sandbox_acts_for_its_task_as_long_as_that_runs() -> Result<()> {
    let mut world = World::create().await?;
    let path = world.running().await?;
    let token = world
        .runner
        .token(id_in(&path)?)
        .await?
        .context("a token")?;
    let exchange = async |token: &str| {
        let nobody = &world.api.anonymous;
        nobody
            .post("/api/sandboxes/token", json!({"token": token}))
            .await
    };
    let answer = exchange(&token).await?.expect(200);
    assert_eq!(answer["task_id"], json!(world.held.task_id));
    exchange(&token).await?.problem(401);
    exchange(text(&answer, "next_token")?).await?.expect(200);
    let inside = world
        .api
        .anonymous
        .with_token(text(&answer, "access_token")?);
    let task = format!("/api/tasks/{}", world.held.task_id);
    inside.get(&task).await?.expect(200);
    let child = json!({"title": "child", "parent_task_id": world.held.task_id});
    inside.post("/api/tasks", child.clone()).await?.expect(201);
    world.client().delete(&path).await?.expect(202);
    inside.post("/api/tasks", child).await?.problem(403);
    Ok(())
}

#[tokio::test]
async fn sandboxed_program_retries_after_a_lost_response() -> Result<()> {
    const KEY: &str = "4b0a3f9e-6d2c-4d52-9b1e-2f6f0f4a7c11";
    let mut world = World::create().await?;
    let id = id_in(&world.running().await?)?;
    let token = world.runner.token(id).await?.context("a token")?;
    let nobody = &world.api.anonymous;
    let exchange = async |token: &str, key: &str| {
        let request = nobody.request(Method::POST, "/api/sandboxes/token");
        let request = request.header("Idempotency-Key", key);
        send(request.json(&json!({"token": token}))).await
    };
    let lost = exchange(&token, KEY).await?.expect(200);
    let again = exchange(&token, KEY).await?.expect(200);
    let next = text(&again, "next_token")?;
    assert_eq!(text(&lost, "next_token")?, next);
    let task = format!("/api/tasks/{}", world.held.task_id);
    let inside = nobody.with_token(text(&again, "access_token")?);
    inside.get(&task).await?.expect(200);
    // Who has found the token has not found the key.
    exchange(&token, "another key than the first")
        .await?
        .problem(401);
    exchange(&token, "1").await?.problem(422);
    // The answer has arrived.
    exchange(next, KEY).await?.expect(200);
    exchange(&token, KEY).await?.problem(401);
    Ok(())
}
