//! Refusals by the embedded issuer, with the codes of Supabase Auth, which its clients know.

use std::error::Error;

use axum::http::StatusCode;
use devart_kit::http_client::advice;
use serde_json::json;

use super::ApiError;

/// The code, status and message of each error.
const REFUSALS: &[(&str, u16, &str)] = &[
    ("invalid_credentials", 400, "Invalid login credentials"),
    (
        "refresh_token_not_found",
        400,
        "Invalid Refresh Token: it is unknown",
    ),
    (
        "refresh_token_already_used",
        400,
        "Invalid Refresh Token: it was used already, so its session has ended",
    ),
    (
        "session_expired",
        400,
        "The session has expired: sign in again",
    ),
    (
        "session_not_found",
        403,
        "The session has ended: sign in again",
    ),
    ("user_not_found", 403, "The account no longer exists"),
    (
        "no_authorization",
        401,
        "Send Authorization: Bearer <token>",
    ),
    ("bad_jwt", 403, "The access token is invalid or has expired"),
    (
        "bad_code_verifier",
        400,
        "The code belongs to another browser",
    ),
    (
        "flow_state_not_found",
        404,
        "The code is unknown or was used",
    ),
    (
        "flow_state_expired",
        422,
        "The code has expired: begin again",
    ),
    (
        "otp_expired",
        403,
        "The link is unknown, was used, or has expired",
    ),
    (
        "signup_disabled",
        422,
        "New accounts are made by invitation only",
    ),
    ("email_exists", 422, "Another account has this address"),
    (
        "email_address_invalid",
        422,
        "No email can be sent to this address",
    ),
    (
        "same_password",
        422,
        "The new password must differ from the current one",
    ),
    (
        "reauthentication_needed",
        400,
        "Enter the current password, or sign in again",
    ),
    (
        "validation_failed",
        400,
        "This needs a code_challenge (PKCE) with the method s256",
    ),
    (
        "provider_disabled",
        400,
        "This sign-in method is not enabled",
    ),
    (
        "bad_oauth_state",
        400,
        "The sign-in has expired or was started in another browser",
    ),
    (
        "bad_oauth_callback",
        400,
        "GitHub did not identify the user",
    ),
    (
        "provider_email_needs_verification",
        422,
        "GitHub has no verified address for this account",
    ),
    (
        "user_banned",
        403,
        "This account is suspended. Ask an admin.",
    ),
    (
        "email_provider_disabled",
        422,
        "Passwords and email links are turned off. Use single sign-on.",
    ),
    (
        "oidc_unavailable",
        503,
        "The identity provider is not responding. Try again later.",
    ),
    (
        "oidc_no_id_token",
        502,
        "The identity provider sent no ID token. Ask an admin to allow the scope openid.",
    ),
    (
        "oidc_wrong_domain",
        403,
        "This account belongs to another organization. Use your work account.",
    ),
    (
        "oidc_email_not_verified",
        422,
        "The identity provider sent no verified email address. Verify yours there, or ask an admin.",
    ),
    (
        "identity_already_exists",
        422,
        "Your email address is linked to another user of the identity provider. Ask an admin.",
    ),
    (
        "authorization_pending",
        400,
        "The code has not been confirmed yet",
    ),
    (
        "device_code_not_found",
        404,
        "The code is incorrect, has expired or was already used.",
    ),
    (
        "device_elsewhere",
        409,
        "This login was started from another network. If it is yours, type the code from your terminal.",
    ),
    (
        "over_request_rate_limit",
        429,
        "There were too many attempts: wait a moment",
    ),
    (
        "over_email_send_rate_limit",
        429,
        "Too many emails were requested: try again later",
    ),
];

impl ApiError {
    /// The refusal with this code.
    pub fn sign_in(code: &str) -> Self {
        let refusal = REFUSALS.iter().find(|(known, ..)| *known == code);
        let Some((code, status, text)) = refusal else {
            tracing::error!("unknown sign-in error code {code}");
            return Self::internal();
        };
        let status = StatusCode::from_u16(*status).unwrap_or(StatusCode::BAD_REQUEST);
        Self::new(status, code, *text)
    }

    /// Replaces the text if a certificate or the proxy is the cause, since a retry will not help.
    pub fn with_network_advice(self, provider: &str, cause: &(dyn Error + 'static)) -> Self {
        let Some(advice) = advice(cause) else {
            return self;
        };
        let text = format!("{provider} cannot be reached. Tell an admin: {advice}.");
        Self::new(self.status, self.code, text)
    }

    /// 422: the password is too short or too long.
    pub fn weak_password() -> Self {
        let status = StatusCode::UNPROCESSABLE_ENTITY;
        let text = "A password must have 8 to 1,000 characters";
        Self::new(status, "weak_password", text)
            .with_field("password")
            .with("weak_password", json!({"reasons": ["length"]}))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_refusal_has_a_status_and_an_unknown_one_is_a_server_error() {
        for (code, status, _) in REFUSALS {
            let refusal = ApiError::sign_in(code);
            assert_eq!(refusal.status().as_u16(), *status, "{code}");
            assert_eq!(refusal.document()["code"], *code);
        }
        assert_eq!(ApiError::sign_in("nonsense").status(), 500);
    }
}
