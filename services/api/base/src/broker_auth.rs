//! Where RabbitMQ asks whom to let in: who knows its secret is the broker, and which virtual host
//! agents may use.

use std::collections::HashSet;
use std::sync::{Mutex, MutexGuard, PoisonError};

use devart_core::api_key::sha256;
use secrecy::{ExposeSecret, SecretString};
use sha2::{Digest, Sha256};
use tokio::sync::{Semaphore, SemaphorePermit};
use uuid::Uuid;

use crate::error::{ApiError, ApiResult};

/// Questions that are looked up at the same time: when a broker starts, all agents come at once,
/// and claims need the same connections to the database.
const AT_ONCE: usize = 2;

/// The same for logins with which nobody was let in yet: whoever floods us with wrong keys keeps
/// those waiting who come for the first time, and nobody else.
const STRANGERS_AT_ONCE: usize = 1;

/// Of so many logins it is remembered that they were right.
const MOST_KNOWN: usize = 10_000;

/// What somebody logs in with, as a digest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct PresentedLogin([u8; 32]);

impl PresentedLogin {
    /// Of an agent and a key.
    pub fn of(agent_id: Uuid, key: &SecretString) -> Self {
        let both = Sha256::new()
            .chain_update(agent_id)
            .chain_update(key.expose_secret());
        Self(both.finalize().into())
    }
}

/// The broker's way in.
pub struct BrokerAuth {
    /// Of the secret; none when there is no broker to answer to.
    secret_sha256: Option<[u8; 32]>,
    virtual_host: String,
    turns: Semaphore,
    turns_of_strangers: Semaphore,
    /// Logins that were right once. Each is looked up again all the same.
    known: Mutex<HashSet<PresentedLogin>>,
}

impl BrokerAuth {
    /// An empty secret lets nobody in.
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

    /// Whether this is the broker's secret. Digests are compared, so that the time it takes tells
    /// nothing about the secret.
    pub fn opens_with(&self, secret: &str) -> bool {
        self.secret_sha256 == Some(sha256(secret))
    }

    /// Whether agents may use this virtual host.
    pub fn is_ours(&self, virtual_host: &str) -> bool {
        self.virtual_host == virtual_host
    }

    /// Waits for a turn to look something up.
    ///
    /// # Errors
    /// 500 when there are no turns any more, which does not happen.
    pub async fn turn(&self) -> ApiResult<SemaphorePermit<'_>> {
        let turn = self.turns.acquire().await;
        turn.map_err(|_| ApiError::internal())
    }

    /// Waits for a turn to look a login up.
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

    /// Notes that a login was right.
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
    fn whoever_was_let_in_before_does_not_wait_behind_those_who_never_were() {
        let door = BrokerAuth::new(&"s3cret".into(), "/");
        let login = |key: &str| PresentedLogin::of(Uuid::from_u128(1), &key.into());
        door.remember(login("right"));
        let _flood = door.turn_for(&login("wrong")).now_or_never();
        assert!(door.turn_for(&login("wrong, too")).now_or_never().is_none());
        assert!(door.turn_for(&login("right")).now_or_never().is_some());
    }

    #[test]
    fn only_the_secret_opens_and_none_does_when_there_is_none() {
        let door = BrokerAuth::new(&"s3cret".into(), "/");
        assert!(door.opens_with("s3cret"));
        assert!(!door.opens_with("s3cre") && !door.opens_with(""));
        for empty in ["", " "] {
            let closed = BrokerAuth::new(&empty.into(), "/");
            assert!(!closed.opens_with("") && !closed.opens_with(" "));
        }
    }
}
