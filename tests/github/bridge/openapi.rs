//! GitHub's own description of its API: each request of the bridge fits it, and so does what the
//! stand-in answers; and the bridge understands its examples of answers. Prism judges, and answers, by
//! it.

use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use devart_kit::http_client;
use devart_mocks::github::Received;
use devart_stack::ports;
use reqwest::Client;
use reqwest::header::AUTHORIZATION;
use serde_json::{Value, json};
use tokio::process::{Child, Command};
use uuid::Uuid;

use super::work::Work;
use super::{World, check};
use crate::support::github_bridge::{GithubBridge, ONLY_TOKEN, TOKEN};
use crate::support::http::Http;
use crate::support::program;
use crate::support::wait::{eventually, within};

/// It has much to read first.
const TIMEOUT: Duration = Duration::from_secs(120);

const DESCRIPTION: &str = "node_modules/@octokit/openapi/generated/api.github.com.json";
const PRISM: &str = "node_modules/@stoplight/prism-cli/dist/index.js";

/// The head of its example of a pull request.
const EXAMPLE_HEAD: &str = "6dcb09b5b57875f334f61aebed695e2e4193db5e";

struct Prism {
    url: String,
    client: Client,
    _server: Child,
    _description: Description,
}

/// What GitHub says of the requests that the bridge makes, in a file that goes away with this value.
struct Description {
    file: PathBuf,
}

impl Description {
    async fn write() -> Result<Self> {
        let name = format!("devart-github-{}.json", Uuid::now_v7());
        let file = std::env::temp_dir().join(name);
        let written = program::node()?
            .args(["description.mjs", DESCRIPTION])
            .arg(&file)
            .current_dir(folder())
            .stdin(Stdio::null())
            .output()
            .await
            .context("starting Node.js")?;
        let said = String::from_utf8_lossy(&written.stderr);
        ensure!(written.status.success(), "description.mjs: {said}");
        Ok(Self { file })
    }
}

impl Drop for Description {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(&self.file);
    }
}

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("github/bridge")
}

impl Prism {
    /// Gives the examples of the description.
    async fn with_examples() -> Result<Self> {
        Self::start("mock", None).await
    }

    /// Has this server answer, and says what is wrong with the request or the answer.
    async fn before(server: &str) -> Result<Self> {
        Self::start("proxy", Some(server)).await
    }

    async fn start(what: &str, server: Option<&str>) -> Result<Self> {
        ensure!(
            folder().join(PRISM).exists(),
            "tests/github/bridge/node_modules is missing: devart setup --tests"
        );
        let description = Description::write().await?;
        let port = ports::any_free()?.to_string();
        let mut command: Command = program::node()?;
        let server = command
            .args([PRISM, what, "--port", &port])
            .arg(&description.file)
            .args(server)
            .current_dir(folder())
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .kill_on_drop(true)
            .spawn()
            .context("starting Prism")?;
        let url = format!("http://127.0.0.1:{port}");
        // Node.js closes an idle connection after five seconds, even if a request is on its way.
        let client = http_client::local().pool_max_idle_per_host(0).build()?;
        within(TIMEOUT, "Prism answers", async || {
            client.get(format!("{url}/app")).send().await.ok()
        })
        .await;
        Ok(Self {
            url,
            client,
            _server: server,
            _description: description,
        })
    }

    /// What is wrong with a request, or with what is answered now, by the description.
    async fn faults(&self, request: &Received) -> Result<Vec<Value>> {
        let (method, path) = request.what.split_once(' ').context("a method")?;
        let url = format!("{}{}", self.url, path.trim_end_matches('?'));
        let again = self.client.request(method.parse()?, url);
        let mut again = again.header(AUTHORIZATION, &request.authorization);
        if !request.body.is_null() {
            again = again.json(&request.body);
        }
        let answer = again.send().await?;
        let violations = answer.headers().get("sl-violations");
        let violations = violations.and_then(|it| it.to_str().ok()).unwrap_or("[]");
        // Of very many it is no JSON.
        let mut faults: Vec<Value> =
            serde_json::from_str(violations).unwrap_or_else(|_| vec![json!(violations)]);
        if !answer.status().is_success() {
            faults.push(json!(answer.text().await?));
        }
        Ok(faults)
    }
}

