//! State for RabbitMQ's HTTP auth backend: the secret that identifies the broker, and the virtual
//! host that agents may use.

use std::collections::HashSet;
use std::sync::{Mutex, MutexGuard, PoisonError};

use devart_core::api_key::sha256;
use secrecy::{ExposeSecret, SecretString};
use sha2::{Digest, Sha256};
use tokio::sync::{Semaphore, SemaphorePermit};
use uuid::Uuid;

use crate::error::{ApiError, ApiResult};

/// The maximum number of concurrent lookups. When a broker starts, all agents reconnect at once,
/// and claims need the same database connections.
const AT_ONCE: usize = 2;

/// The same limit for credentials that have never been accepted. A flood of wrong keys then delays
/// only agents that log in for the first time.
const STRANGERS_AT_ONCE: usize = 1;

/// The maximum number of accepted logins to remember.
const MOST_KNOWN: usize = 10_000;

/// A digest of the credentials of a broker login.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct PresentedLogin([u8; 32]);

impl PresentedLogin {
    /// Hashes an agent's id and key.
    pub fn of(agent_id: Uuid, key: &SecretString) -> Self {
        let both = Sha256::new()
            .chain_update(agent_id)
            .chain_update(key.expose_secret());
        Self(both.finalize().into())
    }
}

/// Authenticates the broker and limits its concurrent lookups.
pub struct BrokerAuth {
    /// The hash of the secret, or `None` if no broker is configured.
    secret_sha256: Option<[u8; 32]>,
    virtual_host: String,
    turns: Semaphore,
    turns_of_strangers: Semaphore,
    /// Logins that were accepted before. They are still checked in the database every time.
    known: Mutex<HashSet<PresentedLogin>>,
}

impl BrokerAuth {
    /// With an empty secret, every request is rejected.
    pub fn new(secret: &SecretString, virtual_host: &str) -> Self {
        let secret = Some(secret.expose_secret().trim()).filter(|it| !it.is_empty());
        Self {
            secret_sha256: secret.map(sha256),
            virtual_host: virtual_host.to_owned(),
            turns: Semaphore::new(AT_ONCE),
            turns_of_strangers: Semaphore::new(STRANGERS_AT_ONCE),
            known: Mutex::default(),
        }
    }

    /// Whether this is the broker's secret. Compares digests, so that timing reveals nothing about
    /// the secret.
    pub fn opens_with(&self, secret: &str) -> bool {
        self.secret_sha256 == Some(sha256(secret))
    }

    /// Whether agents may use this virtual host.
    pub fn is_ours(&self, virtual_host: &str) -> bool {
        self.virtual_host == virtual_host
    }

    /// Waits for a permit to run a lookup.
    ///
    /// # Errors
    /// 500 if the semaphore is closed, which never happens.
    pub async fn turn(&self) -> ApiResult<SemaphorePermit<'_>> {
        let turn = self.turns.acquire().await;
        turn.map_err(|_| ApiError::internal())
    }

    /// Waits for a permit to check a login.
    ///
    /// # Errors
    /// As [`Self::turn`].
    pub async fn turn_for(&self, login: &PresentedLogin) -> ApiResult<SemaphorePermit<'_>> {
        if self.known().contains(login) {
            return self.turn().await;
        }
        let turn = self.turns_of_strangers.acquire().await;
        turn.map_err(|_| ApiError::internal())
    }

    /// Records that a login was accepted.
    pub fn remember(&self, login: PresentedLogin) {
        let mut known = self.known();
        if known.len() >= MOST_KNOWN {
            known.clear();
        }
        known.insert(login);
    }

    fn known(&self) -> MutexGuard<'_, HashSet<PresentedLogin>> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    #[test]
    fn known_clients_do_not_queue_behind_unknown_ones() {
        let door = BrokerAuth::new(&"s3cret".into(), "/");
        let login = |key: &str| PresentedLogin::of(Uuid::from_u128(1), &key.into());
        door.remember(login("right"));
        let _flood = door.turn_for(&login("wrong")).now_or_never();
        assert!(door.turn_for(&login("wrong, too")).now_or_never().is_none());
        assert!(door.turn_for(&login("right")).now_or_never().is_some());
    }

    #[test]
    fn access_requires_the_configured_secret() {
        let door = BrokerAuth::new(&"s3cret".into(), "/");
        assert!(door.opens_with("s3cret"));
        assert!(!door.opens_with("s3cre") && !door.opens_with(""));
        for empty in ["", " "] {
            let closed = BrokerAuth::new(&empty.into(), "/");
            assert!(!closed.opens_with("") && !closed.opens_with(" "));
        }
    }
}
