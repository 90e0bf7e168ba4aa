//! Settings that operators may change while devart runs.

use devart_api_base::data::page::{Limit, Listed, Order, Page, page};
use devart_api_base::model::json::SmallJson;
use sqlx::{PgConnection, QueryBuilder};

use super::model::{Setting, SettingFilter};

macro_rules! all {
    () => {
        "select key, devart.readable_json(value) as value, default_value, unit, description, schema,
                updated_by, updated_at
         from devart.settings()"
    };
}

const LIST: &str = concat!(all!(), " where true");
const GET: &str = concat!(all!(), " where key = $1");

impl Listed for Setting {
    type Place = String;
    const ORDER: Order = Order::By("key");

    fn place(&self) -> String {
        self.key.clone()
    }
}

/// The settings the caller may see, by key.
pub async fn list(
    db: &mut PgConnection,
    filter: SettingFilter,
    limit: Limit,
) -> sqlx::Result<Page<Setting>> {
    page(db, QueryBuilder::new(LIST), filter.cursor, limit).await
}

/// One setting.
pub async fn get(db: &mut PgConnection, key: &str) -> sqlx::Result<Setting> {
    sqlx::query_as(GET).bind(key).fetch_one(db).await
}

/// Changes a setting; the database checks the value against the setting's schema.
pub async fn set(db: &mut PgConnection, key: &str, value: &SmallJson) -> sqlx::Result<Setting> {
    sqlx::query("select devart.set_setting($1, $2)")
        .bind(key)
        .bind(value.argument())
        .execute(&mut *db)
        .await?;
    get(db, key).await
}

/// Resets a setting to its default.
pub async fn reset(db: &mut PgConnection, key: &str) -> sqlx::Result<Setting> {
    sqlx::query("select devart.reset_setting($1)")
        .bind(key)
        .execute(&mut *db)
        .await?;
    get(db, key).await
}
