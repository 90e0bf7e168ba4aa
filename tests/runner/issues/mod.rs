//! From an issue to a pull request, with the real API, bridge and runner, and the GitHub mock.

mod checkouts;
mod crashes;
mod environments;
mod merges;
mod texts;
mod to_a_merge;
mod turns;
mod verdicts;
mod verification;

use anyhow::{Context, Result};
use devart_mocks::github::StandIn;
use devart_stack::ports;
use serde_json::{Value, json};
use tokio::process::Child;
use uuid::Uuid;

use super::World;
use crate::support::api::WEBHOOK_SECRET;
use crate::support::cli::{self, Folder};
use crate::support::github::{deliver_event, sign, topics};
use crate::support::github_bridge::GithubBridge;
use crate::support::queue;
use crate::support::wait::eventually;

const REPOSITORY: &str = "acme/app";
const ISOLATION: &str = if cfg!(no_namespaces) {
    "--allow-untrusted"
} else {
    "--sandbox"
};

/// A repository with the file `code`, and a rule for work on its issues.
pub struct Team {
    bridge: Option<GithubBridge>,
    bind: String,
    pub github: StandIn,
    pub world: World,
}

impl Team {
    pub async fn start() -> Result<Self> {
        let bind = format!("127.0.0.1:{}", ports::any_free()?);
        let url = format!("http://{bind}");
        let world =
            World::start_in(Folder::new()?, &[], &[("API_GITHUB_BRIDGE_URL", &url)]).await?;
        world.db.set("outbox_topics", json!(topics())).await?;
        let mut team = Self {
            bridge: None,
            bind,
            github: StandIn::start().await?,
            world,
        };
        team.start_bridge()?;
        team.as_operator("github rules set acme/* --event work --capability coding --budget 5")?;
        team.push("main", json!({"code": "bug\n"})).await?;
        Ok(team)
    }

    /// Every bridge has the same address, which the API knows.
    fn start_bridge(&mut self) -> Result<()> {
        let database = self.world.db.bridge_url("github");
        let variables = [("BRIDGE_BIND", self.bind.as_str()), ("RUST_LOG", "warn")];
        self.bridge = Some(GithubBridge::launch(
            &database,
            &self.github.url(),
            &variables,
        )?);
        Ok(())
    }

    fn run(&self, options: &[&str], script: &str) -> Result<Child> {
        self.world.run(
            &[&[ISOLATION], options].concat(),
            &format!("set -e\n{script}"),
        )
    }

    /// Acts on GitHub, delivers the webhook twice, and returns its payload.
    pub async fn act(&self, mut action: Value) -> Result<Value> {
        if action["repository"].is_null() {
            action["repository"] = json!(REPOSITORY);
        }
        let mut webhook = self.github.act(action)?;
        let (id, body) = (Uuid::new_v4().to_string(), webhook["payload"].to_string());
        let event = webhook["event"].as_str().context("an event")?;
        for _ in 0..2 {
            let signature = Some(sign(WEBHOOK_SECRET, &body)?);
            let response = deliver_event(&self.world.api, event, &id, &body, signature).await?;
            assert!(response.status < 300, "{}", response.text);
        }
        Ok(webhook["payload"].take())
    }

    pub async fn push(&self, branch: &str, files: Value) -> Result<Value> {
        self.act(json!({"action": "push", "branch": branch, "files": files}))
            .await
    }

    /// Opens an issue and labels it.
    pub async fn label(&self, body: &str) -> Result<()> {
        let opened = self
            .act(json!({"action": "open_issue", "title": "Fix the bug", "body": body}))
            .await?;
        self.act(json!({"action": "label", "number": opened["issue"]["number"]}))
            .await
            .map(drop)
    }

    /// Waits for the task with this number, counted from 1.
    pub async fn task(&self, number: i32) -> Uuid {
        eventually("the task exists", async || {
            let query =
                sqlx::query_scalar("select id from devart.tasks order by id offset $1 - 1 limit 1");
            query
                .bind(number)
                .fetch_one(&self.world.db.owner)
                .await
                .ok()
        })
        .await
    }

    /// Skips the delays of a requeued task, and fails at once if it ends otherwise.
    async fn reaches(&self, id: Uuid, status: &str) -> queue::Task {
        eventually(&format!("the task is {status}"), async || {
            let task = queue::task(&self.world.db.owner, id).await.ok()?;
            if task.status == status {
                return Some(task);
            }
            assert!(
                task.finished_at.is_none(),
                "{task:?} {:?}",
                self.world.log(id).await
            );
            if task.status == "SCHEDULED" {
                queue::make_due(&self.world.db.owner, id).await.ok()?;
            }
            None
        })
        .await
    }

    /// Waits until the task's proposal is in the inbox, and returns the approval's id.
    pub async fn approval(&self, id: Uuid) -> Result<Uuid> {
        self.reaches(id, "AWAITING_APPROVAL").await;
        let query = "select id from devart.approvals where subject_id = $1 and status = 'PENDING'";
        Ok(sqlx::query_scalar(query)
            .bind(id)
            .fetch_one(&self.world.db.owner)
            .await?)
    }

    /// Waits until the task's proposal is in the inbox, and returns it.
    pub async fn proposal(&self, id: Uuid) -> Result<Value> {
        let query = "select id from devart_private.proposals where approval_id = $1";
        let query = sqlx::query_scalar(query).bind(self.approval(id).await?);
        let proposal: Uuid = query.fetch_one(&self.world.db.owner).await?;
        Ok(self
            .world
            .admin
            .get(&format!("/api/proposals/{proposal}"))
            .await?
            .expect(200))
    }

    /// Approves the task's proposal, and returns the task's result.
    pub async fn publish(&self, id: Uuid) -> Result<Value> {
        self.approval(id).await?;
        assert_eq!(self.world.approve().await?, 1);
        self.reaches(id, "DONE").await.result.context("a result")
    }

    /// Fails unless there is exactly one.
    fn branch(&self) -> Result<String> {
        let arguments = [
            "for-each-ref",
            "--format=%(refname:short)",
            "refs/heads/devart",
        ];
        let names = self.github.git(REPOSITORY, &arguments)?;
        assert_eq!(names.lines().count(), 1, "{names}");
        Ok(names)
    }

    /// Runs git on GitHub's repository. `BRANCH` stands for the issue's.
    pub fn git(&self, line: &str) -> Result<String> {
        let line = line.replace("BRANCH", &self.branch()?);
        self.github
            .git(REPOSITORY, &Vec::from_iter(line.split(' ')))
    }

    pub fn pull_requests(&self) -> Vec<Value> {
        let seen = self.github.seen();
        let all = seen
            .as_object()
            .into_iter()
            .flatten()
            .map(|it| &it.1["issue"]);
        all.filter(|it| it["branch"].is_string()).cloned().collect()
    }

    /// The output of `devart` in a clone.
    fn as_operator(&self, line: &str) -> Result<String> {
        Ok(
            cli::in_clone(&self.world.db, &Vec::from_iter(line.split(' ')))?
                .ok()
                .stdout,
        )
    }

    /// The output of `devart` through the API.
    async fn as_user(&self, line: &str) -> Result<String> {
        let token = self
            .world
            .db
            .person("admin")
            .await?
            .token()
            .context("a token")?;
        let mut command =
            cli::without_database(&self.world.folder, &Vec::from_iter(line.split(' ')))?;
        command
            .env("DEVART_API_URL", &self.world.api.url)
            .env("DEVART_TOKEN", token);
        Ok(cli::run(&mut command)?.ok().stdout)
    }
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no {part:?} in {text}");
    }
}
