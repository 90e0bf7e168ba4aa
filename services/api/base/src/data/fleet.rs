//! Statements that serve many agents at once. All of them are safe to repeat.

use devart_kit::db::{self, OneTrip, Pool};
use sqlx::FromRow;
use sqlx::types::Json;
use uuid::Uuid;

use crate::model::agent::HeartbeatAnswer;

const HEARTBEATS: &str = "select * from devart_private.agent_heartbeats_as($1, $2, $3)";

const CLAIMANTS: &str = "
    select project_id, capabilities, takes_general_tasks, must_claim, is_blocked, is_passed_over
    from devart_private.claimants_as($1, $2, $3)";

const LANES: &str = "
    select id, project_id, required_capabilities, tasks, fingerprint
    from devart_private.ready_lanes()";

/// One agent's item in a batch.
pub struct AgentItem<T> {
    pub agent_id: Uuid,
    pub claims: String,
    pub argument: Option<T>,
}

/// An agent whose claim waits.
#[derive(Clone, Default, FromRow)]
pub struct Claimant {
    pub project_id: Uuid,
    pub capabilities: Vec<String>,
    /// It also gets tasks that require no capability.
    pub takes_general_tasks: bool,
    /// The claim must run instead of waiting, because it would be refused or would return the tasks
    /// already claimed under its key.
    pub must_claim: bool,
    /// The agent is paused, or has reached its limit of tasks.
    pub is_blocked: bool,
    /// Other agents may find a task in a lane where this one finds none.
    pub is_passed_over: bool,
}

/// A lane in which tasks wait.
#[derive(Default, FromRow)]
pub struct ReadyLane {
    pub id: i32,
    pub project_id: Uuid,
    pub required_capabilities: Vec<String>,
    /// The number of waiting tasks, capped at a small value.
    pub tasks: i32,
    /// Changes when a task arrives, or work is paused or resumed.
    pub fingerprint: i64,
}

/// Records a batch of heartbeats. Each item's argument is the heartbeat's detail. A heartbeat whose
/// result is `None` must be sent again on its own.
pub async fn heartbeats(
    pool: Pool,
    items: Vec<AgentItem<String>>,
) -> sqlx::Result<Vec<Option<Json<HeartbeatAnswer>>>> {
    let (agent_ids, claims, details) = columns(items);
    let answers = db::retrying(&pool, || {
        sqlx::query_scalar(HEARTBEATS)
            .bind(&agent_ids)
            .bind(&claims)
            .bind(&details)
            .fetch_all(OneTrip::Alone(&pool))
    })
    .await;
    match answers {
        // For example a lock timeout between two items.
        Err(sqlx::Error::Database(error)) => {
            tracing::info!(%error, "repeating a batch of heartbeats one by one: {error}");
            Ok(agent_ids.iter().map(|_| None).collect())
        }
        answers => answers,
    }
}

/// Returns the state of each waiting agent. Each item's argument is the claim's idempotency key.
pub async fn claimants(pool: Pool, items: Vec<AgentItem<Uuid>>) -> sqlx::Result<Vec<Claimant>> {
    let (agent_ids, claims, keys) = columns(items);
    db::retrying(&pool, || {
        sqlx::query_as(CLAIMANTS)
            .bind(&agent_ids)
            .bind(&claims)
            .bind(&keys)
            .fetch_all(OneTrip::Alone(&pool))
    })
    .await
}

/// The lanes of all projects in which tasks wait.
pub async fn ready_lanes(pool: &Pool) -> sqlx::Result<Vec<ReadyLane>> {
    db::retrying(pool, || {
        sqlx::query_as(LANES).fetch_all(OneTrip::Alone(pool))
    })
    .await
}

fn columns<T>(items: Vec<AgentItem<T>>) -> (Vec<Uuid>, Vec<String>, Vec<Option<T>>) {
    let row = |item: AgentItem<T>| (item.agent_id, item.claims, item.argument);
    items.into_iter().map(row).collect()
}
