//! Looking up short ids.

use sqlx::PgConnection;

use super::model::ShortIdMatch;

/// Everything with this short id that the caller may see.
pub async fn find(db: &mut PgConnection, short_id: &str) -> sqlx::Result<Vec<ShortIdMatch>> {
    sqlx::query_as("select kind, id from devart.find_by_short_id($1)")
        .bind(short_id)
        .fetch_all(db)
        .await
}
