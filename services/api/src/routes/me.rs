//! Who is asking.

use axum::Json;
use devart_kit::auth::Identity;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::auth::Session;
use crate::data;
use crate::error::ApiResult;
use crate::model::budget::RemainingBudgets;
use crate::model::session::Me;
use crate::openapi::Problems;
use crate::state::AppState;

pub fn router() -> OpenApiRouter<AppState> {
    OpenApiRouter::new()
        .routes(routes!(me))
        .routes(routes!(budgets))
}

/// Who am I
#[utoipa::path(
    get, path = "/api/me", tag = "sessions",
    responses((status = 200, body = Me), Problems),
)]
async fn me(session: Session) -> ApiResult<Json<Me>> {
    let mut db = session.begin().await?;
    let mut me = data::me::get(&mut db, session.identity.id()).await?;
    match &session.identity {
        Identity::Agent { .. } | Identity::AgentOnTask { .. } => me.role = Some("agent".to_owned()),
        Identity::Person { email, .. } => {
            me.email.clone_from(email);
            me.has_telegram_link = data::me::has_telegram_link(&mut db).await?;
            me.admins_to_ask = data::me::admins_to_ask(&mut db).await?;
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
    let items = data::me::budgets(&mut *session.begin().await?).await?;
    Ok(Json(RemainingBudgets { items }))
}
