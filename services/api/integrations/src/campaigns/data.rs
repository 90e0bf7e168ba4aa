//! Reads campaigns, and the repositories that one would select.

use sqlx::PgConnection;
use sqlx::types::Json;
use uuid::Uuid;

use super::model::{Campaign, RepositoryMatches, RepositorySelection};

pub async fn get(db: &mut PgConnection, run_id: Uuid) -> sqlx::Result<Option<Campaign>> {
    let query = sqlx::query_scalar("select devart.campaign($1)");
    let found: Option<Json<Campaign>> = query.bind(run_id).fetch_one(db).await?;
    Ok(found.map(|Json(found)| found))
}

pub async fn matches(
    db: &mut PgConnection,
    selection: &RepositorySelection,
) -> sqlx::Result<RepositoryMatches> {
    let query = sqlx::query_scalar("select devart.match_repositories($1)");
    let Json(found) = query.bind(Json(selection)).fetch_one(db).await?;
    Ok(found)
}
