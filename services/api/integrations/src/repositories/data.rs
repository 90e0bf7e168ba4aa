//! Lists, adds and removes repositories.

use devart_api_types::repository::Repositories;
use sqlx::PgConnection;
use sqlx::types::Json;

use super::model::{NewRepository, RepositoryName};

pub async fn list(db: &mut PgConnection) -> sqlx::Result<Repositories> {
    let query = "select coalesce(jsonb_agg(r), '[]') from devart.list_repositories() r";
    let Json(items) = sqlx::query_scalar(query).fetch_one(db).await?;
    Ok(Repositories { items })
}

pub async fn add(db: &mut PgConnection, it: &NewRepository) -> sqlx::Result<RepositoryName> {
    let name = sqlx::query_scalar("select devart.add_repository($1, $2, $3, $4)")
        .bind(&it.location)
        .bind(&it.name)
        .bind(&it.base)
        .bind(&it.push_options)
        .fetch_one(db)
        .await?;
    Ok(RepositoryName { name })
}

pub async fn remove(db: &mut PgConnection, name: &str) -> sqlx::Result<()> {
    let query = sqlx::query("select devart.remove_repository($1)");
    query.bind(name).execute(db).await.map(drop)
}

pub async fn at(db: &mut PgConnection, location: &str) -> sqlx::Result<RepositoryName> {
    let query = sqlx::query_scalar("select devart.repository_at($1)");
    let name = query.bind(location).fetch_one(db).await?;
    Ok(RepositoryName { name })
}
