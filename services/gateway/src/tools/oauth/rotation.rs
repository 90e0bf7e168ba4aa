//! Encrypts stored grants again after the first key of `GATEWAY_OAUTH_KEY` has changed.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use serde_json::Value;
use uuid::Uuid;

use super::OAuth;

/// A gateway that has not restarted yet still writes with the earlier key.
const INTERVAL: Duration = Duration::from_secs(300);

impl OAuth {
    /// Periodically re-encrypts the grants of all servers. Never returns.
    pub async fn rotate_key(self: Arc<Self>) {
        loop {
            match self.encrypt_again().await {
                Ok((0, 0)) | Err(_) => {}
                Ok((done, left)) => tracing::info!(
                    "encrypted {done} OAuth connections with the first key; {left} still have another"
                ),
            }
            tokio::time::sleep(INTERVAL).await;
        }
    }

    async fn encrypt_again(&self) -> Result<(u64, u64)> {
        let (mut after, mut done, mut left) = (Uuid::nil(), 0, 0);
        loop {
            let page = self.store.outdated(self.keys.current_id(), after).await?;
            if page.is_empty() {
                return Ok((done, left));
            }
            for (id, read) in page {
                after = id;
                match self.keys.open::<Value>(id, &read) {
                    Ok(grant) if self.store.lock(id, &read).await? => {
                        self.store
                            .save(id, &read, Some(&self.keys.seal(id, &grant)?))
                            .await?;
                        done += 1;
                    }
                    _ => left += 1,
                }
            }
        }
    }
}
