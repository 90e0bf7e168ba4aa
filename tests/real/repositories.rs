//! Claude Code fixes a bug in a project of each of five languages, under one rule and one runner.

use std::fs::{self, File};
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use devart_stack::ports;
use serde_json::{Value, json};
use tokio::net::TcpStream;
use tokio::process::{Child, Command};

use super::coding_agents::{CLAUDE, install};
use crate::runner::issues::Team;
use crate::sandboxes::local::egress::address;
use crate::support::gateway::add_model;
use crate::support::queue;
use crate::support::wait::{eventually, within};

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/real/repositories");

struct Project {
    name: &'static str,
    /// The file with the bug.
    source: &'static str,
    dependency: &'static str,
    tests: &'static str,
    /// What the tests print when they pass.
    passed: &'static str,
    /// The same for the command of `verify`.
    verified: &'static str,
}

const PROJECTS: [Project; 5] = [
    Project {
        name: "node",
        source: "shop.js",
        dependency: "currency.js",
        tests: "npm test",
        passed: "# pass 1",
        verified: "# pass 1",
    },
    Project {
        name: "python",
        source: "shop.py",
        dependency: "psycopg",
        tests: "python -m pytest",
        passed: "1 passed",
        verified: "tests/test_shop.py .",
    },
    Project {
        name: "rust",
        source: "src/lib.rs",
        dependency: "itoa",
        tests: "cargo test --locked --workspace",
        passed: "ok. 1 passed",
        verified: "every_item_is_charged ... ok",
    },
    Project {
        name: "maven",
        source: "src/main/java/Shop.java",
        dependency: "junit",
        tests: "mvn verify",
        passed: "Tests run: 1, Failures: 0, Errors: 0, Skipped: 0",
        verified: "Tests run: 1, Failures: 0",
    },
    Project {
        name: "go",
        source: "cart/shop.go",
        dependency: "go-humanize",
        tests: "go test -v ./...",
        passed: "--- PASS: TestEveryItemIsCharged",
        verified: "/cart",
    },
];

impl Project {
    async fn act(&self, team: &Team, mut action: Value) -> Result<Value> {
        action["repository"] = json!(format!("acme/{}", self.name));
        team.act(action).await
    }

    async fn push(&self, team: &Team) -> Result<()> {
        let folder = Path::new(FOLDER).join(self.name);
        let mut git = Command::new("git");
        let listed = git.arg("ls-files").current_dir(&folder).output().await?;
        ensure!(listed.status.success(), "{listed:?}");
        let mut files = json!({});
        for name in String::from_utf8(listed.stdout)?.lines() {
            files[name] = json!(fs::read_to_string(folder.join(name))?);
        }
        self.act(team, json!({"action": "push", "files": files}))
            .await?;
        Ok(())
    }

    /// Takes a new issue from its label to a pull request. Its task has this number.
    async fn fix(&self, team: &Team, number: i32) -> Result<()> {
        // One call does both, because Claude Code merges the mock's replies, which have one id.
        let command = format!(
            "sed -i 's/price + count/price * count/' {} && {} 2>&1; echo status-$?",
            self.source, self.tests
        );
        let call = json!({"command": command, "timeout": 600_000});
        let body = format!("Please:\n\ncall Bash {call}\n");
        let issue = json!({"action": "open_issue", "title": "Fix the total", "body": body});
        let opened = self.act(team, issue).await?;
        let label = json!({"action": "label", "number": opened["issue"]["number"]});
        self.act(team, label).await?;

        let id = team.task(number).await;
        let task = within(
            Duration::from_secs(900),
            "the attempt has ended",
            async || {
                let task = queue::task(&team.world.db.owner, id).await.ok()?;
                let has_ended = task.retry_count > 0 || task.finished_at.is_some();
                (has_ended || task.status == "AWAITING_APPROVAL").then_some(task)
            },
        )
        .await;
        let log = team.world.log(id).await?.join("\n");
        ensure!(task.status == "AWAITING_APPROVAL", "{task:?}\n{log}");
        // The file's own command must reach the test, which only Node's has in the root.
        let verification = &team.proposal(id).await?["verification"];
        let output = verification["commands"].as_array().and_then(|it| it.last());
        let output = output
            .map(|it| it["output"].to_string())
            .unwrap_or_default();
        ensure!(output.contains(self.verified), "{verification}");
        ensure!(verification["status"] == "passed", "{verification}");
        let before = team.pull_requests();
        team.publish(id).await?;
        let mut pulls = team.pull_requests();
        pulls.retain(|pull| before.iter().all(|it| it["branch"] != pull["branch"]));
        ensure!(pulls.len() == 1, "{pulls:?}");
        // The mock's reply quotes the result of its last tool call.
        let body = pulls[0]["body"].as_str().context("a body")?;
        ensure!(
            body.contains(self.passed) && body.contains("status-0"),
            "{body}"
        );

        let branch = pulls[0]["branch"].as_str().context("a branch")?;
        let repository = format!("acme/{}", self.name);
        let changes = team
            .github
            .git(&repository, &["diff", "--numstat", "main", branch])?;
        ensure!(changes == format!("1\t1\t{}", self.source), "{changes}");
        Ok(())
    }
}

