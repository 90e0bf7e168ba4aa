//! Checkouts, proposals and the conversations of issues.

use devart_repository_file::generated::RULES;
use serde_json::{Value, json};
use sqlx::PgConnection;
use sqlx::types::Json;
use uuid::Uuid;

use super::goal::{GoalOnBase, GoalReport};
use super::model::{
    Checkout, CheckoutRequest, Issue, NewProposal, Proposal, ProposalEdit, StoredProposal,
};

/// The error is the reason for which devart has declined the task. With an `objection` to the
/// caller, a turn is declined, and waits for another agent.
pub async fn checkout(
    db: &mut PgConnection,
    task_id: Uuid,
    request: &CheckoutRequest,
    objection: Option<&str>,
) -> sqlx::Result<Result<Option<Checkout>, String>> {
    let found: Option<Value> =
        sqlx::query_scalar("select devart.task_checkout($1, $2, $3, $4, $5)")
            .bind(task_id)
            .bind(request.lease_token)
            .bind(request.runs_goals.unwrap_or_default())
            .bind(&request.features)
            .bind(request.inferred.as_ref().map(Json))
            .fetch_one(&mut *db)
            .await?;
    let mut found = found.unwrap_or_default();
    if let Some(reason) = found["declined"].as_str() {
        return Ok(Err(reason.to_owned()));
    } else if let Some(reason) = objection.filter(|_| found["is_turn"] == true) {
        sqlx::query("select from devart.decline_task($1, $2, $3, for_now => true)")
            .bind(task_id)
            .bind(request.lease_token)
            .bind(reason)
            .execute(db)
            .await?;
        return Ok(Err(reason.to_owned()));
    } else if found.is_object() {
        found["generated_files"] = json!(*RULES);
    }
    let checkout = serde_json::from_value(found).map_err(|it| sqlx::Error::Decode(it.into()))?;
    Ok(Ok(checkout))
}

pub async fn report_goal(
    db: &mut PgConnection,
    task_id: Uuid,
    report: &GoalReport,
) -> sqlx::Result<GoalOnBase> {
    let Json(outcome) = sqlx::query_scalar("select devart.report_goal($1, $2, $3)")
        .bind(task_id)
        .bind(report.lease_token)
        .bind(Json(&report.run))
        .fetch_one(db)
        .await?;
    Ok(outcome)
}

pub async fn propose(
    db: &mut PgConnection,
    task_id: Uuid,
    new: &NewProposal,
) -> sqlx::Result<StoredProposal> {
    let Json(stored) = sqlx::query_scalar(
        "select devart.propose_change(
             $1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15)",
    )
    .bind(task_id)
    .bind(new.lease_token)
    .bind(&new.parent)
    .bind(&new.tree)
    .bind(Json(&new.files))
    .bind(&new.title)
    .bind(new.body.as_ref().map(|it| &it.0))
    .bind(new.verification.as_ref().map(Json))
    .bind(&new.left_out)
    .bind(new.commit_message.as_ref().map(|it| &it.0))
    .bind(&new.pull_request_title)
    .bind(new.replaces_body)
    .bind(new.reply.as_ref().map(|it| &it.0))
    .bind(&new.merge_commit)
    .bind(&new.made_by)
    .fetch_one(db)
    .await?;
    Ok(stored)
}

pub async fn edit(db: &mut PgConnection, id: Uuid, edit: &ProposalEdit) -> sqlx::Result<Proposal> {
    let Json(edited) = sqlx::query_scalar("select devart.edit_proposal($1, $2, $3, $4, $5, $6)")
        .bind(id)
        .bind(&edit.digest)
        .bind(&edit.title)
        .bind(&edit.body)
        .bind(&edit.reply)
        .bind(&edit.commit_message)
        .fetch_one(db)
        .await?;
    Ok(edited)
}

pub async fn issue(db: &mut PgConnection, task_id: Uuid) -> sqlx::Result<Option<Issue>> {
    let query = sqlx::query_scalar("select devart.task_issue($1)");
    let found: Option<Json<Issue>> = query.bind(task_id).fetch_one(db).await?;
    Ok(found.map(|Json(found)| found))
}

pub async fn proposal(db: &mut PgConnection, id: Uuid) -> sqlx::Result<Proposal> {
    let query = sqlx::query_scalar("select devart.proposal($1)");
    let Json(proposal) = query.bind(id).fetch_one(db).await?;
    Ok(proposal)
}
