//! Verifies email links, which are opened in a browser or redeemed by their token.

use axum::Json;
use axum::extract::{Extension, State};
use axum::response::Redirect;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::url::UrlQuery;
use devart_api_base::intake::client_address::ClientAddress;
use devart_api_base::issuer::callback::{refused, with_query};
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_kit::secret::Secret;
use serde::Deserialize;
use utoipa::IntoParams;
use utoipa_axum::router::OpenApiRouter;

use super::{answer, presented, required};
use crate::sign_in::body::SignInBody;
use crate::sign_in::data::links;
use crate::sign_in::model::{LinkRequest, SessionAnswer};

/// The parameters of an email link.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct LinkQuery {
    token: String,
    redirect_to: Option<String>,
}

pub fn router() -> OpenApiRouter<AppState> {
    routes![open, verify]
}

/// Open an email link
///
/// Redirects to the requesting page with `code` for the grant `pkce`, or with `token_hash` and
/// `type` for POST /auth/v1/verify if no browser has the verifier. An invalid link redirects with
/// the reason. It changes nothing, so email scanners can open it safely.
#[utoipa::path(
    get, path = "/auth/v1/verify", tag = "sessions", params(LinkQuery), security(()),
    responses((status = 303, description = "To the page"), Problems),
)]
async fn open(
    State(state): State<AppState>,
    UrlQuery(query): UrlQuery<LinkQuery>,
) -> ApiResult<Redirect> {
    let place = state
        .issuer()?
        .redirects
        .choose(query.redirect_to.as_deref());
    let code = Secret::random();
    let opened = match Secret::parse(&query.token) {
        Some(token) => links::open(&state.pools.people, &token, &code).await,
        None => Err(ApiError::sign_in("otp_expired")),
    };
    let place = match opened {
        Ok(link) if link.has_code => with_query(place, &[("code", &code.text())]),
        Ok(link) => {
            let token = [("token_hash", &*query.token), ("type", &*link.purpose)];
            with_query(place, &token)
        }
        Err(error) if error.status().is_server_error() => return Err(error),
        Err(error) => refused(place, &error),
    };
    Ok(Redirect::to(place.as_str()))
}

/// Log in with an email link
#[utoipa::path(
    post, path = "/auth/v1/verify", tag = "sessions", security(()), request_body = LinkRequest,
    responses((status = 200, body = SessionAnswer), Problems),
)]
async fn verify(
    State(state): State<AppState>,
    Extension(ClientAddress(from)): Extension<ClientAddress>,
    SignInBody(request): SignInBody<LinkRequest>,
) -> ApiResult<Json<SessionAnswer>> {
    let issuer = state.issuer()?;
    state.limits.count_login(from)?;
    let token = required(request.token_hash.or(request.token), "token_hash")?;
    let token = presented(&token, "otp_expired")?;
    let (pool, purpose) = (&state.pools.people, request.r#type.name());
    let (refresh, address) = (Secret::random(), from.to_string());
    let (email, place) = (request.email.as_deref(), issuer.email_redirect(None));
    let place = place.as_ref();
    let session = links::use_token(pool, &token, purpose, email, &refresh, &address, place).await?;
    answer(&state, session, &refresh).map(Json)
}
