//! A runner's database calls, one method per SQL function.

use serde_json::Value;
use uuid::Uuid;

use super::leader::{Leadership, now};
use super::{Desired, Observed, Phase};
use crate::db::{OneTrip, Pool, is_connection_error};

/// The page size. A shorter page is the last one.
const PAGE: usize = 1000;

/// The SQLSTATE raised for a process that has lost the leadership.
const LEASE_IS_OVER: &str = "55P03";

/// The sandboxes of one runner.
#[derive(Debug, Clone)]
pub(super) struct Store {
    pool: Pool,
    runner: &'static str,
    /// Identifies this process among the runner's replicas.
    holder: Uuid,
    /// Whether this process is the leader.
    pub lead: Leadership,
}

/// The desired state of all sandboxes.
#[derive(Debug, Default)]
pub(super) struct Wishes {
    pub desired: Vec<Desired>,
    /// Rows that could not be parsed, as failed sandboxes with the reason.
    pub unreadable: Vec<Observed>,
}

type Result<T> = std::result::Result<T, sqlx::Error>;

impl Store {
    pub fn new(pool: Pool, runner: &'static str) -> Self {
        let holder = Uuid::new_v4();
        Self {
            pool,
            runner,
            holder,
            lead: Leadership::default(),
        }
    }

    /// Sends a heartbeat with the runner's health, and acquires or renews the leader lease.
    pub async fn ask_for_lead(&self, trouble: Option<&str>, enforced: &str) -> Result<()> {
        let asked_at = now();
        let lease_token =
            sqlx::query_scalar("select devart_private.lead_sandboxes($1, $2, $3, $4)")
                .bind(self.runner)
                .bind(self.holder)
                .bind(trouble)
                .bind(enforced)
                .fetch_one(OneTrip::Alone(&self.pool))
                .await?;
        self.lead.hear(lease_token, asked_at);
        Ok(())
    }

    /// Checks the result of a leader-only call for a lost lease.
    fn heard<T>(&self, answer: Result<T>) -> Result<T> {
        answer.inspect_err(|error| {
            if is_over(error) {
                self.lead.doubt();
            }
        })
    }

    /// Reads all sandboxes that have not ended.
    pub async fn wishes(&self) -> Result<Wishes> {
        let mut wishes = Wishes::default();
        let mut last = None;
        loop {
            let page = self.page(last).await?;
            let is_full = page.len() >= PAGE;
            last = page.last().and_then(id);
            page.into_iter().for_each(|row| wishes.take(row));
            if !is_full || last.is_none() {
                return Ok(wishes);
            }
        }
    }

    async fn page(&self, after: Option<Uuid>) -> Result<Vec<Value>> {
        let rows: Result<String> = sqlx::query_scalar(
            "select coalesce(json_agg(to_jsonb(it) order by it.id), '[]')::text
             from devart_private.desired_sandboxes($1, $2, $3) it",
        )
        .bind(self.runner)
        .bind(self.lead.lease_token())
        .bind(after)
        .fetch_one(OneTrip::Alone(&self.pool))
        .await;
        let rows = self.heard(rows)?;
        serde_json::from_str(&rows).map_err(|error| sqlx::Error::Decode(error.into()))
    }

    /// Reports observed states, and returns the IDs of orphans. If the database rejects a batch,
    /// reports its entries one by one, so that a bad entry does not block the others.
    pub async fn report(&self, observed: &[Observed]) -> Result<Vec<Uuid>> {
        let mut orphans = Vec::new();
        for some in observed.chunks(PAGE) {
            match self.report_some(some).await {
                Err(error) if some.len() > 1 && is_refusal(&error) => {
                    for one in some {
                        orphans.extend(self.report_one(one).await?);
                    }
                }
                answer => orphans.extend(answer?),
            }
        }
        Ok(orphans)
    }

    async fn report_one(&self, observed: &Observed) -> Result<Vec<Uuid>> {
        match self.report_some(std::slice::from_ref(observed)).await {
            Err(error) if is_refusal(&error) => {
                let id = observed.id;
                tracing::error!(sandbox.id = %id, %error, "cannot record the status of sandbox {id}: {error}");
                Ok(Vec::new())
            }
            answer => answer,
        }
    }

    async fn report_some(&self, observed: &[Observed]) -> Result<Vec<Uuid>> {
        let observed = serde_json::to_string(observed);
        let observed = observed.map_err(|error| sqlx::Error::Encode(error.into()))?;
        let report = "select * from devart_private.report_sandboxes($1, $2, $3::jsonb)";
        let orphans = sqlx::query_scalar(report)
            .bind(self.runner)
            .bind(self.lead.lease_token())
            .bind(observed)
            .fetch_all(OneTrip::Alone(&self.pool))
            .await;
        self.heard(orphans)
    }

    /// Issues a single-use token for the program in a sandbox. `None` if it needs no token.
    pub async fn token(&self, id: Uuid) -> Result<Option<String>> {
        let token = sqlx::query_scalar("select devart_private.sandbox_token($1, $2)")
            .bind(id)
            .bind(self.lead.lease_token())
            .fetch_one(OneTrip::Alone(&self.pool))
            .await;
        self.heard(token)
    }
}

impl Wishes {
    /// Adds a row. A row that cannot be parsed fails only its own sandbox.
    fn take(&mut self, row: Value) {
        let id = id(&row);
        match (serde_json::from_value(row), id) {
            (Ok(desired), _) => self.desired.push(desired),
            (Err(error), Some(id)) => {
                let reason = format!("the runner cannot parse the sandbox specification: {error}");
                let refused = Observed::new(id, Phase::Failed).because(&reason);
                self.unreadable.push(refused);
            }
            (Err(error), None) => tracing::error!(%error, "a sandbox without an id: {error}"),
        }
    }
}

/// Whether the database rejected the data, as opposed to a lost connection or lease.
fn is_refusal(error: &sqlx::Error) -> bool {
    matches!(error, sqlx::Error::Database(_)) && !is_connection_error(error) && !is_over(error)
}

/// Whether another process has taken over.
fn is_over(error: &sqlx::Error) -> bool {
    let code = error.as_database_error().and_then(|it| it.code());
    code.as_deref() == Some(LEASE_IS_OVER)
}

fn id(row: &Value) -> Option<Uuid> {
    row.get("id")?.as_str()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_row_that_cannot_be_read_is_refused_alone() {
        let mut wishes = Wishes::default();
        wishes.take(json!({"id": Uuid::nil(), "status": "DREAMING"}));
        wishes.take(json!({"status": "DREAMING"}));
        assert!(wishes.desired.is_empty());
        let refused = &wishes.unreadable[0];
        assert_eq!((refused.id, refused.phase), (Uuid::nil(), Phase::Failed));
    }
}
