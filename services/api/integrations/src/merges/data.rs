//! Requests merges, and closes campaigns.

use devart_api_types::assignment::Assignment;
use sqlx::PgConnection;
use sqlx::types::Json;
use uuid::Uuid;

use super::model::{
    AssignmentAction, AssignmentActionResult, ClosedCampaign, MergeOrderResult, NewMergeOrder,
};

pub async fn act(
    db: &mut PgConnection,
    id: Uuid,
    it: &AssignmentAction,
) -> sqlx::Result<AssignmentActionResult> {
    let Json(result) = sqlx::query_scalar("select devart.act_on_assignment($1, $2, $3, $4)")
        .bind(id)
        .bind(&it.action)
        .bind(&it.method)
        .bind(it.dry_run)
        .fetch_one(db)
        .await?;
    Ok(result)
}

pub async fn settle(db: &mut PgConnection, id: Uuid, outcome: &str) -> sqlx::Result<Assignment> {
    let query = sqlx::query_scalar("select devart.settle_assignment($1, $2)");
    let Json(assignment) = query.bind(id).bind(outcome).fetch_one(db).await?;
    Ok(assignment)
}

pub async fn order(
    db: &mut PgConnection,
    name: &str,
    it: &NewMergeOrder,
) -> sqlx::Result<MergeOrderResult> {
    let Json(result) = sqlx::query_scalar("select devart.order_merges($1, $2, $3, $4)")
        .bind(name)
        .bind(&it.method)
        .bind(it.stop)
        .bind(it.dry_run)
        .fetch_one(db)
        .await?;
    Ok(result)
}

pub async fn close(db: &mut PgConnection, name: &str) -> sqlx::Result<ClosedCampaign> {
    let query = sqlx::query_scalar("select devart.close_campaign($1)");
    let Json(closed) = query.bind(name).fetch_one(db).await?;
    Ok(closed)
}
