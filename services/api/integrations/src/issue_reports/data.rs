//! The list of issues, their totals, and the texts of a turn.

use devart_api_base::data::page::{Limit, Listed, Page, page};
use sqlx::types::Json;
use sqlx::{PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::model::{IssueFilter, IssueTotals, ListedIssue, TurnTexts};

impl Listed for ListedIssue {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

pub async fn list(
    db: &mut PgConnection,
    filter: &IssueFilter,
    limit: Limit,
) -> sqlx::Result<Page<ListedIssue>> {
    let mut query = QueryBuilder::<Postgres>::new("select * from devart.list_issues(");
    query
        .push_bind(filter.repository.clone())
        .push(", ")
        .push_bind(filter.cursor)
        .push(", ")
        .push_bind(limit.rows() as i32)
        .push(", ")
        .push_bind(filter.with_assignments.unwrap_or_default())
        .push(") where true");
    page(db, query, None, limit).await
}

pub async fn totals(db: &mut PgConnection, with_assignments: bool) -> sqlx::Result<IssueTotals> {
    let query = sqlx::query_as("select * from devart.issue_totals($1)").bind(with_assignments);
    let items = query.fetch_all(db).await?;
    Ok(IssueTotals { items })
}

pub async fn texts(db: &mut PgConnection, task_id: Uuid) -> sqlx::Result<Option<TurnTexts>> {
    let query = sqlx::query_scalar("select devart.turn_texts($1)");
    let found: Option<Json<TurnTexts>> = query.bind(task_id).fetch_one(db).await?;
    Ok(found.map(|Json(found)| found))
}
