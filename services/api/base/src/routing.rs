//! Builds routers from handlers.
//!
//! axum and utoipa compile their routing code once per handler type. Here every handler becomes a
//! function pointer first, so that this code is compiled once for the whole API.

use axum::extract::Request;
use axum::handler::Handler;
use axum::response::Response;
use futures::future::BoxFuture;
use utoipa_axum::router::OpenApiRouter;

use crate::state::AppState;

/// A router of the given handlers, each of which has a `#[utoipa::path]` attribute.
#[macro_export]
macro_rules! routes {
    ($($handler:ident),+ $(,)?) => {
        utoipa_axum::router::OpenApiRouter::new()$(.routes({
            let $handler = $crate::routing::Erased(|request, state| {
                axum::handler::Handler::call($handler, request, state)
            });
            utoipa_axum::routes!($handler)
        }))+
    };
}

/// The only handler type that axum sees.
#[derive(Clone, Copy)]
pub struct Erased(pub fn(Request, AppState) -> BoxFuture<'static, Response>);

impl Handler<Erased, AppState> for Erased {
    type Future = BoxFuture<'static, Response>;

    fn call(self, request: Request, state: AppState) -> Self::Future {
        (self.0)(request, state)
    }
}

/// Merges the given routers into one.
pub fn merge(routers: &[fn() -> OpenApiRouter<AppState>]) -> OpenApiRouter<AppState> {
    let routers = routers.iter().map(|router| router());
    routers.fold(OpenApiRouter::new(), OpenApiRouter::merge)
}
