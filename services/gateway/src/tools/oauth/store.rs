//! The functions of `sql/idempotent/tools` for authorizations and grants.

use anyhow::{Result, anyhow};
use devart_kit::db::{OneTrip, Pool};
use uuid::Uuid;

/// An authorization to prepare, or with a code, to exchange.
#[derive(sqlx::FromRow)]
pub struct Authorization {
    pub id: Uuid,
    pub sealed: Option<Vec<u8>>,
    pub code: Option<String>,
    pub issuer: Option<String>,
}

/// The outcome of an authorization: an error, the consent page with its state, or the grant.
#[derive(Default)]
pub struct Progress {
    pub error: Option<String>,
    pub sealed: Option<Vec<u8>>,
    pub url: Option<String>,
    pub state: Option<String>,
}

pub struct Store(pub Pool);

impl Store {
    pub async fn take_authorizations(&self, server: &str) -> sqlx::Result<Vec<Authorization>> {
        sqlx::query_as("select * from devart_private.take_tool_authorizations($1)")
            .bind(server)
            .fetch_all(OneTrip::Alone(&self.0))
            .await
    }

    pub async fn advance(
        &self,
        id: Uuid,
        progress: &Progress,
        url_digest: &str,
    ) -> sqlx::Result<()> {
        sqlx::query("select devart_private.advance_tool_authorization($1, $2, $3, $4, $5, $6)")
            .bind(id)
            .bind(&progress.error)
            .bind(&progress.sealed)
            .bind(&progress.url)
            .bind(&progress.state)
            .bind(url_digest)
            .execute(OneTrip::Alone(&self.0))
            .await
            .map(drop)
    }

    /// Reads an encrypted grant. Returns `None` if it was rejected, replaced or removed.
    pub async fn read(&self, grant_id: Uuid) -> Result<Option<Vec<u8>>> {
        sqlx::query_scalar("select devart_private.read_tool_grant($1)")
            .bind(grant_id)
            .fetch_one(OneTrip::Alone(&self.0))
            .await
            .map_err(unavailable)
    }

    /// Locks a grant so that this process can replace it. Returns false if it is already locked or
    /// its stored value is no longer `read`.
    pub async fn lock(&self, grant_id: Uuid, read: &[u8]) -> Result<bool> {
        sqlx::query_scalar("select devart_private.lock_tool_grant($1, $2)")
            .bind(grant_id)
            .bind(read)
            .fetch_one(OneTrip::Alone(&self.0))
            .await
            .map_err(unavailable)
    }

    /// Saves a grant and releases its lock. With `None`, the grant ends. Safe to repeat.
    pub async fn save(&self, grant_id: Uuid, read: &[u8], sealed: Option<&[u8]>) -> Result<()> {
        sqlx::query("select devart_private.save_tool_grant($1, $2, $3)")
            .bind(grant_id)
            .bind(read)
            .bind(sealed)
            .execute(OneTrip::Alone(&self.0))
            .await
            .map(drop)
            .map_err(unavailable)
    }

    /// Records whether a request with this grant got a token that the server accepts.
    pub async fn note_use(&self, grant_id: Uuid, works: bool) -> Result<()> {
        sqlx::query("select devart_private.note_tool_grant_use($1, $2)")
            .bind(grant_id)
            .bind(works)
            .execute(OneTrip::Alone(&self.0))
            .await
            .map(drop)
            .map_err(unavailable)
    }

    /// The server's newest grants, in that order.
    pub async fn newest(&self, server: &str) -> Result<Vec<(Uuid, Vec<u8>)>> {
        sqlx::query_as("select * from devart_private.newest_tool_grants($1)")
            .bind(server)
            .fetch_all(OneTrip::Alone(&self.0))
            .await
            .map_err(unavailable)
    }

    /// Pins `issuer`, unless there is a pin that it does not replace. Returns the pin.
    pub async fn pin_issuer(
        &self,
        server: &str,
        client_id: &str,
        issuer: Option<&str>,
        replaces: bool,
    ) -> Result<Option<String>> {
        sqlx::query_scalar("select devart_private.pin_tool_issuer($1, $2, $3, $4)")
            .bind(server)
            .bind(client_id)
            .bind(issuer)
            .bind(replaces)
            .fetch_one(OneTrip::Alone(&self.0))
            .await
            .map_err(unavailable)
    }

    /// The server's encrypted client, and whether it is old.
    pub async fn read_client(&self, server: &str) -> Result<Option<(Vec<u8>, bool)>> {
        sqlx::query_as("select * from devart_private.read_tool_client($1)")
            .bind(server)
            .fetch_optional(OneTrip::Alone(&self.0))
            .await
            .map_err(unavailable)
    }

    pub async fn save_client(&self, server: &str, sealed: &[u8]) -> Result<()> {
        sqlx::query("select devart_private.save_tool_client($1, $2)")
            .bind(server)
            .bind(sealed)
            .execute(OneTrip::Alone(&self.0))
            .await
            .map(drop)
            .map_err(unavailable)
    }

    /// A page of the grants that another key has encrypted.
    pub async fn outdated(&self, key_id: &[u8], after: Uuid) -> Result<Vec<(Uuid, Vec<u8>)>> {
        sqlx::query_as("select * from devart_private.outdated_tool_grants($1, $2)")
            .bind(key_id)
            .bind(after)
            .fetch_all(OneTrip::Alone(&self.0))
            .await
            .map_err(unavailable)
    }
}

/// Logs the error, and does not pass the database's message on to agents.
fn unavailable(error: sqlx::Error) -> anyhow::Error {
    tracing::warn!(%error, "a query for an OAuth grant failed: {error}");
    anyhow!("devart's database is unavailable")
}
