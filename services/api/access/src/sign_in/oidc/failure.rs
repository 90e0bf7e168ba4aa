//! Sign-in errors. The user sees a fixed message, and the provider's details are logged.

use std::error::Error;
use std::{io, iter};

use axum::http::StatusCode;
use devart_api_base::error::ApiError;
use openidconnect::{ClaimsVerificationError, DiscoveryError, ErrorResponse, RequestTokenError};

pub fn discovery(error: DiscoveryError<io::Error>) -> ApiError {
    match &error {
        DiscoveryError::Request(_) => unavailable(&error),
        DiscoveryError::Validation(_) => {
            unusable("has another issuer URL than API_OIDC_ISSUER", &error)
        }
        _ => unusable("has no valid configuration at API_OIDC_ISSUER", &error),
    }
}

pub fn exchange<T: ErrorResponse + 'static>(error: RequestTokenError<io::Error, T>) -> ApiError {
    match &error {
        RequestTokenError::Request(_) => unavailable(&error),
        RequestTokenError::ServerResponse(_) => {
            unusable("rejected the client secret or the sign-in code", &error)
        }
        _ => unusable("sent an invalid token response", &error),
    }
}

pub fn verification(error: ClaimsVerificationError) -> ApiError {
    let problem = match &error {
        ClaimsVerificationError::InvalidNonce(_) => "has the wrong nonce",
        ClaimsVerificationError::InvalidAudience(_) => {
            "has the wrong audience, or one that API_OIDC_EXTRA_AUDIENCES does not list"
        }
        ClaimsVerificationError::InvalidIssuer(_) => "has the wrong issuer",
        ClaimsVerificationError::SignatureVerification(_) => "has an invalid signature",
        ClaimsVerificationError::Expired(_) => "has expired",
        _ => "is invalid",
    };
    unusable(&format!("sent an ID token that {problem}"), &error)
}

/// `problem` completes the sentence "The identity provider ...".
pub fn unusable(problem: &str, cause: &(dyn Error + 'static)) -> ApiError {
    log(cause);
    let text = format!(
        "The identity provider {problem}. Try again, or ask an admin to check the API's log."
    );
    ApiError::new(StatusCode::BAD_GATEWAY, "bad_oauth_callback", text)
}

fn unavailable(cause: &(dyn Error + 'static)) -> ApiError {
    log(cause);
    ApiError::sign_in("oidc_unavailable").with_network_advice("The identity provider", cause)
}

fn log(cause: &(dyn Error + 'static)) {
    let causes = iter::successors(Some(cause), |&it| it.source());
    let causes: Vec<String> = causes.map(|it| it.to_string()).collect();
    tracing::warn!("single sign-on failed: {}", causes.join(": "));
}
