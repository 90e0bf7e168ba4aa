//! Users' saved views of lists.

use sqlx::PgConnection;
use uuid::Uuid;

use super::model::{NewView, SavedView};

macro_rules! all {
    () => {
        "select id, page, name, query, updated_at from devart.saved_views()"
    };
}

const LIST: &str = all!();
const GET: &str = concat!(all!(), " where id = $1");

/// The caller's views.
pub async fn list(db: &mut PgConnection) -> sqlx::Result<Vec<SavedView>> {
    sqlx::query_as(LIST).fetch_all(db).await
}

/// Saves a view.
pub async fn save(db: &mut PgConnection, view: &NewView) -> sqlx::Result<SavedView> {
    let id: Uuid = sqlx::query_scalar("select devart.save_view($1, $2, $3)")
        .bind(&view.page)
        .bind(&view.name)
        .bind(&view.query)
        .fetch_one(&mut *db)
        .await?;
    sqlx::query_as(GET).bind(id).fetch_one(db).await
}

/// Deletes a view.
pub async fn delete(db: &mut PgConnection, id: Uuid) -> sqlx::Result<()> {
    sqlx::query("select devart.delete_view($1)")
        .bind(id)
        .execute(db)
        .await?;
    Ok(())
}
