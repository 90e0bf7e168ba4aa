//! Password recovery.

use axum::Json;
use axum::extract::{Extension, State};
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::url::UrlQuery;
use devart_api_base::intake::client_address::ClientAddress;
use devart_api_base::issuer::callback::checked_challenge;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_kit::db::OneTrip;
use devart_kit::mail;
use serde_json::{Value, json};
use utoipa_axum::router::OpenApiRouter;

use super::require_passwords;
use crate::sign_in::body::SignInBody;
use crate::sign_in::data::{accounts, links};
use crate::sign_in::model::{RecoveryRequest, RedirectQuery};

pub fn router() -> OpenApiRouter<AppState> {
    routes![recover]
}

/// Request a password reset
///
/// Sends an email with a link that is valid for one hour. The response does not reveal whether the
/// account exists.
#[utoipa::path(
    post, path = "/auth/v1/recover", tag = "sessions", params(RedirectQuery), security(()),
    request_body = RecoveryRequest, responses((status = 200, body = Object), Problems),
)]
async fn recover(
    State(state): State<AppState>,
    Extension(ClientAddress(from)): Extension<ClientAddress>,
    UrlQuery(query): UrlQuery<RedirectQuery>,
    SignInBody(request): SignInBody<RecoveryRequest>,
) -> ApiResult<Json<Value>> {
    let issuer = state.issuer()?;
    state.limits.count_login(from)?;
    require_passwords(&state).await?;
    let email = mail::address(&request.email);
    let email = email.ok_or_else(|| ApiError::sign_in("email_address_invalid"))?;
    let code_challenge = checked_challenge(request.code_challenge)?;
    let address = from.to_string();
    let account = accounts::find(&state.pools.people, &email, &address).await?;
    let attempts = &state.limits.mails_to;
    let counted = attempts.count(&email, from);
    counted.map_err(|wait| ApiError::sign_in("over_email_send_rate_limit").after(wait))?;
    // Over the shared limit for unknown addresses, a request is dropped silently. An error would
    // reveal which addresses are known to the account.
    let is_known = account.as_ref().is_some_and(|it| it.is_known_address);
    let is_wanted = is_known || attempts.count_stranger(&email).is_ok();
    let place = issuer.email_redirect(query.redirect_to.as_deref());
    if let Some(place) = place.filter(|_| is_wanted) {
        // Whether the account exists is checked only when the email is sent.
        let (pool, challenge) = (&state.pools.people, code_challenge.as_deref());
        links::queue_email(OneTrip::Alone(pool), "recovery", &email, &place, challenge).await?;
    }
    Ok(Json(json!({})))
}
