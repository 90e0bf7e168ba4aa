//! GitHub pull requests, and the rules that turn them into tasks or runs.

use devart_api_base::data::page::{Limit, Listed, Page, page};
use devart_api_base::model::page_query::PageQuery;
use sqlx::types::Json;
use sqlx::{PgConnection, QueryBuilder};
use uuid::Uuid;

use super::model::{FeedbackTaken, GithubRule, NewGithubRule, PullRequest, PullRequestFeedback};

macro_rules! rule_columns {
    () => {
        "id, repository, event, workflow, required_capabilities, priority::text as priority,
         trust::text as trust, label, budget_usd, needs_approval, checkout, submodules, ready,
         assignable, base, branch_prefix, mergeable, allows_workflows, created_at, updated_at"
    };
}

const RULES: &str = concat!(
    "select ",
    rule_columns!(),
    " from devart.github_rules where true"
);

const SET_RULE: &str = concat!(
    "select ",
    rule_columns!(),
    " from devart.set_github_rule(
        repository => $1, event => $2, workflow => $3, required_capabilities => $4,
        priority => $5::text::devart.task_priority, trust => $6::text::devart.task_trust,
        label => $7, budget_usd => $8, needs_approval => $9, checkout => $10, submodules => $11,
        ready => $12, assignable => $13, base => $14, branch_prefix => $15, mergeable => $16,
        allows_workflows => $17)"
);

const FEEDBACK: &str = r#"
    select devart.github_feedback(
        repository => $1, pull_number => $2, comment => $3, "check" => $4, review => $5,
        task_id => $6, lease_token => $7, approved => $8)"#;

/// Queues feedback on a pull request.
pub async fn feedback(
    db: &mut PgConnection,
    feedback: &PullRequestFeedback,
) -> sqlx::Result<FeedbackTaken> {
    let Json(taken) = sqlx::query_scalar(FEEDBACK)
        .bind(&feedback.repository)
        .bind(feedback.pull_number)
        .bind(feedback.comment.as_ref().map(Json))
        .bind(feedback.check.as_ref().map(Json))
        .bind(feedback.review.as_ref().map(Json))
        .bind(feedback.task_id)
        .bind(feedback.lease_token)
        .bind(feedback.approved)
        .fetch_one(db)
        .await?;
    Ok(taken)
}

/// The pull request that a task is about, if there is one.
pub async fn pull_request(
    db: &mut PgConnection,
    task_id: Uuid,
) -> sqlx::Result<Option<PullRequest>> {
    let found: Option<Json<PullRequest>> =
        sqlx::query_scalar("select devart.task_pull_request($1)")
            .bind(task_id)
            .fetch_one(db)
            .await?;
    Ok(found.map(|Json(found)| found))
}

impl Listed for GithubRule {
    type Place = Uuid;

    fn place(&self) -> Uuid {
        self.id
    }
}

/// The rules for pull requests, newest first.
pub async fn rules(
    db: &mut PgConnection,
    query: &PageQuery,
    limit: Limit,
) -> sqlx::Result<Page<GithubRule>> {
    page(db, QueryBuilder::new(RULES), query.cursor, limit).await
}

/// Sets a rule.
pub async fn set_rule(db: &mut PgConnection, rule: &NewGithubRule) -> sqlx::Result<GithubRule> {
    sqlx::query_as(SET_RULE)
        .bind(&rule.repository)
        .bind(&rule.event)
        .bind(&rule.workflow)
        .bind(&rule.required_capabilities)
        .bind(rule.priority.map(|it| it.as_str()))
        .bind(rule.trust.as_str())
        .bind(&rule.label)
        .bind(rule.budget_usd)
        .bind(rule.needs_approval)
        .bind(rule.checkout)
        .bind(&rule.submodules)
        .bind(rule.ready)
        .bind(rule.assignable)
        .bind(&rule.base)
        .bind(&rule.branch_prefix)
        .bind(rule.mergeable)
        .bind(rule.allows_workflows)
        .fetch_one(db)
        .await
}

/// Deletes a rule.
pub async fn delete_rule(db: &mut PgConnection, id: Uuid) -> sqlx::Result<()> {
    sqlx::query("select devart.delete_github_rule($1)")
        .bind(id)
        .execute(db)
        .await
        .map(drop)
}

/// Asks GitHub to deliver again.
pub async fn redeliver(db: &mut PgConnection, delivery_id: &str) -> sqlx::Result<()> {
    sqlx::query("select devart.redeliver_github($1)")
        .bind(delivery_id)
        .execute(db)
        .await
        .map(drop)
}