/// Everything that the bridge can be asked for.
async fn ask_for_everything(world: &World, head: &str) -> Result<()> {
    for conclusion in [None, Some("success")] {
        let mut check = check("octo/hello", 1, conclusion);
        check["head_sha"] = json!(head);
        check["details_url"] = json!("https://devart.example.org/tasks/1");
        world.write("check", "check", check).await?;
    }
    world.comment("summary", "one").await?;
    world.comment("summary", "two").await?;
    let remarks = json!([
        {"path": "app/orders.py", "line": 21, "start_line": 18, "side": "RIGHT", "body": "a remark"},
        {"path": "app/orders.py", "line": 16, "side": "LEFT", "body": "another"},
    ]);
    for event in ["COMMENT", "REQUEST_CHANGES", "DISMISS"] {
        world.review(event, "A review", remarks.clone()).await?;
    }
    let diff = json!({"installation_id": null, "repository": "octo/hello", "pull_number": 7,
                      "head_sha": head});
    world.write("diff", "diff", diff).await?;
    let asker = json!({"installation_id": 1, "repository": "octo/hello", "login": "octocat",
                       "delivery_id": "forgotten"});
    world.write("permission", "forgotten", asker).await?;
    let id = world.github.fail_to_deliver("missed");
    let redelivery = json!({"guid": "missed", "delivery_id": id});
    world.write("redelivery", "missed", redelivery).await
}

#[tokio::test]
async fn bridge_requests_and_mock_responses_match_the_spec() -> Result<()> {
    let world = World::create().await?;
    world.db.maintain().await?;
    let soon = [
        ("GITHUB_DELIVERIES_INTERVAL_MS", "50"),
        ("GITHUB_POLLING_INTERVAL_MS", "50"),
    ];
    let bridge = GithubBridge::start_with(&world.db, &world.github.url(), &soon).await?;
    ask_for_everything(&world, super::HEAD).await?;
    world.until_all_is_told(0).await;
    // For the message above, and since it was missed.
    eventually("deliveries that failed are asked for", async || {
        (world.github.asked_again().len() == 2).then_some(())
    })
    .await;
    world.until_all_is_told(0).await;
    world.github.remove_url();
    eventually("the delivery log is polled", async || {
        let sql = sqlx::query("select from devart_private.github_bridge where is_polling");
        sql.fetch_one(&world.db.owner).await.ok()
    })
    .await;
    let ping = json!({"event": "ping", "payload": {}});
    world.github.log_delivery(&ping, Duration::ZERO);
    eventually("the event is read", async || {
        (world.done("GET /app/installations/1?") > 0).then_some(())
    })
    .await;
    bridge.kill();
    let _bridge = GithubBridge::start_with(&world.db, &world.github.url(), &ONLY_TOKEN).await?;
    world.check(Some("failure")).await?;
    world.comment("summary", "three").await?;
    world.until_all_is_told(0).await;
    let mut requests = world.github.received();
    requests.sort_by(|one, other| one.what.cmp(&other.what));
    requests.dedup_by(|one, other| one.what == other.what && one.body == other.body);
    ensure!(requests.len() > 15, "{requests:?}");
    let prism = Prism::before(&world.github.url()).await?;
    // GitHub refuses to dismiss a review twice, so that request gets a new review.
    world
        .review("REQUEST_CHANGES", "Another", json!([]))
        .await?;
    world.until_all_is_told(0).await;
    let path = "/repos/octo/hello/pulls/7/reviews";
    let github = Http::new(world.github.url()).with_token(TOKEN);
    let id = github.get(path).await?.expect(200)[2]["id"].take();
    let dismissal = requests
        .iter_mut()
        .find(|it| it.what.contains("/dismissals"));
    dismissal.context("a dismissal")?.what = format!("PUT {path}/{id}/dismissals");
    for request in requests {
        let faults = prism.faults(&request).await?;
        assert!(
            faults.is_empty(),
            "{} {}: {faults:?}",
            request.what,
            request.body
        );
    }
    Ok(())
}

