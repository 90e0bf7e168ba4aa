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

#[cfg(test)]
mod tests {
    use uuid::uuid;

    use super::*;
    use crate::endpoint::Endpoint;

    #[test]
    fn stored_digests_do_not_change_between_releases() {
        let message = format!(r#"{{"role":"user","content":"{}"}}"#, "a".repeat(6000));
        let body = format!(r#"{{"model":"m","tools":[],"messages":[{message}]}}"#);
        let request = Arc::new(ModelRequest::parse(Endpoint::Chat, body.into()).expect("valid"));
        assert_eq!(
            request.identity().digest,
            uuid!("9a2adec5-0ed3-3190-0f1c-060c7d1bd4ea")
        );
        assert_eq!(
            prefixes::of(&request),
            [
                uuid!("785ba635-bef8-8cff-033c-90045d7e0122"),
                uuid!("1eaf8aa8-c881-ef31-ca17-1128b7021f46")
            ]
        );
        assert_eq!(
            Parts::of(&request).outline().0[2],
            uuid!("c6ebbca7-5107-4abf-70bd-fcd574d225b1")
        );
    }
}
