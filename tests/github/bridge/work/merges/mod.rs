//! Pull requests from their states to their merges, with only a fine-grained token.

mod closing;
mod contract;
mod crashes;
mod orders;
mod requests;
mod revisions;
mod states;
mod trials;

use anyhow::{Context, Result};
use serde_json::{Value, json};
use uuid::Uuid;

use super::{Work, assert_has};
use crate::support::github_bridge::ONLY_TOKEN;
use crate::support::maintenance::maintain;
use crate::support::proposals::Turn;
use crate::support::wait::eventually;
use crate::support::{Caller, run_sql};

const MERGE: &str = "PUT /repos/acme/app/pulls";
const ORDER: &str = "order_merges('w')";

/// An assignment with an open pull request.
struct Row {
    id: Uuid,
    number: u64,
    branch: String,
    /// The file that only it adds.
    path: String,
}

impl Work {
    /// With a rule that allows merges, and a repository that has a command to verify changes.
    async fn for_merges(options: &str) -> Result<Self> {
        let settings = [
            ("GITHUB_PULLS_INTERVAL_MS", "200"),
            ("GITHUB_REPOSITORIES_INTERVAL_MS", "3600000"),
        ];
        let work = Self::for_assignments(&[&ONLY_TOKEN[..], &settings].concat()).await?;
        work.until("select listing_began_at is not null from devart_private.github_bridge")
            .await;
        work.set_rule(&format!("mergeable => true, {options}"))
            .await?;
        let files = json!({".github/devart.yml": "verify:\n  tests: tests\n"});
        work.act("push", json!({"files": files}))?;
        Ok(work)
    }

