//! The database's rules for issues and proposals. The tests take the place of the bridge.

mod assignments;
mod campaigns;
mod comments;
mod lists;
mod privacy;
mod proposals;
mod reviews;
mod turns;
mod waits;

use anyhow::{Context, Result};
use serde_json::{Value, json};
use sqlx::{AssertSqlSafe, Connection, PgConnection};
use uuid::Uuid;

use super::World;
use crate::support::queue::{Claim, start, status};
use crate::support::{Caller, run_sql};

const RULE: &str = "select devart.set_github_rule('acme/*', 'work', null, '{code-review}'";

struct Issues {
    world: World,
    approver: Caller,
    bridge: PgConnection,
}

fn event(action: &str, rest: Value) -> Value {
    let mut event = rest;
    event["action"] = json!(action);
    event["repository"] = json!({"id": 1, "full_name": "acme/app"});
    event["sender"] = json!({"login": "ada", "type": "User"});
    event
}

fn issue_event(action: &str, number: u32) -> Value {
    let issue = json!({"number": number, "title": "Greet", "updated_at": "2026-01-01T00:01:00Z"});
    event(action, json!({"issue": issue, "label": {"name": "Devart"}}))
}

fn comment(id: u32, body: &str) -> Value {
    let mut event = issue_event("created", 1);
    event["comment"] = json!({"id": id, "body": body, "created_at": "2026-01-01T00:02:00Z"});
    event
}

impl Issues {
    async fn create() -> Result<Self> {
        let world = World::create().await?;
        let issues = Self {
            approver: world.db.person("supervisor").await?,
            bridge: PgConnection::connect(&world.db.bridge_url("github")).await?,
            world,
        };
        issues.run(&format!("{RULE}, budget_usd => 5)")).await?;
        Ok(issues)
    }

    async fn run(&self, sql: &str) -> sqlx::Result<()> {
        run_sql(&mut *self.world.db.owner.acquire().await?, sql.to_owned()).await
    }

    /// The value of an expression or a query, in which `$1` is the id.
    async fn read(&self, sql: &str, id: Uuid) -> sqlx::Result<Value> {
        let sql = AssertSqlSafe(format!("select coalesce(to_jsonb(({sql})), 'null')"));
        sqlx::query_scalar(sql)
            .bind(id)
            .fetch_one(&self.world.db.owner)
            .await
    }

    async fn status(&self, task: Uuid) -> sqlx::Result<String> {
        status(&self.world.db.owner, task).await
    }

    async fn as_bridge(&mut self, call: String) -> sqlx::Result<Option<String>> {
        let sql = AssertSqlSafe(format!("select devart_private.{call}::text"));
        sqlx::query_scalar(sql).fetch_one(&mut self.bridge).await
    }

    /// Delivers an event twice, as from a writer. Returns the turn that it starts.
    async fn send(&mut self, name: &str, event: Value) -> Result<Option<Uuid>> {
        let id = Uuid::new_v4();
        self.world
            .deliver_as(&id.to_string(), name, event.clone())
            .await?;
        self.world.deliver(name, event).await?;
        for message in self.world.messages("turn").await? {
            sqlx::query("select devart_private.start_issue_turn($1, 'Greet', $2, null)")
                .bind(&message)
                .bind(format!("A {} message", message["kind"]))
                .execute(&mut self.bridge)
                .await?;
        }
        let task = "select task_id from devart_private.webhook_deliveries
                    where delivery_id = $1::text and status = 'accepted'";
        Ok(serde_json::from_value(self.read(task, id).await?)?)
    }

    async fn label(&mut self, number: u32) -> Result<Uuid> {
        self.send("issues", issue_event("labeled", number))
            .await?
            .context("no turn")
    }

    async fn checkout(&self, claim: &Claim) -> sqlx::Result<Value> {
        let call = format!("devart.task_checkout($1, '{}')", claim.lease_token);
        self.read(&call, claim.task_id).await
    }

    async fn begin(&mut self, task: Uuid) -> Result<Claim> {
        let claim = start(&self.world.db.owner, task, self.world.agent.id).await?;
        self.as_bridge(format!(
            "set_turn_commit('{task}', 'head', 'main', false, null, false)"
        ))
        .await?;
        claim.context("the turn cannot be claimed")
    }

    /// Proposes a change as the agent, and has it inspected.
    async fn propose_files(&mut self, task: Uuid, files: Value) -> Result<Uuid> {
        let token = self.begin(task).await?.lease_token;
        let mut agent = self.world.db.session_as(self.world.agent.caller()).await?;
        let upload = format!(
            "select devart.upload_file(n, 'x', null, '{task}', '{token}')
             from unnest('{{proposal.blobs,proposal.patch}}'::text[]) n"
        );
        run_sql(&mut agent, upload).await?;
        let propose = || {
            let sql = "select (devart.propose_change(
                           $1, $2, 'head', repeat('b', 40), $3, null, 'I did it.') ->> 'id')::uuid";
            sqlx::query_scalar::<_, Uuid>(sql)
                .bind(task)
                .bind(token)
                .bind(&files)
        };
        let id = propose().fetch_one(&mut agent).await?;
        assert_eq!(propose().fetch_one(&mut agent).await?, id);
        let diff = json!([{"additions": 2, "deletions": 1}]);
        for _ in 0..2 {
            self.as_bridge(format!("store_proposal_diff('{id}', '{diff}')"))
                .await?;
        }
        Ok(id)
    }

    async fn propose(&mut self, task: Uuid, path: &str) -> Result<Uuid> {
        self.propose_files(task, json!([{"path": path}])).await
    }

    /// Labels an issue, and returns its turn and the turn's proposal.
    async fn proposed(&mut self, number: u32, path: &str) -> Result<(Uuid, Uuid)> {
        let task = self.label(number).await?;
        Ok((task, self.propose(task, path).await?))
    }

    async fn state(&self, proposal: Uuid) -> sqlx::Result<Value> {
        self.read("devart.proposal($1) -> 'state'", proposal).await
    }

    async fn decide(&self, proposal: Uuid, decision: &str) -> sqlx::Result<()> {
        let decide = format!(
            "select devart.decide_approval(
                 (devart.proposal('{proposal}') ->> 'approval_id')::uuid, '{decision}', 'Be brief.')"
        );
        run_sql(&mut self.world.db.session_as(self.approver).await?, decide).await
    }

    async fn keep(&mut self, proposal: Uuid, commit: &str) -> sqlx::Result<Option<String>> {
        self.as_bridge(format!("keep_proposal_commit('{proposal}', '{commit}')"))
            .await
    }

    async fn finish(&mut self, proposal: Uuid) -> sqlx::Result<()> {
        self.as_bridge(format!("finish_proposal('{proposal}', 'c', 7, 'u')"))
            .await
            .map(drop)
    }

    async fn last_turn(&self, task: Uuid) -> Result<Uuid> {
        let last = self
            .read("devart.task_issue($1) #> '{turns,-1,task_id}'", task)
            .await?;
        Ok(serde_json::from_value(last)?)
    }

    /// Takes issue 1 to pull request 7. Returns its turn and its branch.
    async fn published(&mut self) -> Result<(Uuid, Value)> {
        let (task, proposal) = self.proposed(1, "a").await?;
        self.decide(proposal, "approve").await?;
        self.finish(proposal).await?;
        Ok((
            task,
            self.read("devart.task_issue($1) -> 'branch'", task).await?,
        ))
    }
}
