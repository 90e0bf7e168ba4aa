//! Builds routers from handlers.
//!
//! axum and utoipa compile their routing code once per handler type. Here every handler becomes a
//! function pointer first, so that this code is compiled once for the whole API.

use axum::extract::Request;
use axum::handler::Handler;
use axum::response::Response;
use axum::routing::MethodRouter;
use futures::future::BoxFuture;
use utoipa::__dev::{SchemaReferences, Tags};
use utoipa::Path;
use utoipa::openapi::path::{HttpMethod, Operation, Paths};
use utoipa::openapi::{RefOr, Schema};
use utoipa_axum::PathItemExt;
use utoipa_axum::router::OpenApiRouter;

use crate::state::AppState;

/// A router of the given handlers, each of which has a `#[utoipa::path]` attribute.
#[macro_export]
macro_rules! routes {
    ($($handler:ident),+ $(,)?) => {
        utoipa_axum::paste! {
            $crate::routing::router(&[$(
                $crate::routing::Endpoint::new::<[<__path_ $handler>]>(|request, state| {
                    axum::handler::Handler::call($handler, request, state)
                })
            ),+])
        }
    };
}

type Call = fn(Request, AppState) -> BoxFuture<'static, Response>;

/// A handler and its description in the OpenAPI document. See [`routes!`].
#[derive(Clone, Copy)]
pub struct Endpoint {
    call: Call,
    path: fn() -> String,
    methods: fn() -> Vec<HttpMethod>,
    operation: fn() -> Operation,
    tags: fn() -> Vec<&'static str>,
    schemas: fn(&mut Vec<(String, RefOr<Schema>)>),
}

impl Endpoint {
    /// `P` is the type that `#[utoipa::path]` generates for the handler.
    pub fn new<P: Path + Tags<'static> + SchemaReferences>(call: Call) -> Self {
        Self {
            call,
            path: P::path,
            methods: P::methods,
            operation: P::operation,
            tags: P::tags,
            schemas: P::schemas,
        }
    }

    fn add_to(self, router: OpenApiRouter<AppState>) -> OpenApiRouter<AppState> {
        let mut schemas = Vec::new();
        (self.schemas)(&mut schemas);
        let mut operation = (self.operation)();
        for tag in (self.tags)() {
            operation.tags.get_or_insert_default().push(tag.to_owned());
        }
        let methods = (self.methods)();
        let mut by_method = MethodRouter::new();
        for method in &methods {
            by_method = by_method.on(method.to_method_filter(), Erased(self.call));
        }
        let mut paths = Paths::new();
        paths.add_path_operation((self.path)(), methods, operation);
        router.routes((schemas, paths, by_method))
    }
}

/// The only handler type that axum sees.
#[derive(Clone)]
struct Erased(Call);

impl Handler<Erased, AppState> for Erased {
    type Future = BoxFuture<'static, Response>;

    fn call(self, request: Request, state: AppState) -> Self::Future {
        (self.0)(request, state)
    }
}

/// A router of these endpoints.
pub fn router(endpoints: &[Endpoint]) -> OpenApiRouter<AppState> {
    let add = |router, endpoint: &Endpoint| endpoint.add_to(router);
    endpoints.iter().fold(OpenApiRouter::new(), add)
}

/// One router with the endpoints of all of these.
pub fn merge(routers: &[fn() -> OpenApiRouter<AppState>]) -> OpenApiRouter<AppState> {
    let routers = routers.iter().map(|router| router());
    routers.fold(OpenApiRouter::new(), OpenApiRouter::merge)
}
