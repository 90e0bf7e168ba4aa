//! Exact actions that an agent asks people for: who decides them, and that what was approved is what
//! happens, once.

mod command;
mod decisions;
pub(crate) mod doors;
mod expiry;
mod grants;
mod inbox;
mod own_matter;
pub(crate) mod races;
mod unfinished;

use anyhow::{Context, Result};
use serde_json::{Value, json};
use sqlx::PgConnection;
use uuid::Uuid;

use crate::support::queue::{create, start};
use crate::support::{Agent, Caller, Database};

/// What the agents here want to do.
const ACTION: &str = "kubectl apply -f release.yaml";

/// A task of somebody's, and an agent of somebody else's that can do it.
struct Work {
    db: Database,
    /// Who made the task.
    author: Caller,
    /// Who registered the agent.
    owner: Caller,
    agent: Agent,
    task: Uuid,
}

/// An approval, as far as it is looked at here.
#[derive(Debug, Clone, sqlx::FromRow)]
struct Approval {
    id: Uuid,
    status: String,
    decision: Option<String>,
    note: Option<String>,
    is_own_request: bool,
    is_used: bool,
}

impl Work {
    async fn create() -> Result<Self> {
        Self::of(Database::create().await?).await
    }

    async fn of(db: Database) -> Result<Self> {
        let (author, owner) = (
            db.person("supervisor").await?,
            db.person("supervisor").await?,
        );
        let agent = register(&db, owner).await?;
        let mut session = db.session_as(author).await?;
        let task = create(&mut session, json!({"title": "release"})).await?;
        Ok(Self {
            db,
            author,
            owner,
            agent,
            task,
        })
    }

    /// Takes the task up; gives the lease.
    async fn take(&self) -> Result<Uuid> {
        let taken = start(&self.db.owner, self.task, self.agent.id).await?;
        Ok(taken.context("the task is to be had")?.lease_token)
    }

    /// Takes the task up and asks for this action. `more`: further arguments of request_approval.
    async fn ask(&self, action: &str, more: Value) -> Result<Approval> {
        let lease = self.take().await?;
        let mut session = self.db.session_as(self.agent.caller()).await?;
        Ok(request(&mut session, self.task, lease, action, &more).await?)
    }

    /// Somebody who has nothing to do with the work, and supervises.
    async fn judge(&self) -> Result<PgConnection> {
        let person = self.db.person("supervisor").await?;
        Ok(self.db.session_as(person).await?)
    }

    async fn approval(&self, id: Uuid) -> Result<Approval> {
        let query = sqlx::query_as(
            "select id, status::text, decision, note, is_own_request,
                    consumed_at is not null as is_used
             from devart.approvals where id = $1",
        );
        Ok(query.bind(id).fetch_one(&self.db.owner).await?)
    }
}

async fn register(db: &Database, owner: Caller) -> Result<Agent> {
    let row: Value = sqlx::query_scalar("select devart.register_agent($1)")
        .bind(format!("agent {}", Uuid::now_v7()))
        .fetch_one(&mut db.session_as(owner).await?)
        .await?;
    let text = |member: &str| row[member].as_str().map(str::to_owned).context("a text");
    Ok(Agent {
        id: text("id")?.parse()?,
        key: text("api_key")?,
        key_id: text("key_id")?,
    })
}

async fn request(
    session: &mut PgConnection,
    task: Uuid,
    lease: Uuid,
    action: &str,
    more: &Value,
) -> sqlx::Result<Approval> {
    sqlx::query_as(
        "select id, status::text, decision, note, is_own_request,
                consumed_at is not null as is_used
         from devart.request_approval(
             $1, $2, convert_to($3, 'UTF8'),
             key => coalesce($4 ->> 'key', 'approval'),
             cost_usd => ($4 ->> 'cost_usd')::numeric,
             preconditions => array(select jsonb_array_elements_text($4 -> 'preconditions')),
             quorum => ($4 ->> 'quorum')::int,
             eligible_role => ($4 ->> 'role')::devart.app_role,
             eligible_people => case when $4 ? 'people' then array(
                 select jsonb_array_elements_text($4 -> 'people')::uuid) end,
             on_expiry => coalesce($4 ->> 'on_expiry', 'reject'))",
    )
    .bind(task)
    .bind(lease)
    .bind(action)
    .bind(more)
    .fetch_one(session)
    .await
}

/// A vote by the person of this session; gives the approval's status.
async fn decide(
    session: &mut PgConnection,
    id: Uuid,
    decision: &str,
    comment: Option<&str>,
) -> sqlx::Result<String> {
    sqlx::query_scalar("select status::text from devart.decide_approval($1, $2, $3)")
        .bind(id)
        .bind(decision)
        .bind(comment)
        .fetch_one(session)
        .await
}

/// Uses an approval for this action, by the agent of this session.
async fn consume(session: &mut PgConnection, id: Uuid, action: &str) -> sqlx::Result<()> {
    sqlx::query("select devart.consume_approval($1, sha256(convert_to($2, 'UTF8')))")
        .bind(id)
        .bind(action)
        .execute(session)
        .await
        .map(drop)
}
