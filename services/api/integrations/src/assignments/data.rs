//! Creates, continues and reads assignments.

use devart_repository_file::RepositoryFile;
use sqlx::PgConnection;
use sqlx::types::Json;
use uuid::Uuid;

use super::model::{Assignment, AssignmentProblem, NewAssignment, ProblemFilter};

pub async fn create(
    db: &mut PgConnection,
    new: &NewAssignment,
    environment: Option<RepositoryFile>,
    idempotency_key: Option<String>,
) -> sqlx::Result<Assignment> {
    let Json(created) = sqlx::query_scalar(
        "select devart.assign(
             $1, $2, $3, $4, $5, $6, $7::text::devart.task_priority, $8, $9, $10, $11, $12, $13,
             $14, $15, $16, $17, $18, $19, $20)",
    )
    .bind(&new.prompt)
    .bind(&new.repository)
    .bind(&new.title)
    .bind(&new.base)
    .bind(environment.map(Json))
    .bind(new.budget_usd)
    .bind(new.priority.map(|it| it.as_str()))
    .bind(&new.files)
    .bind(&new.depends_on)
    .bind(new.needs_approval)
    .bind(new.untrusted)
    .bind(idempotency_key)
    .bind(&new.goal)
    .bind(new.dry_run)
    .bind(&new.only_if)
    .bind(&new.script)
    .bind(&new.pr_title)
    .bind(&new.pr_body)
    .bind(&new.labels)
    .bind(&new.reviewers)
    .fetch_one(db)
    .await?;
    Ok(created)
}

pub async fn add_message(
    db: &mut PgConnection,
    id: Uuid,
    message: &str,
) -> sqlx::Result<Assignment> {
    let query = sqlx::query_scalar("select devart.continue_assignment($1, $2)");
    let Json(continued) = query.bind(id).bind(message).fetch_one(db).await?;
    Ok(continued)
}

pub async fn get(db: &mut PgConnection, id: Uuid) -> sqlx::Result<Option<Assignment>> {
    let query = sqlx::query_scalar("select devart.assignment($1)");
    let found: Option<Json<Assignment>> = query.bind(id).fetch_one(db).await?;
    Ok(found.map(|Json(found)| found))
}

pub async fn problems(
    db: &mut PgConnection,
    filter: &ProblemFilter,
) -> sqlx::Result<Vec<AssignmentProblem>> {
    let query = sqlx::query_as("select * from devart.assignment_problems($1, $2, $3)");
    query
        .bind(&filter.repository)
        .bind(filter.needs_model)
        .bind(filter.changes_workflows)
        .fetch_all(db)
        .await
}
