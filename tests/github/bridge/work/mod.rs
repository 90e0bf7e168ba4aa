//! From an issue to a pull request, through the real bridge and real git repositories.

mod assignments;
mod campaigns;
mod checkouts;
mod conflicts;
mod crashes;
mod environments;
mod merges;
mod pacing;
mod permissions;
mod pictures;
mod polling;
mod proxy;
mod pull_requests;
mod refusals;
mod replay;
mod requests;
mod turns;

use std::ops::Deref;
use std::time::Duration;

use anyhow::Result;
use serde_json::{Value, json};

use crate::support::github_bridge::GithubBridge;
use crate::support::outbox_rows::expire_leases;
use crate::support::proposals::{Change, Hosted, Turn};
use crate::support::wait::eventually;
use crate::support::{Agent, Database};

pub struct Work {
    bridge: Option<GithubBridge>,
    /// The bridge's further settings.
    settings: Vec<(&'static str, &'static str)>,
    hosted: Hosted,
    agent: Agent,
    db: Database,
}

impl Deref for Work {
    type Target = Hosted;

    fn deref(&self) -> &Hosted {
        &self.hosted
    }
}

impl Work {
    pub async fn create() -> Result<Self> {
        Self::create_with(&[]).await
    }

    pub async fn create_with(settings: &[(&'static str, &'static str)]) -> Result<Self> {
        let mut work = Self::without_bridge(settings).await?;
        work.restart().await?;
        Ok(work)
    }

    /// With a rule that takes assignments, and a bridge that has reported its credential.
    async fn for_assignments(settings: &[(&'static str, &'static str)]) -> Result<Self> {
        let work = Self::create_with(settings).await?;
        work.allow_assignments().await?;
        work.until("select count(*) = 1 from devart_private.github_bridge")
            .await;
        Ok(work)
    }

    async fn without_bridge(settings: &[(&'static str, &'static str)]) -> Result<Self> {
        let db = Database::create().await?;
        let agent = db.agent(&["coding"]).await?;
        let hosted = Hosted::create(&db.url(), agent.id).await?;
        hosted.github.limit_writes(usize::MAX, Duration::ZERO);
        Ok(Self {
            bridge: None,
            settings: settings.to_vec(),
            hosted,
            agent,
            db,
        })
    }

    /// Kills the bridge, and starts another.
    async fn restart(&mut self) -> Result<()> {
        self.bridge = None;
        expire_leases(&self.db.owner).await?;
        self.bridge = Some(self.another_bridge().await?);
        Ok(())
    }

    async fn another_bridge(&self) -> Result<GithubBridge> {
        let mut settings = vec![
            ("RUST_LOG", "info"),
            ("OUTBOX_MAX_ATTEMPTS", "8"),
            ("OUTBOX_POLL_MS", "400"),
            // A listing would get its tokens while a test changes the installation.
            ("GITHUB_REPOSITORIES_INTERVAL_MS", "0"),
        ];
        settings.extend(&self.settings);
        GithubBridge::start_with(&self.db, &self.github.url(), &settings).await
    }

    /// Waits until an SQL expression is true.
    async fn until(&self, condition: &str) {
        eventually(condition, async || {
            (self.read(condition).await.expect(condition) == true).then_some(())
        })
        .await;
    }

    /// A change with a text and a binary file that no other turn has.
    pub fn greeting(&self, turn: &Turn) -> Result<Change> {
        let text = turn.claim.task_id.to_string();
        let binary = format!("\0\0\0\0{text}");
        self.edit(
            turn,
            &[
                ("README.md", "100644", text.as_bytes()),
                ("logo", "100644", binary.as_bytes()),
            ],
        )
    }

    /// Publishes the first turn of a new issue, and begins the turn for a review of it.
    pub async fn second_turn(&self) -> Result<Turn> {
        let first = self.new_issue().await?;
        let proposal = self.publish(&first, &self.greeting(&first)?).await?;
        let comments = json!([{"path": "README.md", "line": 1, "body": "Louder<!-- x -->."}]);
        let number = &proposal["issue"]["pull_number"];
        self.begin(
            "review",
            json!({"number": number, "body": "Almost.", "comments": comments}),
        )
        .await
    }

    async fn checkout_of(&self, turn: &Turn) -> Result<Value> {
        let (task, lease) = (turn.claim.task_id, turn.claim.lease_token);
        self.read(&format!("devart.task_checkout('{task}', '{lease}')"))
            .await
    }

    async fn upload(&self, turn: &Turn, name: &str, text: &str) -> Result<()> {
        let (task, lease) = (turn.claim.task_id, turn.claim.lease_token);
        self.read(&format!(
            "devart.upload_file('{name}', '{text}', null, '{task}', '{lease}')"
        ))
        .await
        .map(drop)
    }

    /// Begins the turn for a writer's comment.
    async fn ask_on(&self, number: u32) -> Result<Turn> {
        self.begin("comment", json!({"number": number, "body": "/devart More"}))
            .await
    }

    fn pulls(&self, turn: &Turn) -> Vec<Value> {
        let seen = self.github.seen();
        let issues = seen
            .as_object()
            .into_iter()
            .flatten()
            .map(|(_, it)| it["issue"].clone());
        issues.filter(|it| it["branch"] == turn.branch).collect()
    }

    fn head(&self, turn: &Turn) -> Option<String> {
        self.git(&["rev-parse", "--verify", &turn.branch]).ok()
    }
}

#[track_caller]
fn assert_has(text: impl ToString, part: &str) {
    let text = text.to_string();
    assert!(text.contains(part), "{part:?} is not in {text}");
}
