//! Services, prices, holds, budgets, rate limits and cost reports.

mod analytics {
    mod data;
    mod model;
    pub mod routes;
}
mod budgets {
    mod data;
    mod model;
    pub mod routes;
}
mod cost_report {
    mod data;
    mod model;
    pub mod routes;
}
mod holds {
    mod data;
    mod model;
    pub mod routes;
}
mod ledger {
    mod data;
    mod model;
    pub mod routes;
}
mod prices {
    mod data;
    mod model;
    pub mod routes;
}
mod rate_limits {
    mod data;
    mod model;
    pub mod routes;
}
pub mod services {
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
        services::routes::router,
        holds::routes::router,
        prices::routes::router,
        budgets::routes::router,
        rate_limits::routes::router,
        analytics::routes::router,
        cost_report::routes::router,
        ledger::routes::router,
    ])
}
