//! Accounts at tool servers that use OAuth.

use devart_api_base::data::page::{Limit, Listed, Page, page};
use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::model::{
    Authorization, AuthorizationResponse, NewToolAuthorization, ToolConnection,
    ToolConnectionFilter,
};

impl Listed for ToolConnection {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

pub async fn list(
    db: &mut PgConnection,
    filter: &ToolConnectionFilter,
    limit: Limit,
) -> sqlx::Result<Page<ToolConnection>> {
    let mut query = QueryBuilder::<Postgres>::new("select * from devart.list_tool_connections(");
    query.push("server => ").push_bind(&filter.server);
    query.push(", customer => ").push_bind(&filter.customer);
    query.push(", own => ").push_bind(filter.own);
    query.push(", before => ").push_bind(filter.cursor);
    query.push(", max_rows => ").push_bind(limit.rows());
    query.push("::int) where true");
    page(db, query, filter.cursor, limit).await
}

pub async fn disconnect(db: &mut PgConnection, id: Uuid) -> sqlx::Result<()> {
    let delete = sqlx::query("select devart.disconnect_tool($1)").bind(id);
    delete.execute(db).await.map(drop)
}

pub async fn authorize(db: &mut PgConnection, new: &NewToolAuthorization) -> sqlx::Result<Uuid> {
    sqlx::query_scalar("select devart.authorize_tool($1, $2, $3, $4)")
        .bind(&new.server)
        .bind(&new.customer)
        .bind(&new.return_url)
        .bind(new.user_id)
        .fetch_one(db)
        .await
}

pub async fn confirm(
    db: &mut PgConnection,
    response: &AuthorizationResponse,
    customer: Option<&str>,
) -> sqlx::Result<Uuid> {
    sqlx::query_scalar("select devart.confirm_tool_consent($1, $2, $3, $4, $5)")
        .bind(&response.state)
        .bind(&response.code)
        .bind(&response.iss)
        .bind(&response.error)
        .bind(customer)
        .fetch_one(db)
        .await
}

/// Returns an authorization's progress. Must run as the login role.
pub async fn authorization(db: &mut PgConnection, id: Uuid) -> sqlx::Result<Option<Authorization>> {
    sqlx::query_as("select * from devart_private.tool_authorization($1)")
        .bind(id)
        .fetch_optional(db)
        .await
}

/// Returns the URL to which an OAuth callback redirects the browser. Must run as the login role.
pub async fn callback_target(
    db: &mut PgConnection,
    server: &str,
    state: &str,
) -> sqlx::Result<Option<String>> {
    sqlx::query_scalar("select devart_private.tool_callback_target($1, $2)")
        .bind(server)
        .bind(state)
        .fetch_one(db)
        .await
}