#[tokio::test]
async fn the_requests_and_responses_of_work_on_an_issue_are_described() -> Result<()> {
    let work = Work::create_with(&[("GITHUB_REPOSITORIES_INTERVAL_MS", "60000")]).await?;
    let rulesets = json!([{"name": "Branches", "rules": ["creation"], "bypass": "always"}]);
    work.act("settings", json!({"rulesets": rulesets}))?;
    let first = work.new_issue().await?;
    work.act("push", json!({"files": {"c": "c"}}))?;
    work.publish(&first, &work.edit(&first, &[("src/a", "0", b"")])?)
        .await?;
    let turn = work.second_turn().await?;
    work.publish(&turn, &work.greeting(&turn)?).await?;
    let comments = json!([{"path": "README.md", "line": 1, "body": "/devart Retitle it"}]);
    let review = json!({"number": 4, "state": "commented", "comments": comments});
    let turn = work.begin("review", review).await?;
    let texts = "pull_request_title => 'Hello', reply => 'Done.'";
    work.propose_with(&turn, &work.greeting(&turn)?, texts)
        .await?;
    work.settle().await;
    assert_eq!(work.requests("/replies"), 1);
    work.act("status", json!({"branch": turn.branch}))?;
    let annotation = "The job has exceeded the maximum execution time of 5m0s";
    let hang = json!({
        "branch": turn.branch, "name": "slow", "log": "{}", "conclusion": "cancelled",
        "annotation": annotation,
    });
    work.act("check", hang)?;
    work.begin("check", json!({"branch": turn.branch, "log": "{}"}))
        .await?;
    let mut requests = work.github.received();
    // The description covers only the REST API.
    requests.retain(|it| it.what != "POST /graphql?");
    requests.sort_by(|one, other| one.what.cmp(&other.what));
    requests.dedup_by(|one, other| one.what == other.what && one.body == other.body);
    let prism = Prism::before(&work.github.url()).await?;
    for mut request in requests {
        // Prism would follow the redirect of a log, and judge the storage's response.
        if request.status == Some(302) {
            continue;
        }
        // The bridge makes sure that this branch does not exist.
        if request.what.ends_with("/heads/devart?") {
            assert_eq!(request.status, Some(404));
            continue;
        }
        // Prism matches no slash in a parameter.
        if let Some((route, branch)) = request.what.split_once("/heads/") {
            request.what = format!("{route}/heads%2F{}", branch.replace('/', "%2F"));
        }
        // GitHub creates no branch or pull request twice.
        for member in ["ref", "head"] {
            if let Some(Value::String(name)) = request.body.get_mut(member) {
                name.push_str("-again");
            }
        }
        let faults = prism.faults(&request).await?;
        assert!(
            faults.is_empty(),
            "{} {}: {faults:?}",
            request.what,
            request.body
        );
    }
    Ok(())
}

#[tokio::test]
async fn responses_from_the_spec_are_parsed() -> Result<()> {
    let prism = Prism::with_examples().await?;
    let world = World::create().await?;
    let _bridge = GithubBridge::start(&world.db, &prism.url).await?;
    ask_for_everything(&world, EXAMPLE_HEAD).await?;
    world.until_all_is_told(0).await;
    let failures: Vec<String> =
        sqlx::query_scalar("select last_error from devart_private.outbox where attempt > 0")
            .fetch_all(&world.db.owner)
            .await?;
    assert_eq!(failures, Vec::<String>::new());
    Ok(())
}
