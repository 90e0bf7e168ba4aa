//! The landing page for email links, if an installation has neither the console nor its own site.

use axum::response::Html;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use utoipa_axum::router::OpenApiRouter;

const PAGE: &str = include_str!("account_page.html");

pub fn router() -> OpenApiRouter<AppState> {
    routes![account_page]
}

/// Page for email links
///
/// Lets a user choose a password after an invitation or a reset, or confirm an email address.
#[utoipa::path(
    get, path = "/account", tag = "sessions", security(()),
    responses((status = 200, body = String, content_type = "text/html"), Problems),
)]
async fn account_page() -> Html<&'static str> {
    Html(PAGE)
}
