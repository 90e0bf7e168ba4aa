//! Agents and their keys.

use devart_api_base::data::page::{Limit, Listed, Page, page};
use devart_api_base::model::agent::HeartbeatAnswer;
use devart_api_base::model::json::GivenJson;
use devart_api_base::model::scalar::Timestamp;
use devart_kit::db::{AsCaller, OneTrip};
use sqlx::types::Json;
use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::model::{
    ActivityFilter, Agent, AgentActivity, AgentDetail, AgentFilter, Heartbeat, IssuedKey, NewAgent,
    RegisteredAgent,
};

macro_rules! agent_columns {
    () => {
        "id, name, capabilities, status::text as status, version, last_heartbeat_at,
         active_task_count, devart.readable_json(detail) as detail, created_by, created_at"
    };
}

const GET: &str = concat!(
    "select ",
    agent_columns!(),
    ", devart.agent_keys(id) as keys from devart.agents where id = $1"
);

const ACTIVITY: &str = "
    select id, name, status::text as status, last_heartbeat_at, active_task_count, is_paused,
           spent_today_usd, done, failed, attempts
    from devart.agent_activity(since => now() - make_interval(hours => ";

const ACTIVATE: &str = concat!(
    "select ",
    agent_columns!(),
    " from devart.set_agent_activation($1, $2)"
);

/// Registers an agent and creates its first key.
pub async fn register(db: &mut PgConnection, agent: &NewAgent) -> sqlx::Result<RegisteredAgent> {
    let Json(registered) = sqlx::query_scalar("select devart.register_agent($1, $2, $3)")
        .bind(&agent.name)
        .bind(&agent.capabilities)
        .bind(&agent.version)
        .fetch_one(db)
        .await?;
    Ok(registered)
}

impl Listed for Agent {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

/// The agents the caller may see, newest first.
pub async fn list(
    db: &mut PgConnection,
    filter: &AgentFilter,
    limit: Limit,
) -> sqlx::Result<Page<Agent>> {
    let columns = concat!(
        "select ",
        agent_columns!(),
        " from devart.agents where true"
    );
    let mut query = QueryBuilder::<Postgres>::new(columns);
    if let Some(status) = filter.status {
        // Row-level security stops the filter from using its index, so a function finds the ids
        // (sql/idempotent/agents/agent_lists.sql).
        query
            .push(" and id = any (array(select f.id from devart.find_agents(status => ")
            .push_bind(status.as_str())
            .push("::text::devart.agent_status, before => ")
            .push_bind(filter.cursor)
            .push(", max_rows => ")
            .push_bind(limit.rows() as i32)
            .push(") as f (id)))");
    }
    page(db, query, filter.cursor, limit).await
}

/// One agent with its keys, if the caller may see them.
pub async fn get(db: &mut PgConnection, id: Uuid) -> sqlx::Result<AgentDetail> {
    sqlx::query_as(GET).bind(id).fetch_one(db).await
}

impl Listed for AgentActivity {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

/// The recent activity of agents, newest agent first.
pub async fn activity(
    db: &mut PgConnection,
    filter: &ActivityFilter,
    hours: i32,
    limit: Limit,
) -> sqlx::Result<Page<AgentActivity>> {
    let mut query = QueryBuilder::<Postgres>::new(ACTIVITY);
    query.push_bind(hours).push("), agent_ids => ");
    match (filter.agent_id, filter.status) {
        (Some(id), _) => {
            query.push("array[").push_bind(id).push("]::uuid[]");
        }
        (None, Some(status)) => {
            query
                .push("array(select f.id from devart.find_agents(status => ")
                .push_bind(status.as_str())
                .push("::text::devart.agent_status, before => ")
                .push_bind(filter.cursor)
                .push(", max_rows => ")
                .push_bind(limit.rows() as i32)
                .push(") as f (id))");
        }
        (None, None) => {
            query.push("array(select a.id from devart.agents a where true");
            if let Some(cursor) = filter.cursor {
                query.push(" and a.id < ").push_bind(cursor);
            }
            query
                .push(" order by a.id desc limit ")
                .push_bind(limit.rows())
                .push(")");
        }
    }
    query.push(") where true");
    page(db, query, filter.cursor, limit).await
}

/// Activates or deactivates an agent.
pub async fn set_activation(db: &mut PgConnection, id: Uuid, active: bool) -> sqlx::Result<Agent> {
    sqlx::query_as(ACTIVATE)
        .bind(id)
        .bind(active)
        .fetch_one(db)
        .await
}

/// Creates another key for an agent.
pub async fn rotate_key(
    db: &mut PgConnection,
    id: Uuid,
    expires_at: Option<Timestamp>,
) -> sqlx::Result<IssuedKey> {
    let Json(key) = sqlx::query_scalar("select devart.rotate_agent_key($1, $2)")
        .bind(id)
        .bind(expires_at)
        .fetch_one(db)
        .await?;
    Ok(key)
}

/// Revokes a key at once.
pub async fn revoke_key(db: &mut PgConnection, id: Uuid, key_id: &str) -> sqlx::Result<()> {
    sqlx::query("select devart.revoke_agent_key($1, $2)")
        .bind(id)
        .bind(key_id)
        .execute(db)
        .await?;
    Ok(())
}

const ATTEMPT: &str = "select devart_private.attempt_under($1, $2, $3)";

const HEARTBEAT: &str = "select devart_private.agent_heartbeat_as($1, $2, detail => $3)";

/// The number of the attempt that this lease belongs to, or `None` if the agent does not hold it.
pub async fn attempt_under(
    db: OneTrip<'_>,
    agent_id: Uuid,
    task_id: Uuid,
    lease_token: Uuid,
) -> sqlx::Result<Option<i32>> {
    sqlx::query_scalar(ATTEMPT)
        .bind(agent_id)
        .bind(task_id)
        .bind(lease_token)
        .fetch_optional(db)
        .await
}

/// Records the calling agent's heartbeat, and extends its leases.
pub async fn heartbeat(db: AsCaller<'_>, heartbeat: &Heartbeat) -> sqlx::Result<HeartbeatAnswer> {
    let Json(answer) = sqlx::query_scalar(HEARTBEAT)
        .bind(db.caller.role())
        .bind(db.caller.claims())
        .bind(heartbeat.detail.as_ref().map(GivenJson::argument))
        .fetch_one(db.connection)
        .await?;
    Ok(answer)
}
