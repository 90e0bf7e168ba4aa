//! Sign-in, users, roles and projects.

mod group_roles {
    mod data;
    mod model;
    pub mod routes;
}
mod me {
    mod data;
    mod model;
    pub mod routes;
}
mod people {
    mod data;
    mod model;
    pub mod routes;
}
mod projects {
    mod data;
    mod model;
    pub mod routes;
}
mod published_keys {
    mod model;
    pub mod routes;
}
mod saved_views {
    mod data;
    mod model;
    pub mod routes;
}
pub mod sign_in {
    mod account;
    mod body;
    pub mod data;
    pub mod email;
    mod github;
    mod model;
    mod oidc;
    pub mod providers;
    pub mod routes;
    mod signed_in;
}

use devart_api_base::routing;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

/// The endpoints of this area, except those of [`sign_in`].
pub fn router() -> OpenApiRouter<AppState> {
    routing::merge(&[
        me::routes::router,
        saved_views::routes::router,
        people::routes::router,
        group_roles::routes::router,
        projects::routes::router,
        published_keys::routes::router,
    ])
}
