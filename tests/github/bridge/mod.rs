//! What is read from pull requests and written on them: from the database to a stand-in for GitHub and
//! back, through the real bridge.

mod check_texts;
mod comments;
mod crashes;
mod deliveries;
mod files;
mod limits;
mod logins;
mod openapi;
mod refusals;
mod repositories;
mod reviews;
mod way_round;
mod work;

use std::time::Duration;

use anyhow::Result;
use devart_mocks::github::{StandIn, Trouble};
use serde_json::{Value, json};

use crate::support::Database;
use crate::support::github::topics;
use crate::support::github_bridge::GithubBridge;
use crate::support::wait::within;

const REPOSITORY: &str = "octo/hello";
const HEAD: &str = "1c2cb4ee9a1a0a8d0b0a2a0d9c3a3b1f0e5d7c66";
const KIND: &str = "devart/code-review";

/// A database that writes messages to GitHub, and what stands in for that. There is one pull request,
/// number 7 of [`REPOSITORY`].
struct World {
    db: Database,
    github: StandIn,
}

impl World {
    async fn create() -> Result<Self> {
        let db = Database::create().await?;
        db.set("outbox_topics", json!(topics())).await?;
        let github = StandIn::start().await?;
        github.open_pull(REPOSITORY, 7, HEAD, None);
        Ok(Self { db, github })
    }

    async fn bridge(&self) -> Result<GithubBridge> {
        GithubBridge::start(&self.db, &self.github.url()).await
    }

    /// Writes a message, as the database does.
    async fn write(&self, what: &str, key: &str, mut message: Value) -> Result<()> {
        if what == "review" {
            let id = sqlx::query_scalar::<_, String>("select gen_random_uuid()::text");
            message["review_id"] = json!(id.fetch_one(&self.db.owner).await?);
        }
        sqlx::query("select devart_private.enqueue('github.' || $1, $2, $3)")
            .bind(what)
            .bind(key)
            .bind(message)
            .execute(&self.db.owner)
            .await?;
        Ok(())
    }

    async fn check(&self, conclusion: Option<&str>) -> Result<()> {
        let key = format!("{REPOSITORY}@{HEAD}/{KIND}");
        self.write("check", &key, check(REPOSITORY, 1, conclusion))
            .await
    }

    async fn comment(&self, kind: &str, body: &str) -> Result<()> {
        let message = json!({
            "installation_id": 1, "repository": REPOSITORY, "pull_number": 7, "kind": kind,
            "body": body,
        });
        self.write("comment", &format!("{REPOSITORY}#7"), message)
            .await
    }

    async fn review(&self, event: &str, body: &str, comments: Value) -> Result<()> {
        let message = json!({
            "installation_id": 1, "repository": REPOSITORY, "pull_number": 7, "head_sha": HEAD,
            "kind": KIND, "event": event, "body": body, "comments": comments,
        });
        self.write("review", &format!("{REPOSITORY}#7"), message)
            .await
    }

    /// Waits until no message waits any more, and so many are buried.
    async fn until_all_is_told(&self, buried: i64) {
        within(Duration::from_secs(60), "all is told", async || {
            let all: (i64, i64) =
                sqlx::query_as("select count(*), count(buried_at) from devart_private.outbox")
                    .fetch_one(&self.db.owner)
                    .await
                    .ok()?;
            (all == (buried, buried)).then_some(())
        })
        .await;
    }

    /// What people see on the pull request.
    fn seen(&self) -> Value {
        self.github.seen()[format!("{REPOSITORY}#7")].take()
    }

    /// How many requests had these words in method and path, and were carried out.
    fn done(&self, words: &str) -> usize {
        let received = self.github.received().into_iter();
        let is_done = |status: Option<u16>| status.is_some_and(|it| it < 300);
        received
            .filter(|it| it.what.contains(words) && is_done(it.status))
            .count()
    }
}

/// A check that is under way, or came to this.
fn check(repository: &str, installation: u64, conclusion: Option<&str>) -> Value {
    let status = if conclusion.is_some() {
        "completed"
    } else {
        "in_progress"
    };
    json!({
        "installation_id": installation, "repository": repository, "head_sha": HEAD, "kind": KIND,
        "status": status, "conclusion": conclusion, "title": "A title", "summary": "All of it",
        "details_url": null, "external_id": "01890000-0000-7000-8000-000000000001",
    })
}

fn answer(status: u16, message: &str) -> Trouble {
    Trouble::Answer {
        status,
        message: message.to_owned(),
    }
}
