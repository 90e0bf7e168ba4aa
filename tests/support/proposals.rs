//! A repository on the GitHub mock under a work rule, and an agent that proposes through SQL.

use anyhow::{Context, Result};
use devart_mocks::github::StandIn;
use serde_json::{Value, json};
use sqlx::{AssertSqlSafe, PgPool};
use uuid::Uuid;

use super::github::topics;
use super::maintenance::maintain;
use super::queue::{self, Claim};
use super::wait::within;

pub const APP: &str = "acme/app";
/// The agent's own objects, which reach [`APP`] only through the bridge.
pub const CLONE: &str = "agent/clone";

/// A path, a mode and a content. The mode `0` deletes the file.
pub type File<'a> = (&'a str, &'a str, &'a [u8]);

pub struct Hosted {
    pub github: StandIn,
    pub pool: PgPool,
    agent: Uuid,
}

pub struct Turn {
    pub claim: Claim,
    pub parent: String,
    pub branch: String,
}

pub struct Change {
    pub tree: String,
    pub files: Vec<Value>,
    pub blobs: Vec<u8>,
}

impl Hosted {
    /// The agent needs the capability `coding`. Proposals need no approval.
    pub async fn create(database_url: &str, agent: Uuid) -> Result<Self> {
        let pool = PgPool::connect(database_url).await?;
        let it = Self {
            github: StandIn::start().await?,
            pool,
            agent,
        };
        for repository in [APP, CLONE] {
            let files = json!({"README.md": "Hello\n", "src/a": "a\n", "src/b": "b\n"});
            it.github
                .act(json!({"action": "push", "repository": repository, "files": files}))?;
        }
        sqlx::query("select devart.set_setting('outbox_topics', $1)")
            .bind(json!(topics()))
            .execute(&it.pool)
            .await?;
        it.read(
            "devart.set_github_rule('acme/*', 'work', null, '{coding}', needs_approval => false)",
        )
        .await?;
        Ok(it)
    }

    /// The value of an SQL expression.
    pub async fn read(&self, sql: &str) -> Result<Value> {
        let sql = AssertSqlSafe(format!("select coalesce(to_jsonb(({sql})), 'null')"));
        Ok(sqlx::query_scalar(sql).fetch_one(&self.pool).await?)
    }

    pub fn git(&self, arguments: &[&str]) -> Result<String> {
        self.github.git(APP, arguments)
    }

    /// Acts on GitHub without delivering the webhook.
    pub fn act(&self, action: &str, mut fields: Value) -> Result<Value> {
        fields["action"] = json!(action);
        fields["repository"] = json!(APP);
        self.github.act(fields)
    }

    /// Delivers a webhook twice, waits for the bridge, and returns the first delivery's row.
    pub async fn deliver(&self, webhook: Value) -> Result<Value> {
        let id = Uuid::new_v4();
        for id in [id, Uuid::new_v4()] {
            sqlx::query("select devart_private.receive_github_delivery($1::text, $2, $3)")
                .bind(id)
                .bind(webhook["event"].as_str())
                .bind(&webhook["payload"])
                .execute(&self.pool)
                .await?;
        }
        self.settle().await;
        self.read(&format!(
            "select d from devart_private.webhook_deliveries d where delivery_id = '{id}'"
        ))
        .await
    }

    /// Waits until the bridge has handled every message.
    pub async fn settle(&self) {
        let waiting = "select count(*) from devart_private.outbox where buried_at is null";
        // The mock runs git for each of up to 500 files.
        let timeout = std::time::Duration::from_secs(600);
        within(timeout, "the outbox is empty", async || {
            (self.read(waiting).await.ok()? == 0).then_some(())
        })
        .await;
    }

    /// Opens and labels an issue, and begins its turn.
    pub async fn new_issue(&self) -> Result<Turn> {
        let opened = self.act("open_issue", json!({"title": "Greet", "body": "Please."}))?;
        self.begin(
            "label",
            json!({"number": opened["payload"]["issue"]["number"]}),
        )
        .await
    }

