//! Agents, service accounts and sandboxes.

mod agents {
    mod data;
    pub mod model;
    pub mod routes;
}
mod sandboxes {
    mod data;
    mod model;
    pub mod routes;
}
mod service_accounts {
    mod data;
    pub mod model;
    pub mod routes;
}

use devart_api_base::routing;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

/// The endpoints of this area.
pub fn router() -> OpenApiRouter<AppState> {
    routing::merge(&[
        agents::routes::router,
        sandboxes::routes::router,
        service_accounts::routes::router,
    ])
}
