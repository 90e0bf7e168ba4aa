//! CORS for access tokens: their routes are open to every origin, without `API_CORS_ORIGINS`.

use axum::extract::{MatchedPath, Request};
use axum::http::{Method, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use devart_api_base::auth::task_access::presented_token;

const ROUTES: [&str; 6] = [
    "/api/tasks/{id}/stream",
    "/api/tasks/{id}/output",
    "/api/tasks/{id}/files",
    "/api/tasks/{id}/files/{file_id}",
    "/api/tasks/{id}/questions/{question_id}/answer",
    "/api/tasks/{id}/cancel",
];

/// Middleware. A preflight does not show the token, so all are allowed on these routes, but other
/// origins can read a response only if the request had an access token.
pub async fn allow(request: Request, next: Next) -> Response {
    let route = request.extensions().get::<MatchedPath>();
    let is_open = route.is_some_and(|route| ROUTES.contains(&route.as_str()));
    let is_preflight = is_open
        && request.method() == Method::OPTIONS
        && request.headers().contains_key(header::ORIGIN);
    let has_token = is_open && presented_token(request.headers()).is_some();
    let response = next.run(request).await;
    let origin = (header::ACCESS_CONTROL_ALLOW_ORIGIN, "*");
    if is_preflight && !response.headers().contains_key(&origin.0) {
        let allowed = "authorization,content-type,last-event-id";
        let headers = [
            origin,
            (header::ACCESS_CONTROL_ALLOW_HEADERS, allowed),
            (header::ACCESS_CONTROL_MAX_AGE, "600"),
        ];
        (StatusCode::NO_CONTENT, headers).into_response()
    } else if has_token {
        let exposed = "retry-after,content-disposition";
        (
            [origin, (header::ACCESS_CONTROL_EXPOSE_HEADERS, exposed)],
            response,
        )
            .into_response()
    } else {
        response
    }
}