    /// Lets the work rule take assignments.
    pub async fn allow_assignments(&self) -> Result<()> {
        let rule = "devart.set_github_rule('acme/*', 'work', null, '{coding}',
            needs_approval => false, assignable => true)";
        self.read(rule).await.map(drop)
    }

    /// Calls `devart.assign` with these arguments in SQL. Returns the assignment's id, and begins
    /// its first turn.
    pub async fn assign(&self, arguments: &str) -> Result<(Uuid, Turn)> {
        let id = self
            .read(&format!("devart.assign({arguments}) ->> 'id'"))
            .await?;
        let id = serde_json::from_value(id)?;
        let turn = self.assignment(id).await?["turns"][0]["task_id"].take();
        Ok((id, self.claim(serde_json::from_value(turn)?).await?))
    }

    /// An assignment after maintenance, which starts and ends it.
    pub async fn assignment(&self, id: Uuid) -> Result<Value> {
        maintain(&mut *self.pool.acquire().await?).await?;
        self.read(&format!("devart.assignment('{id}')")).await
    }

    /// Claims the turn that an action starts, and gets its checkout.
    pub async fn begin(&self, action: &str, fields: Value) -> Result<Turn> {
        let delivery = self.deliver(self.act(action, fields)?).await?;
        let task = delivery["task_id"]
            .as_str()
            .with_context(|| delivery["reason"].to_string())?
            .parse()?;
        self.claim(task).await
    }

    pub async fn claim(&self, task: Uuid) -> Result<Turn> {
        let claim = queue::start(&self.pool, task, self.agent)
            .await?
            .context("no claim")?;
        let checkout = format!("devart.task_checkout('{task}', '{}')", claim.lease_token);
        self.read(&checkout).await?;
        self.settle().await;
        let error = queue::task(&self.pool, task)
            .await?
            .last_error
            .unwrap_or_default();
        let checkout = self.read(&checkout).await.context(error)?;
        let text = |name: &str| {
            checkout[name]
                .as_str()
                .map(str::to_owned)
                .context("no checkout")
        };
        Ok(Turn {
            claim,
            parent: text("commit")?,
            branch: text("branch")?,
        })
    }

    /// Copies a tree and its files to another repository.
    pub fn copy(&self, from: &str, to: &str, tree: &str) -> Result<()> {
        let pack = ["pack-objects", "--revs", "--stdout", "--window=0"];
        let pack = self
            .github
            .git_with_input(from, &pack, format!("{tree}\n").as_bytes())?;
        self.github
            .git_with_input(to, &["index-pack", "--stdin"], &pack)
            .map(drop)
    }

    pub fn tree_of(&self, commit: &str) -> Result<String> {
        self.git(&["rev-parse", &format!("{commit}^{{tree}}")])
    }

    pub fn edit(&self, turn: &Turn, files: &[File]) -> Result<Change> {
        let git =
            |arguments: &[&str], input: &[u8]| self.github.git_with_input(CLONE, arguments, input);
        let base = self.tree_of(&turn.parent)?;
        self.copy(APP, CLONE, &base)?;
        git(&["read-tree", &base], b"")?;
        let mut entries = String::new();
        for (path, mode, content) in files {
            let blob = String::from_utf8(git(&["hash-object", "-w", "--stdin"], content)?)?;
            entries += &format!("{mode} {}\t{path}\0", blob.trim());
        }
        git(&["update-index", "-z", "--index-info"], entries.as_bytes())?;
        self.change(&base, &self.github.git(CLONE, &["write-tree"])?)
    }

    /// The change between two trees of [`CLONE`].
    pub fn change(&self, base: &str, tree: &str) -> Result<Change> {
        let listed = self
            .github
            .git(CLONE, &["diff-tree", "-r", "-z", base, tree])?;
        let (mut files, mut ids) = (Vec::new(), String::new());
        for pair in Vec::from_iter(listed.split('\0')).as_chunks::<2>().0 {
            let (about, path) = (Vec::from_iter(pair[0].split(' ')), pair[1]);
            if about[4] == "D" {
                files.push(json!({"path": path}));
            } else {
                files.push(json!({"path": path, "mode": about[1], "blob": about[3]}));
                ids += &format!("{}\n", about[3]);
            }
        }
        let blobs = self
            .github
            .git_with_input(CLONE, &["cat-file", "--batch"], ids.as_bytes())?;
        Ok(Change {
            tree: tree.to_owned(),
            files,
            blobs,
        })
    }

    /// Returns the proposal's id without waiting for the bridge.
    pub async fn propose(&self, turn: &Turn, change: &Change) -> Result<String> {
        self.propose_with(turn, change, "body => 'Done.'").await
    }

    /// Like [`Self::propose`], with these optional arguments in SQL.
    pub async fn propose_with(
        &self,
        turn: &Turn,
        change: &Change,
        arguments: &str,
    ) -> Result<String> {
        let Claim {
            task_id,
            lease_token,
            ..
        } = turn.claim;
        sqlx::query("select devart.upload_file('proposal.blobs', $1, null, $2, $3)")
            .bind(&change.blobs)
            .bind(task_id)
            .bind(lease_token)
            .execute(&self.pool)
            .await?;
        let propose = sqlx::query_scalar(AssertSqlSafe(format!(
            "select devart.propose_change($1, $2, $3, $4, $5, {arguments}) ->> 'id'"
        )))
        .bind(task_id)
        .bind(lease_token)
        .bind(&turn.parent)
        .bind(&change.tree)
        .bind(json!(change.files));
        Ok(propose.fetch_one(&self.pool).await?)
    }

    /// The proposal, once the bridge has nothing more to do.
    pub async fn outcome(&self, proposal: &str) -> Result<Value> {
        self.settle().await;
        self.read(&format!("devart.proposal('{proposal}')")).await
    }

    /// Proposes a change, and checks that it becomes one commit with git's own tree id.
    pub async fn publish(&self, turn: &Turn, change: &Change) -> Result<Value> {
        let proposal = self.outcome(&self.propose(turn, change).await?).await?;
        self.assert_published(turn, change, &proposal).await?;
        Ok(proposal)
    }

    pub async fn assert_published(
        &self,
        turn: &Turn,
        change: &Change,
        proposal: &Value,
    ) -> Result<()> {
        assert_eq!(proposal["state"], "published", "{}", proposal["error"]);
        let commit = proposal["commit"].as_str().context("no commit")?;
        let head = self.git(&["log", "-1", "--format=%H %T %P", &turn.branch])?;
        assert_eq!(head, format!("{commit} {} {}", change.tree, turn.parent));
        assert_eq!(queue::status(&self.pool, turn.claim.task_id).await?, "DONE");
        Ok(())
    }

    /// The number of requests so far that have these words in their method and path.
    pub fn requests(&self, words: &str) -> usize {
        self.github
            .received()
            .iter()
            .filter(|it| it.what.contains(words))
            .count()
    }

    pub fn writes(&self) -> usize {
        self.requests("POST /repos")
            + self.requests("PATCH /repos")
            + self.requests("POST /graphql")
    }
}
