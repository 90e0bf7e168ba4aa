//! Sandboxes.

use devart_api_base::data::page::{Limit, Listed, Page, page};
use devart_kit::db::{OneTrip, Pool};
use serde_json::Value;
use sqlx::types::Json;
use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::model::{NewSandbox, Sandbox, SandboxExchange, SandboxFilter, SandboxStatus};

macro_rules! sandbox_columns {
    () => {
        "id, agent_id, (select a.name from devart.agents a where a.id = agent_id) as agent,
         task_id, status::text as status, image, image_digest, resources, egress, runtime_class,
         ttl_seconds, expires_at, runner, enforced, namespace, pod_name, node, phase_reason, reason,
         exit_code, cost_usd, requested_at, started_at, ended_at"
    };
}

const LIST: &str = concat!(
    "select ",
    sandbox_columns!(),
    " from devart.agent_sandboxes where true"
);
const GET: &str = concat!(
    "select ",
    sandbox_columns!(),
    " from devart.agent_sandboxes where id = $1"
);
const REQUEST: &str = concat!(
    "select ",
    sandbox_columns!(),
    " from devart.request_sandbox(
          agent_id => $1, image => $2, task_id => $3, resources => $4, egress => $5,
          ttl_seconds => $6, runtime_class => $7, lease_token => $8)"
);
const EXTEND: &str = concat!(
    "select ",
    sandbox_columns!(),
    " from devart.extend_sandbox($1, $2)"
);
const TERMINATE: &str = concat!(
    "select ",
    sandbox_columns!(),
    " from devart.terminate_sandbox($1, $2)"
);

const EXCHANGE: &str = "
    select sandbox_id, agent_id, key_id, task_id, attempt, lease_token, next_token, seconds_ago
    from devart_private.exchange_sandbox_token($1, $2)";

/// The default lifetime of a sandbox.
const USUAL_SECONDS: i32 = 3600;

/// An operation on a running sandbox.
#[derive(Debug, Clone, Copy)]
pub enum SandboxUse {
    Exec,
    Logs,
    Read,
    Write,
}

impl SandboxUse {
    fn as_str(self) -> &'static str {
        match self {
            Self::Exec => "exec",
            Self::Logs => "logs",
            Self::Read => "read",
            Self::Write => "write",
        }
    }
}

impl Listed for Sandbox {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

/// The sandboxes that the caller may see, newest first.
pub async fn list(
    db: &mut PgConnection,
    filter: &SandboxFilter,
    limit: Limit,
) -> sqlx::Result<Page<Sandbox>> {
    let mut query = QueryBuilder::<Postgres>::new(LIST);
    if filter.is_narrower() {
        // Row-level security stops the filter from using its index, so a function finds the ids.
        query
            .push(" and id = any (array(select f.id from devart.find_sandboxes(status => ")
            .push_bind(filter.status.map(SandboxStatus::as_str))
            .push("::text::devart.sandbox_status, agent_id => ")
            .push_bind(filter.agent_id)
            .push(", task_id => ")
            .push_bind(filter.task_id)
            .push(", is_live => ")
            .push_bind(filter.live)
            .push(", before => ")
            .push_bind(filter.cursor)
            .push(", max_rows => ")
            .push_bind(limit.rows() as i32)
            .push(") as f (id)))");
    }
    page(db, query, filter.cursor, limit).await
}

/// One sandbox, if the caller may see it.
pub async fn get(db: &mut PgConnection, id: Uuid) -> sqlx::Result<Sandbox> {
    sqlx::query_as(GET).bind(id).fetch_one(db).await
}

/// Requests a sandbox for an agent.
pub async fn request(
    db: &mut PgConnection,
    agent_id: Uuid,
    sandbox: &NewSandbox,
) -> sqlx::Result<Sandbox> {
    sqlx::query_as(REQUEST)
        .bind(agent_id)
        .bind(&sandbox.image)
        .bind(sandbox.task_id)
        .bind(sandbox.resources.as_ref().map(Json))
        .bind(&sandbox.egress)
        .bind(sandbox.ttl_seconds.unwrap_or(USUAL_SECONDS))
        .bind(&sandbox.runtime_class)
        .bind(sandbox.lease_token)
        .fetch_one(db)
        .await
}

/// Extends a sandbox's lifetime.
pub async fn extend(db: &mut PgConnection, id: Uuid, seconds: i32) -> sqlx::Result<Sandbox> {
    sqlx::query_as(EXTEND)
        .bind(id)
        .bind(seconds)
        .fetch_one(db)
        .await
}

/// Ends a sandbox.
pub async fn terminate(
    db: &mut PgConnection,
    id: Uuid,
    reason: Option<&str>,
) -> sqlx::Result<Sandbox> {
    sqlx::query_as(TERMINATE)
        .bind(id)
        .bind(reason)
        .fetch_one(db)
        .await
}

/// Redeems a sandbox's one-time token. Returns `None` if it is unknown, used or expired. For a
/// while, a retry with the same `key` gets the same result. Runs as the login role, because the
/// caller is not authenticated yet.
pub async fn exchange_token(
    pool: &Pool,
    token: &str,
    key: Option<&str>,
) -> sqlx::Result<Option<SandboxExchange>> {
    sqlx::query_as(EXCHANGE)
        .bind(token)
        .bind(key)
        .fetch_optional(OneTrip::Alone(pool))
        .await
}

/// Checks that the caller may perform this operation in the sandbox's current state, and records
/// it.
pub async fn note_use(
    db: &mut PgConnection,
    id: Uuid,
    used_for: SandboxUse,
    detail: Value,
) -> sqlx::Result<()> {
    sqlx::query("select devart.use_sandbox($1, $2, $3)")
        .bind(id)
        .bind(used_for.as_str())
        .bind(detail)
        .execute(db)
        .await?;
    Ok(())
}
