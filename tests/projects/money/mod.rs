//! Services, budgets and costs in projects.

mod budgets;
mod excess;
mod exports;
mod reports;
mod services;

use anyhow::Result;
use serde_json::Value;
use sqlx::AssertSqlSafe;
use uuid::Uuid;

use crate::support::projects::Project;
use crate::support::{Caller, Database};

struct Team {
    project: Project,
    admin: Caller,
    agent: Caller,
}

/// Two projects and a shared service, whose calls cost a dollar.
struct Company {
    db: Database,
    root: Caller,
    support: Team,
    sales: Team,
    smart: Uuid,
}

impl Team {
    async fn create(db: &Database, name: &str) -> Result<Self> {
        let project = Project::create(db, name).await?;
        Ok(Self {
            admin: project.member(db, "admin").await?,
            agent: project.agent(db, name, &[]).await?.caller(),
            project,
        })
    }
}

impl Company {
    async fn create() -> Result<Self> {
        let db = Database::create().await?;
        let smart: Uuid = sqlx::query_scalar(
            "select service_id
             from devart.set_service_price(devart_private.shared_service('smart'), 'call', 1)",
        )
        .fetch_one(&db.owner)
        .await?;
        Ok(Self {
            root: db.person("admin").await?,
            support: Team::create(&db, "support").await?,
            sales: Team::create(&db, "sales").await?,
            smart,
            db,
        })
    }

    /// Runs a statement. Returns its rows as text, or its SQLSTATE. `$smart` and `$support` are ids.
    async fn run(&self, caller: Caller, sql: &str) -> Result<String> {
        let sql = sql
            .replace("$smart", &format!("'{}'", self.smart))
            .replace("$support", &format!("'{}'", self.support.project.id));
        let sql = format!("with r as ({sql}) select btrim(r::text, '()') from r");
        let mut session = self.db.session_as(caller).await?;
        let rows: sqlx::Result<Vec<String>> = sqlx::query_scalar(AssertSqlSafe(sql))
            .fetch_all(&mut session)
            .await;
        match rows {
            Ok(rows) => Ok(rows.join(" ")),
            Err(sqlx::Error::Database(error)) => Ok(error.code().unwrap_or_default().into_owned()),
            Err(error) => Err(error.into()),
        }
    }

    /// Checks what each statement returns, in order.
    async fn expect(&self, steps: &[(Caller, &str, &str)]) -> Result<()> {
        for (step, (caller, sql, expected)) in steps.iter().enumerate() {
            assert_eq!(self.run(*caller, sql).await?, *expected, "{step}: {sql}");
        }
        Ok(())
    }

    async fn charge(&self, team: &Team, usd: i32) -> Result<()> {
        let sql = format!("select devart.charge_service($smart, {usd}) -> 'success'");
        self.expect(&[(team.agent, sql.as_str(), "true")]).await
    }

    async fn key(&self, team: &Team, name: &str, owner: Option<Uuid>) -> Result<Uuid> {
        let id: Uuid = sqlx::query_scalar(
            "insert into devart.gateway_keys (project_id, name, user_id, prefix, store_prompts)
             values ($1, $2, $3, $2, false) returning id",
        )
        .bind(team.project.id)
        .bind(name)
        .bind(owner)
        .fetch_one(&self.db.owner)
        .await?;
        Ok(id)
    }

    /// Holds and settles one call as the gateway does. Returns `paid`, or the scope that refused.
    async fn call(&self, key: Uuid, tags: Option<Value>) -> Result<String> {
        let outcome: String = sqlx::query_scalar(
            r#"select case
                   when a -> 'admitted' = 'false' then a ->> 'scope'
                   when devart_private.settle_model_call((a ->> 'call_id')::uuid, '{"call": 1}')
                       -> 'charged_usd' = '1' then 'paid' end
               from devart_private.reserve_model_call(
                   $1, $1, null, null, null, 'call', 1, 0, 0, 1, 60, $2, $3) a"#,
        )
        .bind(self.smart)
        .bind(key)
        .bind(tags)
        .fetch_one(&self.db.owner)
        .await?;
        Ok(outcome)
    }
}
