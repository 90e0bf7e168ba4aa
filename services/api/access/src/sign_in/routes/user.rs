//! The caller's own account.

use std::net::{IpAddr, Ipv4Addr};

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
use secrecy::SecretString;
use utoipa_axum::router::OpenApiRouter;

use crate::sign_in::account::User;
use crate::sign_in::body::SignInBody;
use crate::sign_in::data::accounts::{self, Account, Changes};
use crate::sign_in::model::{RedirectQuery, UserChanges};
use crate::sign_in::signed_in::SignedIn;

pub fn router() -> OpenApiRouter<AppState> {
    routes![get, put]
}

/// Get your account
#[utoipa::path(
    get, path = "/auth/v1/user", tag = "sessions",
    responses((status = 200, body = User), Problems),
)]
async fn get(who: SignedIn) -> ApiResult<Json<User>> {
    Ok(Json(who.user))
}

/// Change your account
///
/// The change is atomic. A new password ends your other sessions. A new email address must be
/// confirmed from both the old and the new address, or only from the new one if you send
/// `current_password`.
#[utoipa::path(
    put, path = "/auth/v1/user", tag = "sessions", params(RedirectQuery),
    request_body = UserChanges, responses((status = 200, body = User), Problems),
)]
async fn put(
    State(state): State<AppState>,
    Extension(from): Extension<ClientAddress>,
    UrlQuery(query): UrlQuery<RedirectQuery>,
    who: SignedIn,
    SignInBody(wanted): SignInBody<UserChanges>,
) -> ApiResult<Json<User>> {
    let issuer = state.issuer()?;
    let pool = &state.pools.people;
    let user = &who.user;
    let email = another_address(wanted.email.as_deref(), &user.email)?;
    if let Some(email) = &email {
        count_mail(&state, &user.email, email)?;
    }
    let current = Current::find(&state, user, from).await?;
    let changes = Changes {
        is_proved: current.is_given(&state, wanted.current_password).await?,
        encrypted_password: current.replaced_by(&state, wanted.password).await?,
        user_metadata: wanted.data,
        email,
    };
    let place = issuer.email_redirect(query.redirect_to.as_deref());
    let session = (user.id, who.session_id);
    let user = accounts::change(pool, session, &changes, place.as_ref()).await?;
    Ok(Json(user))
}

/// Returns the requested email address, normalized, if it differs from the current one.
fn another_address(wanted: Option<&str>, current: &str) -> ApiResult<Option<String>> {
    let Some(wanted) = wanted else {
        return Ok(None);
    };
    let wanted = mail::address(wanted);
    let wanted = wanted.ok_or_else(|| ApiError::sign_in("email_address_invalid"))?;
    Ok(Some(wanted).filter(|email| email != current))
}

/// The current password of an account.
struct Current {
    account: Option<Account>,
    owner: Applicant,
    from: IpAddr,
}

impl Current {
    async fn find(
        state: &AppState,
        user: &User,
        ClientAddress(from): ClientAddress,
    ) -> ApiResult<Self> {
        let address = from.to_string();
        let account = accounts::find(&state.pools.people, &user.email, &address).await?;
        Ok(Self {
            account,
            owner: Applicant::Owner(user.id),
            from,
        })
    }

    /// Whether the caller supplied the current password. A wrong one is an error.
    async fn is_given(&self, state: &AppState, given: Option<SecretString>) -> ApiResult<bool> {
        let Some(given) = given else {
            return Ok(false);
        };
        match self.is(state, given).await? {
            true => Ok(true),
            false => Err(ApiError::sign_in("invalid_credentials")),
        }
    }

    /// Hashes the new password, which must differ from the current one.
    async fn replaced_by(
        &self,
        state: &AppState,
        new: Option<SecretString>,
    ) -> ApiResult<Option<String>> {
        let Some(new) = new else {
            return Ok(None);
        };
        if self.is(state, new.clone()).await? {
            return Err(ApiError::sign_in("same_password"));
        }
        password::hash(new, self.owner).await.map(Some)
    }

    /// Whether `given` is the current password. Wrong ones count against the login limit, so that a
    /// stolen session cannot be used to guess it.
    async fn is(&self, state: &AppState, given: SecretString) -> ApiResult<bool> {
        let Some(account) = &self.account else {
            return Ok(false);
        };
        let attempts = &state.limits.logins_to;
        let attempt = attempts.begin(&account.email, self.from, account.is_known_address);
        let attempt =
            attempt.map_err(|wait| ApiError::sign_in("over_request_rate_limit").after(wait))?;
        let hash = account.encrypted_password.clone();
        let matches = password::matches(given, hash, self.owner).await?;
        if matches {
            attempt.succeeded();
        }
        Ok(matches)
    }
}

/// Counts an email against two limits: the account's, across all IP addresses, and the recipient's,
/// across all accounts.
fn count_mail(state: &AppState, account: &str, receiver: &str) -> ApiResult<()> {
    const ANYWHERE: IpAddr = IpAddr::V4(Ipv4Addr::UNSPECIFIED);
    let attempts = &state.limits.mails_to;
    let counted = attempts.count(account, ANYWHERE);
    let counted = counted.and_then(|()| attempts.count_stranger(receiver));
    counted.map_err(|wait| ApiError::sign_in("over_email_send_rate_limit").after(wait))
}
