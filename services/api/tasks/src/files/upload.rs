//! Stores a request's body in parts, each in its own transaction.

use axum::extract::Request;
use axum::http::StatusCode;
use devart_api_base::auth::Session;
use devart_api_base::error::{ApiError, ApiResult};
use devart_api_base::state::AppState;
use futures::StreamExt;
use sqlx::PgConnection;
use uuid::Uuid;

const PART_BYTES: usize = 512 << 10;
/// How far a body is read past its limit.
const DISCARDED_BYTES: usize = 75 << 20;

/// The destination of an upload.
pub trait Parts: Send {
    type Stored: Send;
    const MOST_BYTES: usize;
    const TOO_LARGE: &str;

    /// Stores a part, which is the last one unless `more` follow.
    fn write(
        &mut self,
        db: &mut PgConnection,
        part: &[u8],
        more: bool,
    ) -> impl Future<Output = sqlx::Result<Self::Stored>> + Send;
}

pub fn lease_token(request: &Request) -> ApiResult<Uuid> {
    let lease = request.headers().get("x-lease-token");
    let lease = lease.and_then(|value| value.to_str().ok()?.parse().ok());
    let missing = || ApiError::invalid("X-Lease-Token", "X-Lease-Token must be the lease token");
    lease.ok_or_else(missing)
}

pub async fn receive<U: Parts>(
    state: &AppState,
    mut session: Session,
    mut upload: U,
    request: Request,
) -> ApiResult<U::Stored> {
    let _permit = session.last(state).await?;
    let mut body = request.into_body().into_data_stream();
    let (mut buffer, mut received, mut refusal) = (Vec::new(), 0, None);
    // After a refusal the rest is discarded: a client that is still writing would miss the error.
    while received < U::MOST_BYTES + DISCARDED_BYTES
        && let Some(bytes) = body.next().await
    {
        let bytes = bytes.map_err(|_| ApiError::malformed("the request body is incomplete"))?;
        received += bytes.len();
        if received > U::MOST_BYTES {
            let (status, detail) = (StatusCode::PAYLOAD_TOO_LARGE, U::TOO_LARGE);
            refusal.get_or_insert_with(|| ApiError::new(status, "payload_too_large", detail));
        }
        if refusal.is_none() {
            buffer.extend_from_slice(&bytes);
        }
        // The file's id depends on where its parts end.
        while refusal.is_none() && buffer.len() > PART_BYTES {
            let part = &buffer[..PART_BYTES];
            refusal = store(state, &session, &mut upload, part, true).await.err();
            buffer.drain(..PART_BYTES);
        }
    }
    refusal.map_or(Ok(()), Err)?;
    store(state, &session, &mut upload, &buffer, false).await
}

async fn store<U: Parts>(
    state: &AppState,
    session: &Session,
    upload: &mut U,
    part: &[u8],
    more: bool,
) -> ApiResult<U::Stored> {
    let _slot = state.file_slots.acquire().await;
    let mut db = session.begin().await?;
    let file = upload.write(&mut db, part, more).await?;
    db.commit().await?;
    Ok(file)
}
