//! A service's name in place of its id, in paths, query strings and bodies.

use std::collections::BTreeMap;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use serde_json::value::{RawValue, to_raw_value};
use uuid::Uuid;

use super::url::segment;
use crate::auth::Session;
use crate::data;
use crate::error::{ApiError, ApiResult};
use crate::model::service::ServiceRef;

/// The members of a body that refer to a service.
const MEMBERS: [&str; 2] = ["service_id", "substitute_service_id"];

impl<S: Send + Sync> FromRequestParts<S> for ServiceRef {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> ApiResult<Self> {
        segment(parts, state, |name| name == "id").await.map(Self)
    }
}

impl ServiceRef {
    /// Returns the service's id. The database is queried only if a name was given.
    ///
    /// # Errors
    /// 404 when the caller sees no service of that name.
    pub async fn id(&self, session: &Session) -> ApiResult<Uuid> {
        let id = self.look_up(session).await?;
        id.ok_or_else(|| ApiError::not_found(self.unknown()))
    }

    /// Like [`Self::id`], for a field of a body or query string.
    ///
    /// # Errors
    /// 422 when the caller sees no service of that name.
    pub async fn id_for(&self, field: &str, session: &Session) -> ApiResult<Uuid> {
        let id = self.look_up(session).await?;
        id.ok_or_else(|| ApiError::invalid(field, format!("{field}: {}", self.unknown())))
    }

    async fn look_up(&self, session: &Session) -> ApiResult<Option<Uuid>> {
        match Uuid::parse_str(&self.0) {
            Ok(id) => Ok(Some(id)),
            // Postgres rejects text that contains NUL.
            Err(_) if self.0.contains('\0') => Ok(None),
            Err(_) => Ok(data::services::id_of(&mut *session.begin().await?, &self.0).await?),
        }
    }

    fn unknown(&self) -> String {
        let name: String = self.0.chars().take(200).collect();
        format!("no service has the name or id {name:?}; GET /api/services lists them")
    }
}

/// Returns the body with service names replaced by ids, if `refusal` was caused by such a name.
///
/// # Errors
/// 422 for an unknown name, or `refusal` itself if it has another cause.
pub async fn replace_names(
    body: &[u8],
    refusal: ApiError,
    session: &Session,
) -> ApiResult<Vec<u8>> {
    let is_about_service = refusal.field().is_some_and(|it| MEMBERS.contains(&it))
        && !refusal.detail().contains("unknown field");
    let members = is_about_service.then(|| serde_json::from_slice(body).ok());
    let Some(mut members): Option<BTreeMap<String, Box<RawValue>>> = members.flatten() else {
        return Err(refusal);
    };
    let mut is_changed = false;
    for (field, value) in members.iter_mut() {
        if MEMBERS.contains(&field.as_str())
            && let Ok(service) = serde_json::from_str::<ServiceRef>(value.get())
            && Uuid::parse_str(&service.0).is_err()
        {
            let id = service.id_for(field, session).await?;
            *value = to_raw_value(&id).map_err(|_| ApiError::internal())?;
            is_changed = true;
        }
    }
    match is_changed {
        true => serde_json::to_vec(&members).map_err(|_| ApiError::internal()),
        false => Err(refusal),
    }
}
