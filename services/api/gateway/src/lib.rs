//! The model gateway's models, deployments, keys, tools, policies and recorded calls.

mod activity {
    mod data;
    mod entries;
    mod model;
    pub mod routes;
}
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
mod policies {
    mod data;
    mod definition;
    pub mod model;
    pub mod routes;
}
mod tool_calls {
    mod data;
    mod model;
    pub mod routes;
}
mod tool_connections {
    mod data;
    mod model;
    pub mod routes;
}
mod tools {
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
        tool_calls::routes::router,
        tool_connections::routes::router,
        tools::routes::router,
        policies::routes::router,
        models::routes::router,
        deployments::routes::router,
        gateway_keys::routes::router,
        model_calls::routes::router,
        activity::routes::router,
    ])
}
