//! Standing grants.

use devart_api_base::data::page::{Limit, Listed, Page, page};
use sqlx::{PgConnection, QueryBuilder};
use uuid::Uuid;

use super::model::{ApprovalGrant, GrantFilter, NewGrant};

macro_rules! grant_columns {
    () => {
        "id, subject::text as subject, pattern, agent_id, max_uses, max_usd, expires_at, reason,
         uses, used_usd, requested_by, created_at, granted_at, ended_at"
    };
}

const LIST: &str = concat!(
    "select ",
    grant_columns!(),
    " from devart.approval_grants where true"
);

const REQUEST: &str = concat!(
    "select ",
    grant_columns!(),
    " from devart.request_grant(
         subject => $1::text::devart.approval_subject, pattern => $2, max_uses => $3,
         expires_at => $4, max_usd => $5, agent_id => $6, reason => $7)"
);

impl Listed for ApprovalGrant {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

/// The grants, newest first.
pub async fn list(
    db: &mut PgConnection,
    filter: &GrantFilter,
    limit: Limit,
) -> sqlx::Result<Page<ApprovalGrant>> {
    page(db, QueryBuilder::new(LIST), filter.cursor, limit).await
}

/// Requests a grant from the approvers.
pub async fn request(db: &mut PgConnection, grant: &NewGrant) -> sqlx::Result<ApprovalGrant> {
    sqlx::query_as(REQUEST)
        .bind(grant.subject.as_str())
        .bind(&grant.pattern)
        .bind(grant.max_uses)
        .bind(grant.expires_at)
        .bind(grant.max_usd)
        .bind(grant.agent_id)
        .bind(&grant.reason)
        .fetch_one(db)
        .await
}

/// Ends a grant, or withdraws the request for it.
pub async fn end(db: &mut PgConnection, id: Uuid) -> sqlx::Result<()> {
    sqlx::query("select devart.end_grant($1)")
        .bind(id)
        .execute(db)
        .await
        .map(drop)
}
