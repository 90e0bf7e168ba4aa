//! The input and output files of tasks.

use devart_api_base::model::file::TaskFile;
use serde::Deserialize;
use sqlx::types::Json;
use sqlx::{PgConnection, Row};
use uuid::Uuid;

use super::upload::Parts;

/// A file that is being stored.
#[derive(Default)]
pub struct Upload {
    pub name: String,
    pub content_type: Option<String>,
    pub task_id: Option<Uuid>,
    pub lease_token: Option<Uuid>,
    /// Set by the first part.
    pub id: Option<Uuid>,
}

impl Parts for Upload {
    /// The file, after its last part.
    type Stored = Option<TaskFile>;
    const MOST_BYTES: usize = 25 << 20;
    const TOO_LARGE: &str = "A file must be at most 25 MiB.";

    async fn write(
        &mut self,
        db: &mut PgConnection,
        part: &[u8],
        more: bool,
    ) -> sqlx::Result<Option<TaskFile>> {
        #[derive(Deserialize)]
        struct Unfinished {
            upload_id: Uuid,
        }
        let row = sqlx::query("select devart.upload_file($1, $2, $3, $4, $5, $6, $7)")
            .bind(&self.name)
            .bind(part)
            .bind(&self.content_type)
            .bind(self.task_id)
            .bind(self.lease_token)
            .bind(self.id)
            .bind(more)
            .fetch_one(db)
            .await?;
        if more {
            self.id = Some(row.try_get::<Json<Unfinished>, _>(0)?.upload_id);
            return Ok(None);
        }
        row.try_get(0).map(|Json(file)| file)
    }
}

/// An access token sees only output files.
pub async fn list(
    db: &mut PgConnection,
    task_id: Uuid,
    token: Option<&str>,
) -> sqlx::Result<Vec<TaskFile>> {
    if token.is_some() {
        return Ok(crate::outputs::data::get(db, task_id, token).await?.files);
    }
    let query = sqlx::query_scalar("select devart.task_files($1)");
    let Json(files) = query.bind(task_id).fetch_one(db).await?;
    Ok(files)
}

/// Reads the next part of a file, from the offset `start`.
pub async fn read(
    db: &mut PgConnection,
    task_id: Uuid,
    file_id: Uuid,
    start: i64,
    token: Option<&str>,
) -> sqlx::Result<Vec<u8>> {
    let query = sqlx::query_scalar(match token {
        Some(_) => "select devart_private.read_file_by_token($1, $2, $3, $4)",
        None => "select devart.read_task_file($1, $2, $3)",
    });
    query
        .bind(task_id)
        .bind(file_id)
        .bind(start)
        .bind(token)
        .fetch_one(db)
        .await
}