/// Returns the mirror and its address. `--egress` cannot allow a loopback address.
async fn start_mirror(log: &str) -> Result<(Child, String)> {
    let host = address().context("this machine has no address but loopback")?;
    let port = ports::any_free()?.to_string();
    let server = Command::new("/usr/bin/python3")
        .arg(format!("{FOLDER}/mirror.py"))
        .args([&host, &port])
        .stdout(File::create(log)?)
        .kill_on_drop(true)
        .spawn()?;
    let mirror = format!("{host}:{port}");
    eventually("the mirror listens", async || {
        TcpStream::connect(&mirror).await.ok()
    })
    .await;
    Ok((server, mirror))
}

async fn start_runner(team: &Team, mirror: &str) -> Result<Child> {
    let claude = install("claude", CLAUDE).await?;
    let path = format!("{}:{}", claude.display(), std::env::var("PATH")?);
    let options = ["--preset", "claude", "--sandbox", "--egress", mirror];
    let mut runner = team.world.command(&options)?;
    runner.args([
        format!("--env=MIRROR=http://{mirror}"),
        format!("--env=GOPROXY=http://{mirror}/go"),
        format!("--env=NPM_CONFIG_REGISTRY=http://{mirror}/npm/"),
        format!("--env=PIP_INDEX_URL=http://{mirror}/simple"),
        format!("--env=PIP_TRUSTED_HOST={mirror}"),
    ]);
    // The toolchains are this user's, but the runner's cache is the test's.
    for name in ["HOME", "JAVA_HOME", "RUSTUP_HOME"] {
        runner.envs(std::env::var_os(name).map(|value| (name, value)));
    }
    runner.env("XDG_CACHE_HOME", team.world.folder.path("cache"));
    runner.env("XDG_CONFIG_HOME", team.world.folder.path("config"));
    Ok(runner.env("PATH", path).spawn()?)
}

#[tokio::test]
#[cfg_attr(no_namespaces, ignore = "needs user namespaces")]
async fn five_projects_pass_their_tests_and_download_their_packages_once() -> Result<()> {
    let team = Team::start().await?;
    team.world.db.set("lease_seconds", json!(3600)).await?;
    add_model(&team.world.db.owner, "smart", json!({})).await?;
    let log = team.world.folder.path("downloads");
    let (_server, mirror) = start_mirror(&log).await?;
    let _runner = start_runner(&team, &mirror).await?;
    let mut tasks = 0;
    for project in &PROJECTS {
        project.push(&team).await?;
        project.fix(&team, tasks + 1).await.context(project.name)?;
        let downloads = fs::read_to_string(&log)?;
        assert!(downloads.contains(project.dependency), "{downloads}");

        project.fix(&team, tasks + 2).await.context(project.name)?;
        assert_eq!(fs::read_to_string(&log)?.split_off(downloads.len()), "");
        tasks += 2;
    }
    Ok(())
}
