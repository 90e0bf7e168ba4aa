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

use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

/// The endpoints of this area.
pub fn router() -> OpenApiRouter<AppState> {
    OpenApiRouter::new()
        .merge(tasks::routes::router())
        .merge(boards::routes::router())
        .merge(records::routes::router())
        .merge(claims::routes::router())
        .merge(steps::routes::router())
        .merge(files::routes::router())
        .merge(questions::routes::router())
        .merge(conversations::routes::router())
        .merge(outputs::routes::router())
        .merge(streams::routes::router())
        .merge(task_logs::routes::router())
        .merge(task_tokens::routes::router())
}
