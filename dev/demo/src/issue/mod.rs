//! A labelled issue becomes a verified diff in the inbox, through the real runner and a scripted agent.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use devart_common::installation::Installation;
use devart_common::layout::Layout;
use devart_operator::api::Api;
use devart_stack::setup::has_namespaces;
use rand::RngExt;
use serde_json::json;
use sqlx::PgConnection;
use tokio::process::Command;
use uuid::Uuid;

use super::agent::ExampleAgent;
use super::delivery::{self, Delivery};
use super::github::MockGithub;
use super::steps::Steps;
use super::{campaign, registered};

const REPOSITORY: &str = "devart-examples/greeter";
const CAPABILITY: &str = "demo-coding";
const TITLE: &str = "Greet visitors who have no name";
const CODE: &str = r#"def greet(name: str) -> str:
    """Returns the greeting for the shop's home page."""
    return f"Hello, {name}!"
"#;
const REPOSITORY_FILE: &str = "verify:\n  tests: python3 -m unittest\n";
const TIMEOUT: Duration = Duration::from_secs(90);

#[derive(sqlx::FromRow)]
struct Turn {
    id: Uuid,
    number: i32,
    status: String,
    is_finished: bool,
    last_error: Option<String>,
}

/// Leaves one proposal in the inbox. It continues an earlier run's issue if that is unfinished.
/// The same runner works on the campaign meanwhile.
pub async fn run(layout: &Layout, admin: &Api, supervisor: &Api) -> Result<()> {
    let installation = Installation::open(layout)?;
    let Some(github) = MockGithub::find(layout, &installation)? else {
        Steps::begin("Coding agents: skipped, because GitHub is configured.");
        return Ok(());
    };
    let steps = &Steps::begin("Coding agents: a labelled issue becomes a diff in your inbox.");
    let database = &mut installation.connect().await?;
    let rule = json!({
        "repository": REPOSITORY, "event": "work", "required_capabilities": [CAPABILITY],
        "budget_usd": 5,
    });
    admin.post("/api/github/rules", &rule).await?;
    let unfinished = last_turn(database).await?.filter(|it| !it.is_finished);
    let fresh = rand::rng().random_range(1000..1_000_000);
    let number = unfinished.as_ref().map_or(fresh, |it| it.number);
    open_issue(&github, number).await?;
    if unfinished.is_none() {
        label(&github, number)
            .await?
            .send(admin, delivery::secret(&installation)?)
            .await?;
    }
    steps.say(&format!(
        "{REPOSITORY}#{number} has the label devart: {TITLE}"
    ));
    // The admin signs in, and could not approve the change of an agent of their own.
    let mut runner = start_runner(layout, supervisor, steps).await?;
    let worked = async {
        let run_id = campaign::start(layout, [admin, supervisor], database, CAPABILITY).await?;
        let id = await_proposal(database, number, &mut runner).await?;
        campaign::await_diffs(admin, run_id, &mut runner).await?;
        anyhow::Ok((id, run_id))
    };
    let worked = worked.await;
    runner.stop().await;
    let (id, run_id) = worked?;
    steps.say(&verification(database, id).await?);
    steps.say(&format!(
        "the agent has proposed a change: devart task diff {id}"
    ));
    steps.say("approve it, and devart opens a pull request: devart logs github-mock");
    say!("");
    campaign::print(layout, admin, run_id).await
}

/// The mock forgets its repositories when it restarts, and a waiting proposal needs its own.
pub async fn restore(layout: &Layout, database: &mut PgConnection) -> Result<()> {
    let Some(github) = MockGithub::find(layout, &Installation::open(layout)?)? else {
        return Ok(());
    };
    if let Some(turn) = last_turn(database).await?.filter(|it| !it.is_finished) {
        open_issue(&github, turn.number).await?;
    }
    Ok(())
}

