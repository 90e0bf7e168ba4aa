//! Sign-up, for installations that allow it.

use axum::Json;
use axum::extract::{Extension, State};
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::url::UrlQuery;
use devart_api_base::intake::client_address::ClientAddress;
use devart_api_base::issuer::callback::checked_challenge;
use devart_api_base::openapi::Problems;
use devart_api_base::password::{self, Applicant};
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_kit::mail;
use serde_json::{Value, json};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use utoipa_axum::router::OpenApiRouter;
use uuid::Uuid;

use super::require_passwords;
use crate::sign_in::account::User;
use crate::sign_in::body::SignInBody;
use crate::sign_in::data::accounts;
use crate::sign_in::data::links::{self, NewUser};
use crate::sign_in::model::{RedirectQuery, SignUpRequest, UserMetadata};

pub fn router() -> OpenApiRouter<AppState> {
    routes![signup]
}

/// Sign up
///
/// Requires the setting `sign_up_open`. The account is created once the email address is confirmed.
/// If it already exists, the response is the same and its owner is notified by email.
#[utoipa::path(
    post, path = "/auth/v1/signup", tag = "sessions", params(RedirectQuery), security(()),
    request_body = SignUpRequest, responses((status = 200, body = User), Problems),
)]
async fn signup(
    State(state): State<AppState>,
    Extension(ClientAddress(from)): Extension<ClientAddress>,
    UrlQuery(query): UrlQuery<RedirectQuery>,
    SignInBody(request): SignInBody<SignUpRequest>,
) -> ApiResult<Json<User>> {
    let issuer = state.issuer()?;
    state.limits.count_login(from)?;
    require_passwords(&state).await?;
    if !accounts::sign_up_is_open(&state.pools.people).await? {
        return Err(ApiError::sign_in("signup_disabled"));
    }
    let email = mail::address(&request.email);
    let email = email.ok_or_else(|| ApiError::sign_in("email_address_invalid"))?;
    let attempts = &state.limits.mails_to;
    let counted = attempts.count(&email, from);
    counted.map_err(|wait| ApiError::sign_in("over_email_send_rate_limit").after(wait))?;
    let is_wanted = attempts.count_stranger(&email).is_ok();
    let user = NewUser {
        id: Uuid::new_v4(),
        email,
        encrypted_password: password::hash(request.password, Applicant::Stranger).await?,
        user_metadata: request.data.unwrap_or_else(UserMetadata::empty_object),
        code_challenge: checked_challenge(request.code_challenge)?,
    };
    let answer = unconfirmed(&user)?;
    let place = issuer.email_redirect(query.redirect_to.as_deref());
    if let Some(place) = place.filter(|_| is_wanted) {
        links::ask_for_sign_up(&state.pools.people, &user, &place).await?;
    }
    Ok(Json(answer))
}

/// The account as it is reported before its email address is confirmed.
fn unconfirmed(user: &NewUser) -> ApiResult<User> {
    let now = OffsetDateTime::now_utc().format(&Rfc3339);
    let now = now.map_err(|_| ApiError::internal())?;
    Ok(User {
        id: user.id,
        aud: "authenticated".to_owned(),
        role: "authenticated".to_owned(),
        email: user.email.clone(),
        phone: String::new(),
        is_anonymous: false,
        email_confirmed_at: None,
        last_sign_in_at: None,
        created_at: now.clone(),
        updated_at: Some(now),
        app_metadata: json!({"provider": "email", "providers": ["email"]}),
        user_metadata: serde_json::to_value(&user.user_metadata).unwrap_or_default(),
        identities: Value::Array(Vec::new()),
        new_email: None,
    })
}
