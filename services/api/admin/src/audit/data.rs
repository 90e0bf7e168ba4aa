//! The audit log.

use devart_api_base::data::page::{Limit, Listed, Page, page};
use sqlx::{PgConnection, QueryBuilder};

use super::model::{AuditEntry, AuditFilter};

const LIST: &str = "
    select id, at, actor, action, table_name, row_id, devart.readable_json(before) as before,
           devart.readable_json(after) as after, project, actor_name, summary, name, changes, names
    from devart.audit_report(only_table => ";

impl Listed for AuditEntry {
    type Place = i64;

    fn place(&self) -> i64 {
        self.id
    }
}

/// The entries of the audit log, newest first.
pub async fn list(
    db: &mut PgConnection,
    filter: &AuditFilter,
    limit: Limit,
) -> sqlx::Result<Page<AuditEntry>> {
    let mut query = QueryBuilder::new(LIST);
    query
        .push_bind(filter.table_name.clone())
        .push(", only_row => ")
        .push_bind(filter.row_id.clone())
        .push(", only_actor => ")
        .push_bind(filter.actor.clone())
        .push(", since => ")
        .push_bind(filter.since)
        .push(", until => ")
        .push_bind(filter.until)
        .push(", all_projects => ")
        .push_bind(filter.all_projects)
        .push(", before_id => ")
        .push_bind(filter.cursor)
        .push(", max_rows => ")
        .push_bind(limit.rows() as i32)
        .push(") where true");
    page(db, query, filter.cursor, limit).await
}
