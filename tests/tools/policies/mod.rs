//! Policies. `../replay/policies.rs` has the tests that need a model.

mod conditions;
mod evidence;
mod history;
mod jinja;
mod race;
mod reached;
mod requests;
mod servers;
mod totals;

use std::collections::HashMap;

use uuid::Uuid;

use super::*;

/// The policies of the guide's example.
fn refund_policies() -> Value {
    json!({
        "small-refunds": {"tools": ["refund"], "require": "0 < args.dollars <= 50", "else": "ask"},
        "monthly-refunds": {
            "tools": ["refund"], "else": "ask",
            "total": {"sum": "args.dollars", "per": "customer", "period": "month", "max": 200},
        },
        "own-order": {
            "tools": ["refund"], "else": "deny", "message": "Look up the order first.",
            "with": {"order": "results.get_order | selectattr('id', 'eq', args.order) | last"},
            "require": "order.customer == customer",
            "total": {"sum": "args.dollars", "per": "args.order", "max": "order.total"},
        },
    })
}

pub async fn set_policies(db: &Database, policies: Value) -> sqlx::Result<()> {
    let set = sqlx::query("select devart.set_policy(key, value) from jsonb_each($1)");
    set.bind(policies).execute(&db.owner).await.map(drop)
}

/// A database and an agent, whose function tools are called through SQL.
struct Shop {
    db: Database,
    agent: Agent,
}

impl Shop {
    async fn with(policies: Value) -> Result<Self> {
        let db = Database::create().await?;
        db.set("lease_seconds", json!(3600)).await?;
        set_policies(&db, policies).await?;
        let agent = db.agent(&[]).await?;
        Ok(Self { db, agent })
    }

    async fn value(&self, query: &str) -> Result<Value> {
        let query = AssertSqlSafe(format!("select coalesce(to_jsonb(({query})), 'null')"));
        Ok(sqlx::query_scalar(query).fetch_one(&self.db.owner).await?)
    }

    async fn sql(&self, statements: &str) -> Result<()> {
        run_sql(&mut self.db.session().await?, statements.to_owned()).await?;
        Ok(())
    }

    /// The value of a query for a new member with this role.
    async fn value_as(&self, role: &str, query: &str) -> sqlx::Result<Value> {
        let mut user = self.db.session_as(self.db.person(role).await?).await?;
        let query = AssertSqlSafe(format!("select coalesce(to_jsonb(({query})), 'null')"));
        sqlx::query_scalar(query).fetch_one(&mut user).await
    }

    /// Creates a task with these further arguments, and claims it.
    async fn task(&self, arguments: &str) -> Result<Work<'_>> {
        self.value(&format!("select devart.create_task('t', {arguments})"))
            .await?;
        self.claim().await
    }

    /// A task of grace that has looked up an order with this total.
    async fn order(&self, id: &str, total: u32) -> Result<Work<'_>> {
        let mut work = self.task("customer => 'grace'").await?;
        work.look_up(id, total).await?;
        Ok(work)
    }

    async fn claim(&self) -> Result<Work<'_>> {
        let claim = queue::claim(&self.db.owner, self.agent.id).await?;
        Ok(Work {
            shop: self,
            claim: claim.context("a task to claim")?,
            occurrences: HashMap::new(),
        })
    }

    /// The sum of a policy's counts.
    async fn used(&self, policy: &str) -> Result<Value> {
        self.value(&format!(
            "select coalesce(sum(used), 0) from devart.policy_totals('{policy}')"
        ))
        .await
    }
}

/// An attempt at a task.
struct Work<'s> {
    shop: &'s Shop,
    claim: Claim,
    occurrences: HashMap<String, i32>,
}

