//! A dry run and a campaign of a script against shell loops, and how a campaign grows with its repositories.

use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use devart_kit::http_client;
use devart_mocks::github::StandIn;
use devart_tests::support::wait::eventually;
use reqwest::{Client, Method};
use serde_json::{Value, json};
use sqlx::PgPool;
use tokio::io::AsyncWriteExt;
use tokio::process::Command;

use super::create_by_api::{supervisor, token_of};
use super::issues::start_services;
use crate::cluster::BenchCluster;
use crate::compare::{Compared, turns};
use crate::report::Report;

const CONCURRENCY: &str = "4";
const SETUP: &str = "sleep 2";
const SCRIPT: &str = "sed -i s/utcnow/now/ app/clock.py";
const TESTS: &str = "grep -q started app/clock.py";
const COMMITS: u32 = 2000;
const LATENCY: Duration = Duration::from_millis(50);
const GOAL: &str = "! git grep -n utcnow";
/// The goal fails in one of this many repositories.
const RARITY: u32 = 5;
const TIMEOUT: Duration = Duration::from_mins(20);
const ARE_LISTED: &str = "select count(*) > 0 from devart_private.github_repositories";

pub(super) struct Bench<'a> {
    cluster: &'a BenchCluster,
    pool: PgPool,
    client: Client,
    api: &'a str,
    token: String,
    runner_key: String,
}

pub async fn run(cluster: &BenchCluster, count: u32, report: &mut Report) -> Result<()> {
    let github = StandIn::start().await?;
    let names = names(count);
    for (number, name) in (0..).zip(&names) {
        github.act(json!({"action": "push", "repository": name, "files": files(number)}))?;
        github.git_with_input(name, &["fast-import", "--quiet"], history().as_bytes())?;
    }
    let (_bridge, api) = start_services(cluster, &github).await?;
    let bench = Bench::new(cluster, &api.url, ARE_LISTED).await?;
    github.add_latency(LATENCY);
    let url = github.url().replace("://", "://x-access-token:bench@");
    for (script, what, target) in [
        ("", "a dry run", 1.25),
        (SCRIPT, "a script with its tests", 1.5),
    ] {
        let what = format!("{what} over {count} repositories");
        bench
            .compare((&url, &names), script, (&what, target), report)
            .await?;
    }
    Ok(())
}

pub async fn growth(cluster: &BenchCluster, count: u32, report: &mut Report) -> Result<()> {
    let github = StandIn::start().await?;
    github.act(json!({"action": "push", "repository": "acme/first", "files": files(0)}))?;
    let (mut bridge, api) = start_services(cluster, &github).await?;
    let bench = Bench::new(cluster, &api.url, ARE_LISTED).await?;
    // It would replace the list of repositories with the mock's.
    bridge.kill().await?;
    bench.growth([count, 10 * count], report).await
}

pub(super) fn names(count: u32) -> Vec<String> {
    Vec::from_iter((0..count).map(|it| format!("acme/service-{it}")))
}

pub(super) fn files(number: u32) -> Value {
    let call = if number.is_multiple_of(RARITY) {
        "utcnow"
    } else {
        "now"
    };
    json!({
        "README.md": format!("service {number}"), "app/clock.py": format!("started = datetime.{call}()\n"),
        ".github/devart.yml": format!("setup: {SETUP}\nverify:\n  tests: {TESTS}\n"),
    })
}

/// The input of `git fast-import` that adds commits to `main`.
pub(super) fn history() -> String {
    let commit = |number: u32| {
        let parent = if number == 0 {
            "from refs/heads/main^0\n"
        } else {
            ""
        };
        format!(
            "commit refs/heads/main\ncommitter a <a@example.org> {number} +0000\ndata 0\n{parent}\
             M 100644 inline notes/{}\ndata 5\n{number:04}\n\n",
            number % 50
        )
    };
    (0..COMMITS).map(commit).collect()
}

