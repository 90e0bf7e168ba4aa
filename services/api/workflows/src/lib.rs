//! Workflows, runs, schedules, approvals, knowledge and the marketplace.

mod approval_grants {
    mod data;
    mod model;
    pub mod routes;
}
mod approvals {
    mod data;
    pub mod model;
    pub mod routes;
}
mod knowledge {
    mod data;
    mod model;
    pub mod routes;
}
mod marketplace {
    mod data;
    mod model;
    pub mod routes;
}
mod runs {
    pub mod data;
    pub mod model;
    pub mod routes;
}
mod schedules {
    mod data;
    mod model;
    pub mod routes;
}
mod workflows {
    mod data;
    mod model;
    pub mod routes;
}

use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

/// The endpoints of this area.
pub fn router() -> OpenApiRouter<AppState> {
    OpenApiRouter::new()
        .merge(marketplace::routes::router())
        .merge(workflows::routes::router())
        .merge(runs::routes::router())
        .merge(schedules::routes::router())
        .merge(approvals::routes::router())
        .merge(approval_grants::routes::router())
        .merge(knowledge::routes::router())
}