impl Work<'_> {
    /// The value of a query in which `TASK` and `LEASE` stand for this attempt's.
    async fn value(&self, query: &str) -> Result<Value> {
        let query = query.replace("TASK", &format!("'{}'", self.claim.task_id));
        let query = query.replace("LEASE", &format!("'{}'", self.claim.lease_token));
        self.shop.value(&query).await
    }

    /// `options` are further arguments of `begin_tool_call`.
    async fn begin(&mut self, tool: &str, arguments: &Value, options: &str) -> Result<Value> {
        let key = format!("'{tool}', '{arguments}'");
        let occurrence = self.occurrences.get(&key).unwrap_or(&0) + 1;
        let call =
            format!("select devart.begin_tool_call(TASK, LEASE, {key}, {occurrence}, {options})");
        let permit = self.value(&call).await?;
        if permit["verdict"] != "pending" {
            self.occurrences.insert(key, occurrence);
        }
        Ok(permit)
    }

    async fn finish(&self, permit: &Value, outcome: &str) -> Result<()> {
        let id = permit["call_id"].as_str().context("an id")?;
        let finish = format!("select devart.finish_tool_call(TASK, LEASE, '{id}', {outcome})");
        self.value(&finish).await.map(drop)
    }

    /// Makes a call that succeeds if it runs. Returns its verdict, or `raises` for an error.
    async fn call(&mut self, tool: &str, arguments: &Value, options: &str) -> Result<String> {
        let permit = self.begin(tool, arguments, options).await?;
        let verdict = permit["verdict"].as_str().context("a verdict")?;
        if verdict == "run" {
            self.finish(&permit, "'true'").await?;
        }
        let raises = verdict == "replay" && permit["error"].is_string();
        Ok(if raises { "raises" } else { verdict }.to_owned())
    }

    async fn refund(&mut self, order: &str, dollars: u32) -> Result<String> {
        let arguments = json!({"dollars": dollars, "order": order});
        self.call("refund", &arguments, "'once'").await
    }

    async fn look_up(&mut self, id: &str, total: u32) -> Result<()> {
        let permit = self
            .begin("get_order", &json!({"id": id}), "'pure'")
            .await?;
        let order = json!({"id": id, "customer": "grace", "total": total});
        if permit["verdict"] == "run" {
            self.finish(&permit, &format!("'{order}'")).await?;
        }
        Ok(())
    }

    async fn pending(&self) -> Result<Value> {
        self.value(
            "select a from devart.approvals a where subject_id = TASK and status = 'PENDING'",
        )
        .await
    }

    /// The names of the policies in the pending request.
    async fn asking(&self) -> Result<Vec<Value>> {
        let request = self.pending().await?;
        let policies = request["detail"]["policies"].as_array().into_iter();
        Ok(policies.flatten().map(|it| it["name"].clone()).collect())
    }

    async fn vote(&self, decision: &str) -> Result<()> {
        let id = self.pending().await?["id"].take();
        let id = id.as_str().context("a pending request")?;
        let vote = format!("select devart.decide_approval('{id}', '{decision}', 'Decided.')");
        self.shop.value_as("supervisor", &vote).await?;
        Ok(())
    }

    async fn next(&mut self) -> Result<()> {
        let task_id = self.claim.task_id;
        *self = self.shop.claim().await?;
        assert_eq!(self.claim.task_id, task_id);
        Ok(())
    }

    async fn decide(&mut self, decision: &str) -> Result<()> {
        self.vote(decision).await?;
        self.next().await
    }

    async fn crash(&mut self) -> Result<()> {
        queue::expire_lease(&self.shop.db.owner, self.claim.task_id).await?;
        self.shop.db.maintain().await?;
        self.next().await
    }

    async fn retry_by_hand(&mut self) -> Result<()> {
        queue::fail(&self.shop.db.owner, &self.claim, false).await?;
        self.value("select devart.retry_task(TASK)").await?;
        self.next().await
    }

    async fn complete(self) -> Result<Uuid> {
        queue::complete(&self.shop.db.owner, &self.claim).await?;
        Ok(self.claim.task_id)
    }
}