/// Creates the repository and the issue, unless the mock has them.
async fn open_issue(github: &MockGithub, number: i32) -> Result<()> {
    let files = json!({"greet.py": CODE, ".github/devart.yml": REPOSITORY_FILE});
    github.create(REPOSITORY, files).await?;
    if !github.seen().await?[format!("{REPOSITORY}#{number}")]["issue"].is_object() {
        let issue = json!({
            "action": "open_issue", "repository": REPOSITORY, "number": number, "title": TITLE,
            "body": "Without a name, the home page says \"Hello, !\". Please fix it and add a test.",
        });
        github.post("_actions", &issue).await?;
    }
    Ok(())
}

async fn label(github: &MockGithub, number: i32) -> Result<Delivery> {
    let action = json!({"action": "label", "repository": REPOSITORY, "number": number});
    let webhook: serde_json::Value = github.post("_actions", &action).await?.json().await?;
    Ok(Delivery {
        event: "issues",
        id: Uuid::new_v4().to_string(),
        body: serde_json::to_vec(&webhook["payload"])?,
        subject: format!("{REPOSITORY}#{number}"),
    })
}

async fn verification(database: &mut PgConnection, task_id: Uuid) -> Result<String> {
    let query = "select replace(v ->> 'verdict', '_', ' '), coalesce((v ->> 'repairs')::int, 0)
        from devart_private.verification_of((devart_private.last_proposal($1)).id) v";
    let (verdict, repairs): (String, i32) = sqlx::query_as(query)
        .bind(task_id)
        .fetch_one(database)
        .await?;
    Ok(match (verdict.as_str(), repairs) {
        ("not run", _) => "the change is not verified, which needs a sandbox".to_owned(),
        (_, 0) => format!("devart ran the tests. Verdict: {verdict}"),
        _ => format!(
            "devart ran the tests, and they failed. Verdict after the agent's repair: {verdict}"
        ),
    })
}

/// The script ignores its prompt, so it is safe on a machine without user namespaces too.
async fn start_runner(layout: &Layout, api: &Api, steps: &Steps) -> Result<ExampleAgent> {
    let agent = registered::register(api, "demo-coder", CAPABILITY, steps).await?;
    // The sandbox's user can run the installed copy, whatever the umask of the build was.
    let mut command = Command::new(layout.bin_dir().join("devart"));
    let flags: &[&str] = match has_namespaces() {
        true => &["--cache-size=0"],
        false => &["--no-sandbox", "--env=SKIP_BUG=1"],
    };
    command
        .args([
            "agent",
            "run",
            "--allow-untrusted",
            "--concurrency=4",
            "--capability",
            CAPABILITY,
        ])
        .args(flags)
        .args(["--", "sh", "-ec", include_str!("agent.sh")]);
    ExampleAgent::spawn(layout, api, &agent, command, &[]).context("starting the runner")
}

async fn await_proposal(
    database: &mut PgConnection,
    number: i32,
    runner: &mut ExampleAgent,
) -> Result<Uuid> {
    let started = Instant::now();
    loop {
        if let Some(turn) = last_turn(database).await?.filter(|it| it.number == number) {
            // A user may have approved it already.
            if matches!(turn.status.as_str(), "AWAITING_APPROVAL" | "DONE") {
                return Ok(turn.id);
            }
            let error = turn.last_error.unwrap_or_default();
            ensure!(
                !turn.is_finished,
                "the issue's task is {}: {error}",
                turn.status
            );
        }
        ensure!(
            started.elapsed() < TIMEOUT,
            "no change was proposed within {TIMEOUT:?}; see: devart logs github\n{}",
            runner.said()
        );
        runner.must_live()?;
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

async fn last_turn(database: &mut PgConnection) -> Result<Option<Turn>> {
    let query = "
        select t.id, (t.payload ->> 'issue_number')::int as number, t.status::text,
               t.finished_at is not null as is_finished, t.last_error::text
        from devart.tasks t
        where starts_with(t.conversation, 'github:' || $1 || '#') and t.payload ->> 'event' = 'work'
        order by t.id desc limit 1";
    Ok(sqlx::query_as(query)
        .bind(REPOSITORY)
        .fetch_optional(database)
        .await?)
}
