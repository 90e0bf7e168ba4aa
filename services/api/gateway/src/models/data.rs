//! Models, the price catalog, and gateway tokens.

use devart_api_base::data::page::{Limit, Listed, Page, page};
use devart_api_base::model::service::BudgetPeriod;
use sqlx::types::Json;
use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::model::{
    CatalogEntry, GatewayAddress, GatewayTokenRequest, Model, ModelTest, NewModel, PriceChange,
    PriceUpdate,
};

macro_rules! select_models {
    () => {
        "select id, name, provider, upstream, max_output_tokens, status::text as status, budget_usd,
             period::text as period, spent_usd, held_usd, fallback, input_price, output_price,
             cached_input_price, cache_write_price, created_at, is_pattern, health, last_error,
             last_error_at, retirement, price_warning
         from devart.model_status"
    };
}

const ADD: &str = "select devart.add_model(
    name => $1, provider => $2, upstream => $3, input_price => $4, output_price => $5,
    cached_input_price => $6, cache_write_price => $7, max_output_tokens => $8, budget_usd => $9,
    period => $10::text::devart.budget_period, fallback => $11)";

const CATALOG: &str = "select provider, model, input_price, output_price, cached_input_price,
        cache_write_price, max_output_tokens, to_char(as_of, 'YYYY-MM-DD') as as_of
    from devart.model_catalog where strpos(lower(model), lower($1)) > 0
    order by provider not in ('openai', 'anthropic'), model <> $1, provider, model limit $2";

const TEST_RESULT: &str = "select r.*
    from devart.model_health h, jsonb_to_record(h.test_result)
        as r (ok boolean, error text, call_id uuid, cost_usd numeric, duration_ms int)
    where h.id = $1 and h.test_result is not null";

const PROVIDERS: &str = "select distinct on (p.key)
        p.key as name, p.value ->> 'kind' as kind, (p.value -> 'has_key')::boolean as has_key
    from devart.gateways g, jsonb_each(g.providers) p
    where g.online_until > now() order by p.key, g.online_until desc";

impl Listed for Model {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

/// The models that the caller may see, newest first.
pub async fn list(
    db: &mut PgConnection,
    cursor: Option<Uuid>,
    limit: Limit,
) -> sqlx::Result<Page<Model>> {
    let query = QueryBuilder::<Postgres>::new(concat!(select_models!(), " where true"));
    page(db, query, cursor, limit).await
}

/// Adds a model, or changes the one with its name.
pub async fn add(db: &mut PgConnection, model: &NewModel) -> sqlx::Result<Model> {
    let id: Uuid = sqlx::query_scalar(ADD)
        .bind(&model.name)
        .bind(&model.provider)
        .bind(&model.upstream)
        .bind(model.input_price)
        .bind(model.output_price)
        .bind(model.cached_input_price)
        .bind(model.cache_write_price)
        .bind(model.max_output_tokens)
        .bind(model.budget_usd)
        .bind(model.period.map(BudgetPeriod::as_str))
        .bind(&model.fallback)
        .fetch_one(&mut *db)
        .await?;
    sqlx::query_as(concat!(select_models!(), " where id = $1"))
        .bind(id)
        .fetch_one(db)
        .await
}

/// Removes a model.
pub async fn remove(db: &mut PgConnection, id: Uuid) -> sqlx::Result<()> {
    sqlx::query("select devart.remove_model($1)")
        .bind(id)
        .execute(db)
        .await
        .map(drop)
}

/// Asks a gateway to test a model.
pub async fn request_test(db: &mut PgConnection, id: Uuid) -> sqlx::Result<()> {
    sqlx::query("select devart.test_model($1)")
        .bind(id)
        .execute(db)
        .await
        .map(drop)
}

/// The result of a model's latest test, once it has ended.
pub async fn test_result(db: &mut PgConnection, id: Uuid) -> sqlx::Result<Option<ModelTest>> {
    sqlx::query_as(TEST_RESULT)
        .bind(id)
        .fetch_optional(db)
        .await
}

/// Copies the catalog's prices to all models.
pub async fn update_prices(
    db: &mut PgConnection,
    update: &PriceUpdate,
) -> sqlx::Result<Vec<PriceChange>> {
    sqlx::query_as("select * from devart.update_model_prices($1, $2)")
        .bind(update.catalog.as_ref().map(Json))
        .bind(update.dry_run)
        .fetch_all(db)
        .await
}

/// The gateway at `url`, as the running processes report it.
pub async fn address(db: &mut PgConnection, url: Option<String>) -> sqlx::Result<GatewayAddress> {
    let online = "select exists (select from devart.gateways where online_until > now())";
    Ok(GatewayAddress {
        url,
        online: sqlx::query_scalar(online).fetch_one(&mut *db).await?,
        providers: sqlx::query_as(PROVIDERS).fetch_all(db).await?,
    })
}

/// Catalog entries whose model's name contains `search`; OpenAI's and Anthropic's first.
pub async fn catalog(
    db: &mut PgConnection,
    search: &str,
    limit: Limit,
) -> sqlx::Result<Vec<CatalogEntry>> {
    sqlx::query_as(CATALOG)
        .bind(search)
        .bind(limit.rows() - 1)
        .fetch_all(db)
        .await
}

/// The key with which a task calls the gateway.
pub async fn token(
    db: &mut PgConnection,
    task_id: Uuid,
    request: &GatewayTokenRequest,
) -> sqlx::Result<Option<String>> {
    sqlx::query_scalar("select devart.gateway_token($1, $2, $3)")
        .bind(task_id)
        .bind(request.lease_token)
        .bind(request.provider_fetch.unwrap_or(true))
        .fetch_one(db)
        .await
}

/// Fails if the caller is a user whose session has ended.
pub async fn check_session(db: &mut PgConnection) -> sqlx::Result<()> {
    sqlx::query("select devart.my_user_id()")
        .execute(db)
        .await
        .map(drop)
}
