//! `devart login`: a terminal shows a code, and its user confirms it in the console.

use axum::Json;
use axum::extract::{Extension, State};
use axum::http::StatusCode;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::intake::client_address::ClientAddress;
use devart_api_base::openapi::Problems;
use devart_api_base::routes;
use devart_api_base::state::AppState;
use devart_kit::secret::Secret;
use utoipa_axum::router::OpenApiRouter;

use crate::sign_in::body::SignInBody;
use crate::sign_in::data::devices;
use crate::sign_in::model::{DeviceConfirmation, DeviceLogin};
use crate::sign_in::signed_in::SignedIn;

pub fn router() -> OpenApiRouter<AppState> {
    routes![begin_device_login, confirm_device_login]
}

/// Start a login from a terminal
///
/// The user has ten minutes to confirm `user_code` on the console's page `/login/device`. Until
/// then, the grant `device_code` returns the error `authorization_pending`.
#[utoipa::path(
    post, path = "/auth/v1/device", tag = "sessions", security(()),
    responses((status = 200, body = DeviceLogin), Problems),
)]
async fn begin_device_login(
    State(state): State<AppState>,
    Extension(ClientAddress(from)): Extension<ClientAddress>,
) -> ApiResult<Json<DeviceLogin>> {
    state.limits.count_login_step(from)?;
    if !state.has_console {
        return Err(ApiError::not_found(
            "This API has no console to confirm a code in.",
        ));
    }
    let device = Secret::random();
    let user_code = devices::begin(&state.pools.people, &device, &from.to_string()).await?;
    Ok(Json(DeviceLogin {
        device_code: device.text(),
        user_code,
    }))
}

/// Confirm a login from a terminal
///
/// The terminal gets its own session as you, which reaches its maximum age when yours does.
#[utoipa::path(
    post, path = "/auth/v1/device/confirm", tag = "sessions", request_body = DeviceConfirmation,
    responses((status = 204, description = "Confirmed"), Problems),
)]
async fn confirm_device_login(
    State(state): State<AppState>,
    Extension(ClientAddress(from)): Extension<ClientAddress>,
    who: SignedIn,
    SignInBody(request): SignInBody<DeviceConfirmation>,
) -> ApiResult<StatusCode> {
    state.limits.count_device_code(from)?;
    devices::confirm(
        &state.pools.people,
        who.session_id,
        &request,
        &from.to_string(),
    )
    .await?;
    Ok(StatusCode::NO_CONTENT)
}
