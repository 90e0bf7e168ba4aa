//! Tasks, claims, steps, and the output, questions and files of tasks.

mod boards {
    mod data;
    mod model;
    pub mod routes;
}
pub mod claims {
    mod claim;
    mod data;
    mod key;
    pub mod model;
    pub mod routes;
}
mod completions {
    pub mod data;
    pub mod model;
}
mod conversations {
    mod data;
    mod model;
    pub mod routes;
}
mod files {
    mod data;
    mod model;
    pub mod routes;
    pub mod upload;
}
mod outputs {
    pub mod data;
    mod model;
    pub mod routes;
}
mod questions {
    mod data;
    mod model;
    pub mod routes;
}
mod records {
    mod data;
    mod model;
    pub mod routes;
}
mod step_batches {
    mod data;
    mod model;
    pub mod routes;
}
pub mod steps {
    mod data;
    pub mod model;
    pub mod routes;
}
mod streams {
    mod data;
    mod model;
    pub mod routes;
}
mod task_change;
mod task_logs {
    mod data;
    mod model;
    pub mod routes;
}
mod task_tokens {
    mod data;
    mod model;
    pub mod routes;
}
pub mod tasks {
    pub mod data;
    pub mod history;
    pub mod model;
    pub mod routes;
    mod trace_context;
}
mod workspaces {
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
        tasks::routes::router,
        boards::routes::router,
        records::routes::router,
        claims::routes::router,
        steps::routes::router,
        step_batches::routes::router,
        files::routes::router,
        questions::routes::router,
        conversations::routes::router,
        outputs::routes::router,
        streams::routes::router,
        task_logs::routes::router,
        task_tokens::routes::router,
        workspaces::routes::router,
    ])
}
