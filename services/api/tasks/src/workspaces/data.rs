//! The workspaces of tasks.

use sqlx::PgConnection;
use sqlx::types::Json;
use uuid::Uuid;

use super::model::{OpenWorkspace, Workspace, WorkspaceOpening, WorkspaceSave};
use crate::files::upload::Parts;

/// An archive that is being stored.
pub struct Upload {
    pub task_id: Uuid,
    pub lease_token: Uuid,
    pub name: String,
    /// Set by the first part.
    pub id: Option<Uuid>,
}

impl Parts for Upload {
    type Stored = Uuid;
    const MOST_BYTES: usize = 1 << 30;
    const TOO_LARGE: &str = "An archive must be at most 1 GiB.";

    async fn write(&mut self, db: &mut PgConnection, part: &[u8], _: bool) -> sqlx::Result<Uuid> {
        let id = sqlx::query_scalar("select devart.upload_workspace_archive($1, $2, $3, $4, $5)")
            .bind(self.task_id)
            .bind(self.lease_token)
            .bind(&self.name)
            .bind(part)
            .bind(self.id)
            .fetch_one(db)
            .await?;
        Ok(*self.id.insert(id))
    }
}

pub async fn open(
    db: &mut PgConnection,
    task_id: Uuid,
    name: &str,
    opening: &WorkspaceOpening,
) -> sqlx::Result<OpenWorkspace> {
    let Json(opened) = sqlx::query_scalar("select devart.open_workspace($1, $2, $3, $4, $5)")
        .bind(task_id)
        .bind(opening.lease_token)
        .bind(name)
        .bind(&opening.path)
        .bind(opening.wait)
        .fetch_one(db)
        .await?;
    Ok(opened)
}

/// Returns the bytes that are left.
pub async fn save(
    db: &mut PgConnection,
    task_id: Uuid,
    name: &str,
    save: &WorkspaceSave,
) -> sqlx::Result<i64> {
    sqlx::query_scalar("select devart.save_workspace($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11)")
        .bind(task_id)
        .bind(save.lease_token)
        .bind(name)
        .bind(save.id)
        .bind(save.files.as_ref().map(Json))
        .bind(save.call_id)
        .bind(&save.step)
        .bind(&save.replayed)
        .bind(save.full)
        .bind(save.last)
        .bind(save.age_ms)
        .fetch_one(db)
        .await
}

pub async fn report_lost(db: &mut PgConnection, task_id: Uuid, lease: Uuid) -> sqlx::Result<()> {
    let query = sqlx::query("select devart.report_lost_state($1, $2)");
    query.bind(task_id).bind(lease).execute(db).await.map(drop)
}

pub async fn list(db: &mut PgConnection, task_id: Uuid) -> sqlx::Result<Vec<Workspace>> {
    let query = sqlx::query_scalar("select devart.task_workspaces($1)");
    let Json(workspaces) = query.bind(task_id).fetch_one(db).await?;
    Ok(workspaces)
}

/// Reads the next part of an archive, which is empty at its end.
pub async fn read(
    db: &mut PgConnection,
    task_id: Uuid,
    id: Uuid,
    start: i64,
) -> sqlx::Result<Vec<u8>> {
    let query = sqlx::query_scalar("select devart.read_workspace_archive($1, $2, $3)");
    query.bind(task_id).bind(id).bind(start).fetch_one(db).await
}
