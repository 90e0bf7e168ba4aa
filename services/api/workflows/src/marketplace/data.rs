//! The marketplace: workflows and agents that are published within an installation.

use devart_api_base::data::page::{Limit, Listed, Order, Page, page};
use serde_json::Value;
use sqlx::types::Json;
use sqlx::{FromRow, PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::model::{
    Installation, Installed, Item, ItemFilter, ItemOrder, ItemStatus, ItemType, ItemVersion,
    NewItem, WholeItem,
};

/// `$figures` is the SQL expression for the item's usage statistics.
macro_rules! item_columns {
    ($figures:literal) => {
        concat!(
            "id, name, version, type::text as type, description, tags, repository_url,
             encode(digest, 'hex') as digest, publisher, status::text as status, status_reason,
             created_at, ",
            $figures,
            " as observed"
        )
    };
}

const SEARCH: &str = concat!(
    "select ",
    item_columns!("devart.item_figures(name)"),
    ", place from devart.marketplace_items join devart.search_marketplace("
);
const VERSIONS: &str = concat!(
    "select ",
    item_columns!("devart.item_figures(name, version)"),
    " from devart.marketplace_items where name = "
);
const GET: &str = concat!(
    "select ",
    item_columns!("devart.item_figures(name, version)"),
    ", manifest from devart.marketplace_items where name = $1 and version = $2"
);
const PUBLISH: &str = "
    select version from devart.publish_item(
        $1, $2, $3::text::devart.item_type, $4, $5, $6, $7)";
const SET_STATUS: &str = "
    select version from devart.set_item_status($1, $2, $3::text::devart.item_status, $4)";
const INSTALL: &str = "
    select devart.install_item($1, $2, $3, coalesce($4::jsonb, '{}'), $5)";

/// A search result and its sort key.
#[derive(FromRow)]
pub struct Found {
    #[sqlx(flatten)]
    item: Item,
    place: String,
}

impl serde::Serialize for Found {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.item.serialize(serializer)
    }
}

impl Listed for Found {
    type Place = String;
    const ORDER: Order = Order::By("place");

    fn place(&self) -> String {
        self.place.clone()
    }
}

impl Listed for Item {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

/// Searches the marketplace. For each name, returns the version that would be installed.
pub async fn search(
    db: &mut PgConnection,
    filter: ItemFilter,
    limit: Limit,
) -> sqlx::Result<Page<Found>> {
    let mut query = QueryBuilder::<Postgres>::new(SEARCH);
    query
        .push_bind(filter.q)
        .push(", ")
        .push_bind(filter.tag)
        .push(", ")
        .push_bind(filter.r#type.map(ItemType::as_str))
        .push("::text::devart.item_type, ")
        .push_bind(filter.sort == Some(ItemOrder::Use))
        .push(", ")
        .push_bind(filter.cursor.clone())
        .push(", ")
        .push_bind(limit.rows())
        .push("::int) on item_id = id where true");
    page(db, query, filter.cursor, limit).await
}

/// The versions of a name, the latest published first.
pub async fn versions(
    db: &mut PgConnection,
    name: &str,
    cursor: Option<Uuid>,
    limit: Limit,
) -> sqlx::Result<Page<Item>> {
    let mut query = QueryBuilder::<Postgres>::new(VERSIONS);
    query.push_bind(name.to_owned());
    page(db, query, cursor, limit).await
}

/// One version with its manifest.
pub async fn get(db: &mut PgConnection, it: &ItemVersion) -> sqlx::Result<WholeItem> {
    sqlx::query_as(GET)
        .bind(&it.name)
        .bind(&it.version)
        .fetch_one(db)
        .await
}

/// Publishes a version.
pub async fn publish(db: &mut PgConnection, item: &NewItem) -> sqlx::Result<WholeItem> {
    let version = sqlx::query_scalar(PUBLISH)
        .bind(&item.name)
        .bind(&item.version)
        .bind(item.r#type.as_str())
        .bind(item.manifest.argument())
        .bind(&item.description)
        .bind(&item.tags)
        .bind(&item.repository_url)
        .fetch_one(&mut *db)
        .await?;
    let name = item.name.clone();
    get(db, &ItemVersion { name, version }).await
}

/// Sets a version's status, which determines whether it can be installed.
pub async fn set_status(
    db: &mut PgConnection,
    it: &ItemVersion,
    status: ItemStatus,
    reason: Option<&str>,
) -> sqlx::Result<WholeItem> {
    sqlx::query(SET_STATUS)
        .bind(&it.name)
        .bind(&it.version)
        .bind(status.as_str())
        .bind(reason)
        .fetch_one(&mut *db)
        .await?;
    get(db, it).await
}

/// Installs a version, which creates the workflow or registers the agent.
pub async fn install(
    db: &mut PgConnection,
    it: &ItemVersion,
    how: &Installation,
) -> sqlx::Result<Installed> {
    let configuration = how.configuration.as_ref().map(|it| it.argument());
    let Json(installed) = sqlx::query_scalar(INSTALL)
        .bind(&it.name)
        .bind(&it.version)
        .bind(&how.agent_name)
        .bind(configuration)
        .bind(how.overwrite.unwrap_or(true))
        .fetch_one(db)
        .await?;
    Ok(installed)
}

/// An agent's card in the format of the A2A protocol.
pub async fn card(db: &mut PgConnection, it: &ItemVersion, url: &str) -> sqlx::Result<Value> {
    let card: Option<Value> = sqlx::query_scalar("select devart.agent_card($1, $2, $3)")
        .bind(&it.name)
        .bind(&it.version)
        .bind(url)
        .fetch_one(db)
        .await?;
    card.ok_or(sqlx::Error::RowNotFound)
}
