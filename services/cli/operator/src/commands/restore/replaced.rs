//! Carries over the revocations and erasures that the replaced database has and the backup lacks.
//!
//! That database may belong to another installation, so a missing row proves nothing. It may also
//! be damaged, which must not prevent the restore.

use std::collections::HashMap;

use anyhow::Result;
use sqlx::{AssertSqlSafe, PgConnection};
use uuid::Uuid;

/// The kinds of `devart_private.revoke_again`, each with a query for id, project and role.
const REVOKED: [(&str, &str); 11] = [
    (
        "agent key",
        "select key_id, null, null from devart_private.agent_api_keys
        where revoked_at is not null",
    ),
    (
        "service account key",
        "select key_id, null, null from devart_private.service_account_keys
        where revoked_at is not null",
    ),
    (
        "gateway key",
        "select id, null, null from devart.gateway_keys where revoked_at is not null",
    ),
    (
        "agent",
        "select id, null, null from devart.agents where status = 'DEACTIVATED'",
    ),
    (
        "service account",
        "select row_id, null, null from devart.audit_log
        where table_name = 'service_accounts' and action = 'delete'",
    ),
    (
        "standing grant",
        "select id, null, null from devart.approval_grants
        where ended_at is not null",
    ),
    (
        "tool connection",
        "select row_id, null, null from devart.audit_log
        where table_name = 'tool_connections' and action = 'delete'",
    ),
    (
        "session",
        "select id, null, null from devart_private.sessions where ended_at is not null",
    ),
    (
        "user",
        "select user_id, null, null from devart_private.suspended_users",
    ),
    (
        "role",
        "select distinct l.row_id, null, r.role from devart.audit_log l
        left join devart.user_roles r on r.user_id::text = l.row_id
        where l.table_name = 'user_roles' and l.action <> 'insert'",
    ),
    (
        "membership",
        "select distinct l.row_id, l.before ->> 'project_id', m.role
        from devart.audit_log l left join devart.project_members m
            on m.user_id::text = l.row_id and m.project_id::text = l.before ->> 'project_id'
        where l.table_name = 'project_members' and l.action <> 'insert'",
    ),
];

/// The erasures that found something, as the arguments of `devart_private.note_undone_erasure`.
const ERASURES: &str = "
    select l.row_id::uuid, l.project_id, l.after ->> 'kind', (l.after ->> 'subject_id')::uuid,
        format('%s in the project %s, erased at %s by %s',
            concat_ws(' ', l.after ->> 'kind', l.after ->> 'subject_id'), p.name,
            date_trunc('second', l.at), l.actor)
    from devart.audit_log l join devart.projects p on p.id = l.project_id
    where l.table_name = 'erasures' and not l.after ? 'matched'";

/// What identifies the customer or tag of an erasure. It is kept out of the audit log, whose readers
/// could test guesses against it.
const TAG_DIGESTS: &str =
    "select id, tag_digest from devart_private.erasures where tag_digest is not null";

/// Those that an earlier restore has undone, and that have not been repeated.
const UNDONE: &str =
    "select id, project_id, kind, subject_id, description from devart_private.undone_erasures";

type Erasure = (Uuid, Uuid, String, Option<Uuid>, String);
type Revocation = (String, Option<Uuid>, Option<String>);

/// Repeats the revocations of `old` in `new`, and notes its erasures there. Returns the lines of a
/// report.
pub(super) async fn carry_over(
    old: &mut PgConnection,
    new: &mut PgConnection,
) -> Result<Vec<String>> {
    let mut lines = Vec::new();
    for (kind, query) in REVOKED {
        let sql = format!(
            "select id::text, project::uuid, role::text from ({query}) r (id, project, role)"
        );
        match sqlx::query_as(AssertSqlSafe(sql))
            .fetch_all(&mut *old)
            .await
        {
            Ok(revocations) => lines.extend(revoke(new, kind, revocations).await),
            Err(error) => lines.push(format!("Check each {kind} by hand: {error}")),
        }
    }
    let mut erasures: Vec<Erasure> = Vec::new();
    match erasures_of(old).await {
        Ok(found) => erasures.extend(found),
        Err(error) => lines.push(format!("Check the erasures by hand: {error}")),
    }
    // A database that has not been migrated lacks the table.
    erasures.extend(
        sqlx::query_as(UNDONE)
            .fetch_all(old)
            .await
            .unwrap_or_default(),
    );
    for (id, project, kind, subject, description) in erasures {
        let sql = "select devart_private.note_undone_erasure($1, $2, $3, $4, $5)";
        let query = sqlx::query(sql).bind(id).bind(project).bind(kind);
        query
            .bind(subject)
            .bind(description)
            .execute(&mut *new)
            .await?;
    }
    Ok(lines)
}

async fn erasures_of(old: &mut PgConnection) -> sqlx::Result<Vec<Erasure>> {
    let mut erasures: Vec<Erasure> = sqlx::query_as(ERASURES).fetch_all(&mut *old).await?;
    // A database from before 0.13.0 lacks the column.
    let digests = sqlx::query_as(TAG_DIGESTS).fetch_all(old).await;
    let digests: HashMap<Uuid, Uuid> = digests.unwrap_or_default().into_iter().collect();
    for (id, _, _, subject, description) in &mut erasures {
        *subject = subject.or(digests.get(id).copied());
        if subject.is_none() {
            description.push_str(
                ". Its subject was not recorded, so repeat it and then run: devart recovery \
                 waive-erasures",
            );
        }
    }
    Ok(erasures)
}

async fn revoke(db: &mut PgConnection, kind: &str, revocations: Vec<Revocation>) -> Vec<String> {
    let mut lines = Vec::new();
    for (id, project, role) in revocations {
        let sql = "select devart_private.revoke_again($1, $2, $3, $4::devart.app_role)";
        let query = sqlx::query_scalar(sql).bind(kind).bind(&id);
        match query.bind(project).bind(role).fetch_one(&mut *db).await {
            Ok(true) => lines.push(format!("Revoked again: {kind} {id}")),
            Ok(false) => (),
            Err(error) => lines.push(format!("Revoke the {kind} {id} by hand: {error}")),
        }
    }
    lines
}
