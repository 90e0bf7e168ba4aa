//! The deployments of models.

use devart_api_base::data::page::{Limit, Listed, Page, page};
use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::model::{ModelDeployment, NewModelDeployment};

macro_rules! select_deployments {
    () => {
        "select id, model_id, model, provider, upstream, weight, is_primary, health, cooling_until,
             last_error, created_at
         from devart.deployment_status"
    };
}

impl Listed for ModelDeployment {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

/// The deployments of the models that the caller may see, newest first.
pub async fn list(
    db: &mut PgConnection,
    cursor: Option<Uuid>,
    limit: Limit,
) -> sqlx::Result<Page<ModelDeployment>> {
    let query = QueryBuilder::<Postgres>::new(concat!(select_deployments!(), " where true"));
    page(db, query, cursor, limit).await
}

/// Adds a deployment, or changes its weight.
pub async fn add(
    db: &mut PgConnection,
    model_id: Uuid,
    deployment: &NewModelDeployment,
) -> sqlx::Result<ModelDeployment> {
    let id: Uuid = sqlx::query_scalar("select devart.add_model_deployment($1, $2, $3, $4)")
        .bind(model_id)
        .bind(&deployment.provider)
        .bind(&deployment.upstream)
        .bind(deployment.weight)
        .fetch_one(&mut *db)
        .await?;
    sqlx::query_as(concat!(select_deployments!(), " where id = $1"))
        .bind(id)
        .fetch_one(db)
        .await
}

/// Removes a deployment.
pub async fn remove(db: &mut PgConnection, id: Uuid) -> sqlx::Result<()> {
    sqlx::query("select devart.remove_model_deployment($1)")
        .bind(id)
        .execute(db)
        .await
        .map(drop)
}
