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

use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

/// The endpoints of this area.
pub fn router() -> OpenApiRouter<AppState> {
    OpenApiRouter::new()
        .merge(services::routes::router())
        .merge(holds::routes::router())
        .merge(prices::routes::router())
        .merge(budgets::routes::router())
        .merge(rate_limits::routes::router())
        .merge(analytics::routes::router())
        .merge(cost_report::routes::router())
        .merge(ledger::routes::router())
}
