//! Several deployments of a model.

mod failover;
mod management;
mod races;
mod routing;

use super::*;
use crate::support::api::Api;

/// `smart` with a second deployment, at the provider `second`.
async fn with_second(url: &str) -> Result<World> {
    let world = World::start_with(&[("GATEWAY_PROVIDER_SECOND_URL", url)]).await?;
    world
        .sql("select devart.add_model_deployment(id, 'second') from devart.models")
        .await?;
    Ok(world)
}

/// Makes this provider's deployment the only healthy one. The other remains as a last resort.
async fn prefer(world: &World, provider: &str) -> Result<()> {
    let cool = "update devart.model_deployments set is_rate_limited = false, failures = 0,
        cooling_until = case when provider <> $1 then now() + interval '1 hour' end";
    sqlx::query(cool)
        .bind(provider)
        .execute(&world.db.owner)
        .await?;
    Ok(())
}

/// The provider that serves a request.
async fn served_by(world: &World, client: &Http, route: &str, body: Value) -> Result<Value> {
    client.post(route, body).await?.expect(200);
    Ok(world.last_call().await["provider"].take())
}

async fn is_deferred(world: &World) -> Result<bool> {
    let query = "select deferred_until is not null from devart.service_registry where id = $1";
    Ok(sqlx::query_scalar(query)
        .bind(world.smart)
        .fetch_one(&world.db.owner)
        .await?)
}
