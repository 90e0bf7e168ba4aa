//! Reads campaigns, and the repositories that one would select.

use devart_api_types::campaign::Campaign;
use sqlx::PgConnection;
use sqlx::types::Json;
use uuid::Uuid;

use super::changes::{ChangeFilter, ChangeGroups};
use super::model::{
    CampaignList, RepositoryMatches, RepositorySelection, RowLimit, WaitingPullRequests,
};

pub async fn list(db: &mut PgConnection, limit: &RowLimit) -> sqlx::Result<CampaignList> {
    let query = sqlx::query_as(
        "select name, status::text, runs, assignments, waiting_diffs, open_pull_requests, merged,
             failed, cost_usd, started_at
         from devart.list_campaigns(coalesce($1, 1000))",
    );
    let items = query.bind(limit.max_rows).fetch_all(db).await?;
    Ok(CampaignList { items })
}

pub async fn named(db: &mut PgConnection, name: &str) -> sqlx::Result<Campaign> {
    let query = sqlx::query_scalar("select devart.campaign_status($1)");
    let Json(found) = query.bind(name).fetch_one(db).await?;
    Ok(found)
}

pub async fn changes(
    db: &mut PgConnection,
    name: &str,
    filter: &ChangeFilter,
) -> sqlx::Result<ChangeGroups> {
    let Json(items) =
        sqlx::query_scalar("select devart.campaign_changes($1, string_to_array($2, ','), $3)")
            .bind(name)
            .bind(&filter.repositories)
            .bind(&filter.group_id)
            .fetch_one(db)
            .await?;
    Ok(ChangeGroups { items })
}

pub async fn waiting(db: &mut PgConnection, limit: &RowLimit) -> sqlx::Result<WaitingPullRequests> {
    let query = sqlx::query_as("select * from devart.waiting_pull_requests(coalesce($1, 1000))");
    let items = query.bind(limit.max_rows).fetch_all(db).await?;
    Ok(WaitingPullRequests { items })
}

pub async fn get(db: &mut PgConnection, run_id: Uuid) -> sqlx::Result<Option<Campaign>> {
    let query = sqlx::query_scalar("select devart.campaign($1)");
    let found: Option<Json<Campaign>> = query.bind(run_id).fetch_one(db).await?;
    Ok(found.map(|Json(found)| found))
}

pub async fn matches(
    db: &mut PgConnection,
    selection: &RepositorySelection,
) -> sqlx::Result<RepositoryMatches> {
    let query = sqlx::query_scalar("select devart.match_repositories($1)");
    let Json(found) = query.bind(Json(selection)).fetch_one(db).await?;
    Ok(found)
}
