//! Service accounts and their keys.

use devart_api_base::data::page::{Limit, Listed, Page, page};
use devart_api_base::model::scalar::Timestamp;
use sqlx::types::Json;
use sqlx::{PgConnection, QueryBuilder};
use uuid::Uuid;

use super::model::{
    CreatedServiceAccount, NewServiceAccount, Scope, ServiceAccount, ServiceAccountFilter,
};
use crate::agents::model::IssuedKey;

const LIST: &str = "
    select id, name, role::text as role, scopes::text[] as scopes,
           devart.service_account_keys(id) as keys, created_by, created_at,
           devart.service_account_problem(id) as problem
    from devart.service_accounts
    where true";

const CREATE: &str = "
    select devart.create_service_account(
        $1, $2::text::devart.app_role, $3::text[]::devart.area[], $4)";

impl Listed for ServiceAccount {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

/// The accounts, newest first.
pub async fn list(
    db: &mut PgConnection,
    filter: &ServiceAccountFilter,
    limit: Limit,
) -> sqlx::Result<Page<ServiceAccount>> {
    page(db, QueryBuilder::new(LIST), filter.cursor, limit).await
}

/// Creates an account and its first key.
pub async fn create(
    db: &mut PgConnection,
    account: &NewServiceAccount,
) -> sqlx::Result<CreatedServiceAccount> {
    let scopes: Vec<&str> = account.scopes.iter().copied().map(Scope::as_str).collect();
    let Json(created) = sqlx::query_scalar(CREATE)
        .bind(&account.name)
        .bind(account.role.as_str())
        .bind(scopes)
        .bind(account.expires_at)
        .fetch_one(db)
        .await?;
    Ok(created)
}

/// Creates another key for an account.
pub async fn rotate_key(
    db: &mut PgConnection,
    id: Uuid,
    expires_at: Option<Timestamp>,
) -> sqlx::Result<IssuedKey> {
    let Json(key) = sqlx::query_scalar("select devart.rotate_service_key($1, $2)")
        .bind(id)
        .bind(expires_at)
        .fetch_one(db)
        .await?;
    Ok(key)
}

/// Revokes a key at once.
pub async fn revoke_key(db: &mut PgConnection, id: Uuid, key_id: &str) -> sqlx::Result<()> {
    sqlx::query("select devart.revoke_service_key($1, $2)")
        .bind(id)
        .bind(key_id)
        .execute(db)
        .await?;
    Ok(())
}

/// Deletes an account, which immediately invalidates its keys.
pub async fn delete(db: &mut PgConnection, id: Uuid) -> sqlx::Result<()> {
    sqlx::query("select devart.delete_service_account($1)")
        .bind(id)
        .execute(db)
        .await?;
    Ok(())
}

/// Makes the caller the issuer of the account's active keys.
pub async fn adopt(db: &mut PgConnection, id: Uuid) -> sqlx::Result<()> {
    let adopt = sqlx::query("select devart.adopt_service_account($1)");
    adopt.bind(id).execute(db).await.map(drop)
}