/// Returns its seconds, and the number of repositories in which the goal failed.
async fn shell_loop(url: &str, names: &[String], script: &str) -> Result<(f64, usize)> {
    let started = Instant::now();
    let mut child = Command::new("sh")
        .arg(concat!(env!("CARGO_MANIFEST_DIR"), "/campaign_loop.sh"))
        .envs([("GITHUB", url), ("CONCURRENCY", CONCURRENCY)])
        .envs([
            ("SETUP", SETUP),
            ("GOAL", GOAL),
            ("SCRIPT", script),
            ("TESTS", TESTS),
        ])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()?;
    let mut input = child.stdin.take().context("no input")?;
    input.write_all(names.join("\n").as_bytes()).await?;
    drop(input);
    let output = child.wait_with_output().await?;
    ensure!(output.status.success(), "the shell loop failed");
    let needed = String::from_utf8_lossy(&output.stdout).lines().count();
    Ok((started.elapsed().as_secs_f64(), needed))
}

impl<'a> Bench<'a> {
    /// Registers a runner and a rule, and waits until the repositories are known.
    pub(super) async fn new(
        cluster: &'a BenchCluster,
        api: &'a str,
        are_known: &str,
    ) -> Result<Self> {
        let (agent, runner_key) = cluster.register_agent("coder")?;
        cluster.sql(&format!(
            "update devart.agents set capabilities = '{{coding}}' where id = '{agent}';
             select devart.set_github_rule('*', 'work', null, '{{coding}}', assignable => true)"
        ))?;
        eventually(are_known, async || {
            (cluster.sql(are_known).ok()? == "t").then_some(())
        })
        .await;
        Ok(Self {
            cluster,
            pool: PgPool::connect(&cluster.url()).await?,
            client: http_client::local().build()?,
            api,
            token: token_of(&supervisor(cluster)?)?,
            runner_key,
        })
    }

    /// A dry run against a shell loop that clones these repositories from below `url`.
    pub(super) async fn compare(
        &self,
        (url, names): (&str, &[String]),
        script: &str,
        (what, target): (&str, f64),
        report: &mut Report,
    ) -> Result<()> {
        let mut seconds = [Vec::new(), Vec::new()];
        for turn in turns(3) {
            let (elapsed, needed) = match turn {
                0 => shell_loop(url, names, script).await?,
                _ => self.dry_run(script).await?,
            };
            let expected = names.len().div_ceil(RARITY as usize);
            ensure!(
                needed == expected,
                "the goal failed in {needed}, and not in {expected}"
            );
            seconds[turn].push(elapsed);
        }
        let compared = Compared::of(&seconds[0], &seconds[1]);
        report.judge(
            &format!("{what}, {CONCURRENCY} at a time"),
            format!(
                "{:.1} s, {} a shell loop's {:.1} s",
                compared.devart,
                compared.text_as_factor(),
                compared.bare
            ),
            &format!("at most {target} times"),
            compared.ratio() <= target,
        );
        Ok(())
    }

    /// As [`shell_loop`]. The time includes the start of a runner, whose cache is empty.
    async fn dry_run(&self, script: &str) -> Result<(f64, usize)> {
        let workflow = self.apply("acme", true, script).await?;
        let (home, started) = (tempfile::tempdir()?, Instant::now());
        let _runner = Command::new(std::env::current_exe()?.with_file_name("devart"))
            .args(["agent", "run", "--capability=coding", "--allow-untrusted"])
            .args(["--concurrency", CONCURRENCY])
            .env("DEVART_API_URL", self.api)
            .env("DEVART_API_KEY", &self.runner_key)
            .env("XDG_CACHE_HOME", home.path())
            .stdout(Stdio::null())
            .kill_on_drop(true)
            .spawn()?;
        let run = self.trigger(&workflow).await?;
        let has_ended = "select status <> 'RUNNING' from devart.workflow_runs where id = $1::uuid";
        self.until(has_ended, &run).await?;
        let seconds = started.elapsed().as_secs_f64();
        let rows = self.rows(&run).await?;
        if let Some(row) = rows.iter().find(|it| it["status"] != "DONE") {
            bail!("an assignment has not succeeded: {row}");
        }
        let needed = rows.iter().filter(|it| it["outcome"] == "needed");
        Ok((seconds, needed.count()))
    }

