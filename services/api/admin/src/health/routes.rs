//! Health checks and metrics, for process supervisors and monitoring.

use axum::Json;
use axum::extract::State;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::openapi::{Problem, ProblemsOnTheWay};
use devart_api_base::routes;
use devart_api_base::state::AppState;
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::router::OpenApiRouter;

/// The health of this process.
#[derive(Debug, Serialize, ToSchema)]
pub struct Health {
    #[schema(example = "ok")]
    pub status: &'static str,
}

const OK: Json<Health> = Json(Health { status: "ok" });

pub fn router() -> OpenApiRouter<AppState> {
    routes![healthz, readyz, metrics]
}

/// Liveness
///
/// Reports that the process is running. It does not check the database, which a restart would not
/// fix.
#[utoipa::path(
    get, path = "/healthz", tag = "health", security(()),
    responses((status = 200, body = Health), ProblemsOnTheWay),
)]
async fn healthz() -> Json<Health> {
    OK
}

/// Readiness
///
/// Checks that the database is reachable, writable, has free space and has the expected schema, and
/// that maintenance has run recently. On failure, the response gives the reason.
#[utoipa::path(
    get, path = "/readyz", tag = "health", security(()),
    responses(
        (status = 200, body = Health),
        (status = 503, description = "Not ready", body = Problem),
        ProblemsOnTheWay,
    ),
)]
async fn readyz(State(state): State<AppState>) -> ApiResult<Json<Health>> {
    if state.shutdown.is_cancelled() {
        return Err(ApiError::unavailable_because("this process is stopping"));
    }
    if let Some(problem) = state.schema.ask(&state.pools.readiness).await {
        return Err(ApiError::unavailable_because(problem.to_string()));
    }
    if let Some(age) = state.maintenance.stands_still() {
        let seconds = age.as_secs();
        let problem = format!("maintenance has not run for {seconds} seconds");
        return Err(ApiError::unavailable_because(problem));
    }
    Ok(OK)
}

/// Metrics
///
/// In the text format of Prometheus.
#[utoipa::path(
    get, path = "/metrics", tag = "health", security(()),
    responses((status = 200, body = String), ProblemsOnTheWay),
)]
async fn metrics(State(state): State<AppState>) -> String {
    metrics::gauge!("devart_waiting_claims").set(state.long_poll.waiting() as f64);
    metrics::gauge!("devart_http_connections").set(state.places.taken() as f64);
    let (open, idle) = state.pools.size();
    metrics::gauge!("devart_database_connections").set(open as f64);
    metrics::gauge!("devart_database_idle_connections").set(idle as f64);
    if let Some(age) = state.maintenance.known_age() {
        metrics::gauge!("devart_maintenance_age_seconds").set(age.as_secs_f64());
    }
    state.metrics.render()
}