    async fn set_rule(&self, options: &str) -> Result<()> {
        self.read(&format!(
            "devart.set_github_rule('acme/*', 'work', null, '{{coding}}', assignable => true,
                 {options})"
        ))
        .await
        .map(drop)
    }

    /// Starts the campaign `w`, and returns its assignments.
    async fn start_campaign(&self, size: usize) -> Result<Vec<Uuid>> {
        let assign = json!({"prompt": "Greet", "repository": "acme/app"});
        let template = |at| json!({"key": format!("k{at}"), "assign": assign});
        let templates = Vec::from_iter((0..size).map(template));
        let definition = json!({"name": "w", "templates": templates});
        let run = format!("devart.trigger_workflow((devart.create_workflow('{definition}')).id)");
        self.read(&run).await?;
        self.after_maintenance(&format!(
            "select count(*) = {size} from devart_private.assignments a join devart.tasks t
             on t.id = a.task_id where a.is_started and t.status = 'WAITING'"
        ))
        .await;
        let ids = "array(select id from devart.tasks
            where kind = 'assignment' and status = 'WAITING' order by id)";
        Ok(serde_json::from_value(self.read(ids).await?)?)
    }

    async fn campaign_with_pulls(&self, size: usize) -> Result<Vec<Row>> {
        let mut rows = Vec::new();
        for id in self.start_campaign(size).await? {
            rows.push(self.publish_turn(id, 0).await?);
        }
        Ok(rows)
    }

    async fn after_maintenance(&self, condition: &str) {
        eventually(condition, async || {
            maintain(&mut *self.pool.acquire().await.ok()?).await.ok()?;
            (self.read(condition).await.expect(condition) == true).then_some(())
        })
        .await;
    }

    async fn last_turn(&self, id: Uuid) -> Result<Turn> {
        let turn = format!("devart.assignment('{id}') #> '{{turns,-1,task_id}}'");
        self.claim(serde_json::from_value(self.read(&turn).await?)?)
            .await
    }

    /// Has the open turn propose a change whose tests end with this code.
    async fn propose_turn(&self, id: Uuid, code: u8) -> Result<(Turn, String)> {
        let turn = self.last_turn(id).await?;
        let text = turn.claim.task_id.to_string();
        let change = self.edit(&turn, &[(&id.to_string(), "100644", text.as_bytes())])?;
        let command = json!({
            "stage": "verify", "name": "tests", "command": "tests", "exit_code": code, "seconds": 1,
        });
        let mut base = command.clone();
        base["exit_code"] = json!(0);
        let record = json!({"tree": change.tree, "commands": [command], "parent_commands": [base]});
        let arguments = format!("title => 'Greet', verification => '{record}'");
        let proposal = self.propose_with(&turn, &change, &arguments).await?;
        Ok((turn, proposal))
    }

    /// Like [`Self::propose_turn`], and approves the change if it needs that.
    async fn publish_turn(&self, id: Uuid, code: u8) -> Result<Row> {
        let (turn, proposal) = self.propose_turn(id, code).await?;
        if let Some(approval) = self.outcome(&proposal).await?["approval_id"].as_str() {
            let approver = self.db.person("supervisor").await?;
            let approve = format!("select devart.decide_approval('{approval}', 'approve')");
            run_sql(&mut self.db.session_as(approver).await?, approve).await?;
        }
        let proposal = self.outcome(&proposal).await?;
        assert_eq!(proposal["state"], "published", "{}", proposal["error"]);
        let number = proposal["issue"]["pull_number"].as_u64();
        Ok(Row {
            id,
            number: number.context("no pull request")?,
            branch: turn.branch,
            path: id.to_string(),
        })
    }

    /// Calls a function of the schema `devart`.
    async fn call(&self, caller: Caller, call: &str) -> sqlx::Result<Value> {
        let sql = sqlx::AssertSqlSafe(format!("select to_jsonb(devart.{call})"));
        let mut session = self.db.session_as(caller).await?;
        sqlx::query_scalar(sql).fetch_one(&mut session).await
    }

    async fn request(&self, id: Uuid, action: &str) -> Result<Value> {
        self.read(&format!("devart.act_on_assignment('{id}', '{action}')"))
            .await
    }

    async fn accept(&self, id: Uuid, action: &str) -> Result<()> {
        let result = self.request(id, action).await?;
        assert_eq!(result["accepted"], true, "{result}");
        Ok(())
    }

    async fn assert_no_merge(&self, row: &Row, reason: &str) -> Result<()> {
        let result = self.request(row.id, "merge").await?;
        assert_eq!(result["accepted"], false, "{result}");
        assert_has(&result["message"], reason);
        Ok(())
    }

    async fn status(&self, row: &Row) -> Result<Value> {
        let issue = format!("devart_private.issue_of_assignment('{}')", row.id);
        self.read(&format!(
            "select s || jsonb_build_object('reason',
                 concat_ws(' ', s ->> 'reason', p ->> 'failures', p ->> 'order_problem'))
             from devart_private.pull_in_view({issue}, null) p,
                 devart_private.judge_pull(p -> 'merge') s"
        ))
        .await
    }

    /// Lets the five minutes after each push pass.
    async fn hurry(&self) -> Result<()> {
        let hurry = "update devart_private.pull_readings set quiet_since = now() - interval '6 min'
            where quiet_since > now() - interval '5 min'";
        sqlx::query(hurry).execute(&self.pool).await?;
        Ok(())
    }

    /// Waits, without the five minutes, for this state with these words in its reason.
    async fn until_state(&self, row: &Row, state: &str, reason: &str) -> Value {
        eventually(&format!("{state}: {reason}"), async || {
            self.hurry().await.expect("an update");
            let status = self.status(row).await.expect("a status");
            let has_reason = status["reason"].to_string().contains(reason);
            (status["state"] == state && has_reason).then_some(status)
        })
        .await
    }

    async fn until_merged(&self, row: &Row) {
        eventually("the assignment ends with its merge", async || {
            self.hurry().await.ok()?;
            (self.assignment(row.id).await.ok()?["outcome"] == "merged").then_some(())
        })
        .await;
    }

    /// Waits until the bridge has made a whole look that began after this call.
    async fn look(&self) {
        let before = self.requests("POST /graphql");
        eventually("the bridge looks again", async || {
            (self.requests("POST /graphql") > before + 1).then_some(())
        })
        .await;
        self.settle().await;
    }

    fn on_github(&self, row: &Row) -> Value {
        self.github.seen()[format!("acme/app#{}", row.number)].take()
    }

    fn check(&self, row: &Row, mut fields: Value) -> Result<Value> {
        fields["branch"] = json!(row.branch);
        self.act("check", fields)
    }

    async fn audited(&self, action: &str) -> Result<Value> {
        self.read(&format!(
            "select count(*) from devart.audit_log
             where table_name = 'pull_requests' and action = '{action}'"
        ))
        .await
    }
}
