//! Workflows, runs, schedules, approvals, knowledge and the marketplace.

mod approval_grants {
    mod data;
    mod model;
    pub mod routes;
}
mod approvals {
    mod data;
    pub mod model;
    mod replay_question;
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

use devart_api_base::routing;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

/// The endpoints of this area.
pub fn router() -> OpenApiRouter<AppState> {
    routing::merge(&[
        marketplace::routes::router,
        workflows::routes::router,
        runs::routes::router,
        schedules::routes::router,
        approvals::routes::router,
        approval_grants::routes::router,
        knowledge::routes::router,
    ])
}