    /// No runner is online, so these repositories need to exist only in the database's list.
    async fn growth(&self, sizes: [u32; 2], report: &mut Report) -> Result<()> {
        let [few, many] = sizes;
        let (mut starts, mut reads) = ([Vec::new(), Vec::new()], [Vec::new(), Vec::new()]);
        for (round, turn) in turns(3).enumerate() {
            let (owner, size) = (format!("owner-{round}"), sizes[turn]);
            self.cluster.sql(&format!(
                "select devart_private.report_repositories(jsonb_agg(jsonb_build_object(
                    'id', {round}e6::bigint + n, 'name', '{owner}/service-' || n)))
                 from generate_series(1, {size}) n;
                 -- Otherwise each run waits for a newer list.
                 update devart_private.github_bridge set listing_began_at = 'infinity'"
            ))?;
            let workflow = self.apply(&owner, false, "").await?;
            let started = Instant::now();
            let run = self.trigger(&workflow).await?;
            let has_all_or_failed = format!(
                "select status = 'FAILED' or {size} = (
                     select count(*) from devart.tasks
                     where workflow_run_id = r.id and parent_task_id is null)
                 from devart.workflow_runs r where id = $1::uuid"
            );
            self.until(&has_all_or_failed, &run).await?;
            starts[turn].push(started.elapsed().as_secs_f64());
            self.rows(&run).await?;
            let started = Instant::now();
            let rows = self.rows(&run).await?.len();
            reads[turn].push(started.elapsed().as_secs_f64());
            ensure!(rows == size as usize, "{rows} rows for {size} repositories");
            let cancel = format!("workflow-runs/{run}/cancel");
            self.send(Method::POST, &cancel, Some(json!({}))).await?;
        }
        for (what, seconds) in [("starting", starts), ("loading the table of", reads)] {
            let compared = Compared::of(&seconds[0], &seconds[1]);
            report.judge(
                &format!("{what} a campaign over {many} repositories"),
                format!(
                    "{:.0} ms, {} that for {few}",
                    compared.devart * 1000.0,
                    compared.text_as_factor()
                ),
                "at most 10 times",
                compared.ratio() <= 10.0,
            );
        }
        Ok(())
    }

    /// Stores a campaign over an owner's repositories, as `devart assign` does.
    async fn apply(&self, owner: &str, is_dry_run: bool, script: &str) -> Result<String> {
        let assign = json!({
            "repositories": {"match": [format!("{owner}/*")]}, "prompt": "Replace utcnow()",
            "goal": GOAL, "dry_run": is_dry_run, "script": Some(script).filter(|it| !it.is_empty()),
        });
        let most = (!is_dry_run).then_some(10);
        let template = json!({"key": "change", "max_parallel": most, "assign": assign});
        let definition = json!({"name": owner, "templates": [template]});
        self.create("workflows", definition).await
    }

    async fn trigger(&self, workflow: &str) -> Result<String> {
        let path = format!("workflows/{workflow}/trigger");
        self.create(&path, json!({})).await
    }

    async fn create(&self, path: &str, body: Value) -> Result<String> {
        let mut created = self.send(Method::POST, path, Some(body)).await?;
        Ok(serde_json::from_value(created["id"].take())?)
    }

    async fn rows(&self, run: &str) -> Result<Vec<Value>> {
        let path = format!("workflow-runs/{run}/campaign");
        match self.send(Method::GET, &path, None).await?["assignments"].take() {
            Value::Array(rows) => Ok(rows),
            other => bail!("the assignments are {other}"),
        }
    }

    async fn send(&self, method: Method, path: &str, body: Option<Value>) -> Result<Value> {
        let url = format!("{}/api/{path}", self.api);
        let mut request = self.client.request(method, url).bearer_auth(&self.token);
        if let Some(body) = body {
            request = request.json(&body);
        }
        let response = request.send().await?;
        let (status, text) = (response.status(), response.text().await?);
        ensure!(status.is_success(), "{path} returned {status}: {text}");
        Ok(serde_json::from_str(&text)?)
    }

    /// Waits for a condition on a run. It looks less often as time passes, and so takes little CPU.
    async fn until(&self, condition: &str, run: &str) -> Result<()> {
        let started = Instant::now();
        loop {
            let query = sqlx::query_scalar(sqlx::AssertSqlSafe(condition)).bind(run);
            if query.fetch_one(&self.pool).await? {
                return Ok(());
            }
            ensure!(started.elapsed() < TIMEOUT, "timed out: {condition}");
            tokio::time::sleep((started.elapsed() / 100).max(Duration::from_millis(5))).await;
        }
    }
}
