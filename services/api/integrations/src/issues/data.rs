//! Checkouts, proposals and the conversations of issues.

use sqlx::PgConnection;
use sqlx::types::Json;
use uuid::Uuid;

use super::model::{Checkout, Issue, NewProposal, Proposal, ProposalEdit, StoredProposal};

pub async fn checkout(
    db: &mut PgConnection,
    task_id: Uuid,
    lease_token: Uuid,
) -> sqlx::Result<Option<Checkout>> {
    let query = sqlx::query_scalar("select devart.task_checkout($1, $2)");
    let found: Option<Json<Checkout>> = query.bind(task_id).bind(lease_token).fetch_one(db).await?;
    Ok(found.map(|Json(found)| found))
}

pub async fn propose(
    db: &mut PgConnection,
    task_id: Uuid,
    new: &NewProposal,
) -> sqlx::Result<StoredProposal> {
    let Json(stored) = sqlx::query_scalar(
        "select devart.propose_change($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14)",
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
