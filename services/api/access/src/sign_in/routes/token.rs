//! Issues a session for a password, a refresh token, or a code from an email link or another
//! sign-in.

use axum::Json;
use axum::extract::{Extension, State};
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::http::url::UrlQuery;
use devart_api_base::intake::client_address::ClientAddress;
use devart_api_base::openapi::Problems;
use devart_api_base::password::{self, Applicant};
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_kit::mail;
use devart_kit::secret::Secret;
use secrecy::ExposeSecret;
use utoipa_axum::router::OpenApiRouter;

use super::{answer, presented, required};
use crate::sign_in::body::SignInBody;
use crate::sign_in::data::sessions::{self, Session};
use crate::sign_in::data::{accounts, devices, links};
use crate::sign_in::model::{GrantType, SessionAnswer, SignIn, TokenQuery};

pub fn router() -> OpenApiRouter<AppState> {
    routes![token]
}

/// Log in or refresh a session
///
/// Returns a one-hour session. The grant `password` takes an email address and password,
/// `refresh_token` a single-use refresh token, `pkce` a code and its verifier, and `device_code`
/// a confirmed login from a terminal. The body is limited to 16 KiB.
#[utoipa::path(
    post, path = "/auth/v1/token", tag = "sessions", params(TokenQuery),
    request_body = SignIn, security(()),
    responses((status = 200, body = SessionAnswer), Problems),
)]
async fn token(
    State(state): State<AppState>,
    Extension(from): Extension<ClientAddress>,
    UrlQuery(query): UrlQuery<TokenQuery>,
    SignInBody(request): SignInBody<SignIn>,
) -> ApiResult<Json<SessionAnswer>> {
    let (session, refresh) = match query.grant_type {
        GrantType::Password => by_password(&state, from, request).await?,
        GrantType::RefreshToken => {
            let token = required(request.refresh_token, "refresh_token")?;
            let token = presented(&token, "refresh_token_not_found")?;
            sessions::refresh(&state.pools.people, &token).await?
        }
        GrantType::Pkce => by_code(&state, from, request).await?,
        GrantType::DeviceCode => {
            let device = required(request.device_code, "device_code")?;
            let device = presented(&device, "device_code_not_found")?;
            devices::sign_in(&state.pools.people, &device).await?
        }
    };
    answer(&state, session, &refresh).map(Json)
}

async fn by_password(
    state: &AppState,
    ClientAddress(from): ClientAddress,
    request: SignIn,
) -> ApiResult<(Session, Secret)> {
    let email = required(request.email, "email")?;
    let given = required(request.password, "password")?;
    state.limits.count_login(from)?;
    // Normalize the address for the lookup and the rate limit.
    let email = mail::address(&email).ok_or_else(|| ApiError::sign_in("invalid_credentials"))?;
    let address = from.to_string();
    let account = accounts::find(&state.pools.people, &email, &address).await?;
    let owner = account.as_ref().filter(|it| it.is_known_address);
    let applicant = owner.map_or(Applicant::Stranger, |it| Applicant::Owner(it.user_id));
    let attempt = state.limits.logins_to.begin(&email, from, owner.is_some());
    let attempt =
        attempt.map_err(|wait| ApiError::sign_in("over_request_rate_limit").after(wait))?;
    let hash = account
        .as_ref()
        .and_then(|it| it.encrypted_password.clone());
    // Runs even without an account, so that timing does not reveal whether one exists.
    let matches = password::matches(given, hash.clone(), applicant).await?;
    let account = account.filter(|_| matches);
    let account = account.ok_or_else(|| ApiError::sign_in("invalid_credentials"))?;
    attempt.succeeded();
    let (user_id, refresh) = (account.user_id, Secret::random());
    let pool = &state.pools.people;
    let session = sessions::begin(pool, user_id, hash.as_deref(), &refresh, &address).await?;
    Ok((session, refresh))
}

async fn by_code(
    state: &AppState,
    ClientAddress(from): ClientAddress,
    request: SignIn,
) -> ApiResult<(Session, Secret)> {
    let code = required(request.auth_code, "auth_code")?;
    let verifier = required(request.code_verifier, "code_verifier")?;
    let code = presented(&code, "flow_state_not_found")?;
    let (pool, refresh) = (&state.pools.people, Secret::random());
    let address = from.to_string();
    let verifier = verifier.expose_secret();
    let session = links::use_code(pool, &code, verifier, &refresh, &address).await?;
    Ok((session, refresh))
}
