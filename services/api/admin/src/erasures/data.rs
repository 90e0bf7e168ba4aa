//! Erasures, and the retention periods of a project.

use devart_api_base::data::page::{Limit, Listed, Page, page};
use sqlx::types::Json;
use sqlx::{PgConnection, QueryBuilder};
use uuid::Uuid;

use super::model::{Erasure, ErasurePreview, NewErasure, Retention};

impl Listed for Erasure {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

pub async fn list(
    db: &mut PgConnection,
    cursor: Option<Uuid>,
    limit: Limit,
) -> sqlx::Result<Page<Erasure>> {
    let query = QueryBuilder::new("select * from devart.erasures() where true");
    page(db, query, cursor, limit).await
}

pub async fn get(db: &mut PgConnection, id: Uuid) -> sqlx::Result<Option<Erasure>> {
    sqlx::query_as("select * from devart.erasures() where id = $1")
        .bind(id)
        .fetch_optional(db)
        .await
}

pub async fn preview(db: &mut PgConnection, new: &NewErasure) -> sqlx::Result<ErasurePreview> {
    let Json(preview) = sqlx::query_scalar("select devart.preview_erasure($1, $2, $3, $4, $5)")
        .bind(&new.customer)
        .bind(&new.task)
        .bind(&new.call)
        .bind(&new.user_email)
        .bind(&new.tag)
        .fetch_one(db)
        .await?;
    Ok(preview)
}

pub async fn start(db: &mut PgConnection, new: &NewErasure) -> sqlx::Result<Erasure> {
    let id = sqlx::query_scalar("select devart.erase($1, $2, $3, $4, $5, $6)")
        .bind(&new.customer)
        .bind(&new.task)
        .bind(&new.call)
        .bind(&new.user_email)
        .bind(&new.tag)
        .bind(new.keep_tags)
        .fetch_one(&mut *db)
        .await?;
    get(db, id).await?.ok_or(sqlx::Error::RowNotFound)
}

pub async fn retention(db: &mut PgConnection) -> sqlx::Result<Retention> {
    let Json(retention) = sqlx::query_scalar("select devart.project_retention()")
        .fetch_one(db)
        .await?;
    Ok(retention)
}

pub async fn set_retention(db: &mut PgConnection, retention: &Retention) -> sqlx::Result<()> {
    sqlx::query("select devart.set_project_retention($1)")
        .bind(Json(retention))
        .execute(db)
        .await?;
    Ok(())
}
