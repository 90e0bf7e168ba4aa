//! The output streams of tasks.

use sqlx::PgConnection;
use sqlx::types::Json;

use super::model::{StreamResult, StreamWrite};

pub async fn write(
    db: &mut PgConnection,
    writes: &[StreamWrite],
) -> sqlx::Result<Vec<StreamResult>> {
    sqlx::query_as("select * from devart.write_streams($1) order by place")
        .bind(Json(writes))
        .fetch_all(db)
        .await
}
