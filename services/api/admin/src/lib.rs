//! Health, the overview, settings, stops, erasures and the audit log.

mod audit {
    mod data;
    mod model;
    pub mod routes;
}
mod configuration {
    mod data;
    mod model;
    pub mod routes;
}
mod erasures {
    mod data;
    mod model;
    pub mod routes;
}
mod health {
    pub mod routes;
}
mod overview {
    mod data;
    mod model;
    pub mod routes;
}
pub mod settings {
    mod data;
    pub mod model;
    pub mod routes;
}
mod short_ids {
    mod data;
    mod model;
    pub mod routes;
}
mod stops {
    mod data;
    mod model;
    pub mod routes;
}

use devart_api_base::routing;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

/// The endpoints of this area.
pub fn router() -> OpenApiRouter<AppState> {
    routing::merge(&[
        health::routes::router,
        overview::routes::router,
        settings::routes::router,
        stops::routes::router,
        erasures::routes::router,
        configuration::routes::router,
        audit::routes::router,
        short_ids::routes::router,
    ])
}
