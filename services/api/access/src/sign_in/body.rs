//! The body of a sign-in request.

use axum::extract::{FromRequest, Request};
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::intake::body::{self, Bounds};
use devart_api_base::intake::client_address::ClientAddress;
use devart_api_base::model::Validate;
use devart_api_base::state::AppState;
use serde::de::DeserializeOwned;

/// A parsed and validated JSON body, read under the quota for unauthenticated requests.
pub struct SignInBody<T>(pub T);

impl<T: DeserializeOwned + Validate> FromRequest<AppState> for SignInBody<T> {
    type Rejection = ApiError;

    async fn from_request(request: Request, state: &AppState) -> ApiResult<Self> {
        let (parts, body) = request.into_parts();
        let from = parts.extensions.get::<ClientAddress>().copied();
        let from = from.ok_or_else(ApiError::internal)?;
        let bounds = Bounds::SIGN_IN;
        let reading = state.limits.sign_ins.read(from, body, bounds, |_| ());
        let bytes = reading.await?;
        let bytes = bytes.ok_or_else(|| body::too_large(bounds))?;
        body::parse(&parts.headers, &bytes).map(Self)
    }
}
