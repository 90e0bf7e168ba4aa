//! The model gateway's models, deployments, keys, tools and recorded calls.

mod deployments {
    mod data;
    mod model;
    pub mod routes;
}
mod gateway_keys {
    mod data;
    mod model;
    pub mod routes;
}
mod model_calls {
    mod data;
    mod model;
    pub mod routes;
}
mod models {
    mod data;
    pub mod model;
    pub mod routes;
}
mod tool_calls {
    mod data;
    mod model;
    pub mod routes;
}
mod tools {
    mod data;
    mod model;
    pub mod routes;
}

use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

/// The endpoints of this area.
pub fn router() -> OpenApiRouter<AppState> {
    OpenApiRouter::new()
        .merge(tool_calls::routes::router())
        .merge(tools::routes::router())
        .merge(models::routes::router())
        .merge(deployments::routes::router())
        .merge(gateway_keys::routes::router())
        .merge(model_calls::routes::router())
}
