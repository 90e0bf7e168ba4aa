//! GitHub, Slack, Telegram, RabbitMQ, webhooks, the outbox, and the realtime and PostgREST proxies.

mod assignments {
    mod data;
    pub mod model;
    mod revisions;
    pub mod routes;
}
pub mod broker {
    mod data;
    pub mod model;
    pub mod routes;
}
mod campaigns {
    mod changes;
    mod data;
    mod model;
    pub mod routes;
}
mod git {
    mod data;
    pub mod routes;
}
mod github {
    mod data;
    mod model;
    pub mod routes;
}
mod issue_reports {
    mod data;
    mod model;
    pub mod routes;
}
mod issues {
    mod data;
    mod goal;
    pub mod model;
    mod plan;
    pub mod routes;
    pub(crate) mod verification;
}
mod merges {
    mod data;
    mod model;
    pub mod routes;
}
mod outbox {
    mod data;
    mod model;
    pub mod routes;
}
mod postgrest {
    pub mod routes;
}
mod realtime {
    pub mod routes;
}
mod repositories {
    mod data;
    mod model;
    pub mod routes;
}
mod slack {
    mod data;
    mod model;
    pub mod routes;
}
mod telegram {
    mod data;
    pub mod model;
    pub mod routes;
}
mod webhook_endpoints {
    mod data;
    mod model;
    pub mod routes;
}
mod webhooks {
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
        outbox::routes::router,
        telegram::routes::router,
        slack::routes::router,
        realtime::routes::router,
        postgrest::routes::router,
        webhook_endpoints::routes::router,
        webhooks::routes::router,
        git::routes::router,
        github::routes::router,
        issues::routes::router,
        issue_reports::routes::router,
        assignments::routes::router,
        campaigns::routes::router,
        merges::routes::router,
        repositories::routes::router,
        broker::routes::router,
    ])
}
