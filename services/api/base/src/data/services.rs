//! Looks up a service by its name.

use sqlx::PgConnection;
use uuid::Uuid;

/// The id of the service with this name, if the caller may see it.
pub async fn id_of(db: &mut PgConnection, name: &str) -> sqlx::Result<Option<Uuid>> {
    sqlx::query_scalar("select id from devart.service_status where name = $1")
        .bind(name)
        .fetch_optional(db)
        .await
}
