//! What a settlement needs to know about its request. For a large request, this is computed while
//! the provider works, so that the reply does not wait for it.

use std::sync::{Arc, OnceLock};

use devart_kit::db::{OneTrip, Pool};
use tokio::sync::OnceCell;
use uuid::Uuid;

use super::parts::Parts;
use crate::prefixes;
use crate::request::ModelRequest;

const MISSING: &str = "select devart_private.missing_request_parts($1, $2, $3)";

/// The largest request that is sent whole, in bytes. Sending this much is cheaper than asking which
/// parts are missing.
const LARGEST_SENT_WHOLE: usize = 32 << 10;

/// An admitted call's request. Each value is computed once, by the first caller that needs it.
pub struct Prepared {
    pub(super) call_id: Uuid,
    request: Arc<ModelRequest>,
    prefixes: OnceLock<Vec<Uuid>>,
    parts: OnceLock<Parts>,
    missing: OnceCell<Vec<i32>>,
}

impl Prepared {
    pub(super) fn start(pool: &Pool, call_id: Uuid, request: &Arc<ModelRequest>) -> Arc<Self> {
        let prepared = Arc::new(Self {
            call_id,
            request: Arc::clone(request),
            prefixes: OnceLock::new(),
            parts: OnceLock::new(),
            missing: OnceCell::new(),
        });
        if request.size() > LARGEST_SENT_WHOLE {
            tokio::spawn(Arc::clone(&prepared).compute(pool.clone()));
        }
        prepared
    }

    async fn compute(self: Arc<Self>, pool: Pool) {
        let hashed = tokio::task::spawn_blocking(move || {
            self.parts();
            self.prefixes();
            self
        });
        if let Ok(prepared) = hashed.await {
            // After an error, the settlement asks again.
            let _ = prepared.missing(&pool).await;
        }
    }

    pub fn prefixes(&self) -> &[Uuid] {
        self.prefixes.get_or_init(|| prefixes::of(&self.request))
    }

    pub(super) fn parts(&self) -> &Parts {
        self.parts.get_or_init(|| Parts::of(&self.request))
    }

    /// The positions of the parts that the database lacks, or `None` if all should be sent.
    pub(super) async fn missing(&self, pool: &Pool) -> sqlx::Result<Option<&[i32]>> {
        if self.request.size() <= LARGEST_SENT_WHOLE {
            return Ok(None);
        }
        let ask = || {
            let (digests, spans) = self.parts().outline();
            let query = sqlx::query_scalar(MISSING).bind(self.call_id);
            query
                .bind(digests)
                .bind(spans)
                .fetch_one(OneTrip::Alone(pool))
        };
        Ok(Some(self.missing.get_or_try_init(ask).await?))
    }
}
