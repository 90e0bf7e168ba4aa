//! Endpoints that describe the caller.

use axum::Json;
use devart_api_base::auth::Session;
use devart_api_base::error::ApiResult;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_kit::auth::Identity;
use utoipa_axum::router::OpenApiRouter;

use super::data;
use super::model::{Me, RemainingBudgets};

pub fn router() -> OpenApiRouter<AppState> {
    routes![me, budgets]
}

/// Get the current caller
#[utoipa::path(
    get, path = "/api/me", tag = "sessions",
    responses((status = 200, body = Me), Problems),
)]
async fn me(session: Session) -> ApiResult<Json<Me>> {
    let mut db = session.begin().await?;
    let mut me = data::get(&mut db, session.identity.id()).await?;
    match &session.identity {
        Identity::Agent { .. } | Identity::AgentOnTask { .. } => me.role = Some("agent".to_owned()),
        Identity::Person { email, .. } => {
            me.email.clone_from(email);
            me.has_telegram_link = data::has_telegram_link(&mut db).await?;
            me.admins_to_ask = data::admins_to_ask(&mut db).await?;
        }
        Identity::ServiceAccount { .. } => {}
    }
    Ok(Json(me))
}

/// List the budgets that apply to me
///
/// For agents: the total budget, their own, and those of their tasks with their ancestors, runs and
/// creators. The budgets of services are at `/api/services/status`.
#[utoipa::path(
    get, path = "/api/me/budgets", tag = "agent work",
    responses((status = 200, body = RemainingBudgets), Problems),
)]
async fn budgets(session: Session) -> ApiResult<Json<RemainingBudgets>> {
    let items = data::budgets(&mut *session.begin().await?).await?;
    Ok(Json(RemainingBudgets { items }))
}
