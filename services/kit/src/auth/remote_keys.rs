//! Fetches an issuer's published keys on demand and caches them.
//!
//! Keys are used for ten minutes and refreshed after five, so a brief outage of the issuer has no
//! effect. An unknown key ID also triggers a refresh, since the issuer may have a new key. Any
//! caller can invent IDs, so that happens at most every ten seconds. If the keys cannot be fetched,
//! the error says they are unavailable instead of rejecting the token.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context, ensure};
use jsonwebtoken::{Algorithm, DecodingKey};
use tokio::task::JoinHandle;

use super::error::{AuthError, AuthResult};
use super::key_set::KeySet;
use crate::http_client::{HttpClient, HttpOptions};

const REFETCHED_AFTER: Duration = Duration::from_secs(5 * 60);
const USED_FOR: Duration = Duration::from_secs(10 * 60);
const PAUSE_BETWEEN_UNKNOWN: Duration = Duration::from_secs(10);
const PAUSE_AFTER_FAILURE: Duration = Duration::from_secs(1);

/// Incoming requests can block for this long on a fetch.
const TIMEOUT: Duration = Duration::from_secs(5);

/// The keys at one URL.
pub struct RemoteKeys(Arc<Shared>);

struct Shared {
    client: HttpClient,
    /// Held during a fetch, so that only one runs at a time.
    turn: tokio::sync::Mutex<()>,
    known: Mutex<Known>,
}

/// The cached keys and the state of the last fetch.
#[derive(Default)]
struct Known {
    /// The last keys received, and when they were requested.
    keys: Option<(KeySet, Instant)>,
    /// When the last fetch succeeded or failed.
    fetched_at: Option<Instant>,
    has_failed: bool,
    /// When an unknown ID last triggered a fetch.
    looked_at: Option<Instant>,
}

impl RemoteKeys {
    /// Creates an empty cache without fetching.
    ///
    /// # Errors
    /// When the URL is invalid.
    pub fn new(url: &str) -> anyhow::Result<Self> {
        let options = HttpOptions {
            connect_timeout: TIMEOUT,
            timeout: TIMEOUT,
            ..HttpOptions::default()
        };
        Ok(Self(Arc::new(Shared {
            client: HttpClient::new(url, options)?,
            turn: tokio::sync::Mutex::default(),
            known: Mutex::default(),
        })))
    }

    /// Returns at least one key with this ID and algorithm.
    ///
    /// # Errors
    /// `Refused` when the issuer has none, and `KeysUnavailable` when its keys cannot be fetched.
    pub async fn find(&self, id: &str, algorithm: Algorithm) -> AuthResult<Vec<DecodingKey>> {
        let now = Instant::now();
        let (keys, are_due, may_look) = {
            let known = self.0.known();
            let keys = known.find(id, algorithm, now);
            (keys, known.are_due(now), known.may_look(now))
        };
        let is_idle = self.0.turn.try_lock().is_ok();
        if !keys.is_empty() {
            if are_due && is_idle {
                drop(self.fetch(now));
            }
            return Ok(keys);
        }
        if may_look || !is_idle {
            // If the fetch panics, the cache is unchanged and still decides the result.
            let _ = self.fetch(now).await;
        }
        self.0.known().judge(id, algorithm, Instant::now())
    }

    /// Fetches the keys, unless a concurrent fetch finishes first. Runs as its own task, so that a
    /// client that disconnects does not cancel it for the others.
    fn fetch(&self, wanted_at: Instant) -> JoinHandle<()> {
        let shared = Arc::clone(&self.0);
        tokio::spawn(async move {
            let _turn = shared.turn.lock().await;
            if shared.known().fetched_at.is_some_and(|at| at >= wanted_at) {
                return;
            }
            let asked_at = Instant::now();
            let keys = shared.ask().await;
            shared.known().learn(keys, asked_at, Instant::now());
        })
    }
}

impl Shared {
    async fn ask(&self) -> anyhow::Result<KeySet> {
        let answer = self.client.get().await?;
        let status = answer.status;
        ensure!(status.is_success(), "returned {status}");
        KeySet::parse(&answer.body).context("returned an invalid response")
    }

    /// Ignores poisoning, because the cache is consistent between any two statements.
    fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Known {
    /// The keys, unless they are too old.
    fn usable(&self, now: Instant) -> Option<&KeySet> {
        let (keys, asked_at) = self.keys.as_ref()?;
        (now.duration_since(*asked_at) < USED_FOR).then_some(keys)
    }

    fn find(&self, id: &str, algorithm: Algorithm, now: Instant) -> Vec<DecodingKey> {
        let keys = self.usable(now);
        keys.map(|keys| keys.find(id, algorithm))
            .unwrap_or_default()
    }

    fn are_new(&self, now: Instant) -> bool {
        let asked_at = self.keys.as_ref().map(|(_, asked_at)| *asked_at);
        asked_at.is_some_and(|at| now.duration_since(at) < REFETCHED_AFTER)
    }

    /// Whether the cached keys are due for a refresh.
    fn are_due(&self, now: Instant) -> bool {
        !self.are_new(now) && !self.has_just_failed(now)
    }

    /// Whether an unknown ID may trigger a fetch.
    fn may_look(&self, now: Instant) -> bool {
        let is_over = |at: Instant| now.duration_since(at) >= PAUSE_BETWEEN_UNKNOWN;
        let has_paused = self.usable(now).is_none() || self.looked_at.is_none_or(is_over);
        has_paused && !self.has_just_failed(now)
    }

    fn has_just_failed(&self, now: Instant) -> bool {
        let is_new = |at: Instant| now.duration_since(at) < PAUSE_AFTER_FAILURE;
        self.has_failed && self.fetched_at.is_some_and(is_new)
    }

    /// Records the result of a fetch.
    fn learn(&mut self, keys: anyhow::Result<KeySet>, asked_at: Instant, now: Instant) {
        match &keys {
            Err(error) if !self.has_failed => {
                tracing::warn!("cannot fetch the token verification keys: the server {error:#}");
            }
            Ok(_) if self.has_failed => tracing::info!("the keys of tokens can be fetched again"),
            _ => {}
        }
        if self.are_new(now) {
            // Only an unknown ID triggers a fetch while the keys are fresh.
            self.looked_at = Some(now);
        }
        self.has_failed = keys.is_err();
        self.fetched_at = Some(now);
        if let Ok(keys) = keys {
            self.keys = Some((keys, asked_at));
        }
    }

    fn judge(&self, id: &str, algorithm: Algorithm, now: Instant) -> AuthResult<Vec<DecodingKey>> {
        let keys = self.find(id, algorithm, now);
        if !keys.is_empty() {
            return Ok(keys);
        }
        if self.has_failed || self.usable(now).is_none() {
            return Err(AuthError::KeysUnavailable);
        }
        let sentence = "the token is signed with a key that its issuer does not have";
        Err(AuthError::refused(sentence))
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

    use futures::future::join_all;
    use serde_json::json;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    use super::super::signing_key::{SigningKey, generate_signing_key};
    use super::*;

    /// A set with a key of this id.
    fn document(id: &str) -> String {
        let key = SigningKey::parse(&generate_signing_key())
            .expect("a key")
            .public;
        let key = json!({"kid": id, "kty": "EC", "crv": "P-256", "x": key.x, "y": key.y});
        json!({ "keys": [key] }).to_string()
    }

    fn set(id: &str) -> anyhow::Result<KeySet> {
        KeySet::parse(document(id).as_bytes())
    }

    fn failure() -> anyhow::Result<KeySet> {
        Err(anyhow::anyhow!("is away"))
    }

    fn seconds(count: u64) -> Duration {
        Duration::from_secs(count)
    }

    /// What a token with a key of this id is told.
    fn told(known: &Known, id: &str, now: Instant) -> &'static str {
        match known.judge(id, Algorithm::ES256, now) {
            Ok(_) => "good",
            Err(AuthError::Refused(_)) => "bad",
            Err(_) => "unavailable",
        }
    }

    #[test]
    fn keys_are_used_for_ten_minutes_and_no_longer() {
        let (mut known, then) = (Known::default(), Instant::now());
        assert_eq!(told(&known, "a", then), "unavailable");
        known.learn(set("a"), then, then);
        assert!(!known.are_due(then + seconds(299)));
        assert!(known.are_due(then + seconds(300)));
        known.learn(failure(), then + seconds(300), then + seconds(300));
        assert!(!known.are_due(then + seconds(300)), "a pause first");
        assert!(known.are_due(then + seconds(301)));
        assert_eq!(told(&known, "a", then + seconds(599)), "good");
        assert_eq!(told(&known, "a", then + seconds(600)), "unavailable");
        assert!(known.may_look(then + seconds(600)));
    }

    #[test]
    fn an_old_key_counts_as_long_as_it_is_published() {
        let (mut known, then) = (Known::default(), Instant::now());
        known.learn(set("old"), then, then);
        known.learn(set("new"), then, then);
        assert_eq!(told(&known, "old", then), "bad");
        assert_eq!(told(&known, "new", then), "good");
    }

    #[test]
    fn refetch_for_unknown_key_ids_is_rate_limited() {
        let (mut known, then) = (Known::default(), Instant::now());
        known.learn(set("a"), then, then);
        assert!(known.may_look(then), "the first one");
        known.learn(set("a"), then, then);
        assert_eq!(told(&known, "b", then), "bad");
        assert!(!known.may_look(then + seconds(9)));
        assert!(known.may_look(then + seconds(10)));
        known.learn(failure(), then, then + seconds(10));
        assert_eq!(told(&known, "b", then + seconds(11)), "unavailable");
        assert_eq!(told(&known, "a", then + seconds(11)), "good");
    }

    /// A server that gives everybody this answer and counts them.
    async fn server(answer: String) -> (RemoteKeys, Arc<AtomicUsize>) {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let address = listener.local_addr().expect("an address");
        let asked = Arc::new(AtomicUsize::new(0));
        let count = Arc::clone(&asked);
        tokio::spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                count.fetch_add(1, Relaxed);
                let _ = stream.read(&mut [0; 4096]).await;
                let _ = stream.write_all(answer.as_bytes()).await;
            }
        });
        let keys = RemoteKeys::new(&format!("http://{address}/keys"));
        (keys.expect("an address"), asked)
    }

    fn ok(body: &str) -> String {
        format!("HTTP/1.1 200 OK\r\nconnection: close\r\n\r\n{body}")
    }

    #[tokio::test]
    async fn many_tokens_at_once_make_one_request() {
        let (keys, asked) = server(ok(&document("a"))).await;
        let found = join_all((0..50).map(|_| keys.find("a", Algorithm::ES256))).await;
        assert!(found.iter().all(Result::is_ok));
        assert_eq!(asked.load(Relaxed), 1);
        let refused = join_all((0..50).map(|_| keys.find("b", Algorithm::ES256))).await;
        assert!(
            refused
                .iter()
                .all(|it| matches!(it, Err(AuthError::Refused(_))))
        );
        assert_eq!(asked.load(Relaxed), 2, "one look for all unknown ids");
    }

    #[tokio::test]
    async fn cancelled_caller_does_not_abort_a_shared_fetch() {
        let (keys, asked) = server(ok(&document("a"))).await;
        let mut hasty = Box::pin(keys.find("a", Algorithm::ES256));
        assert!(futures::poll!(&mut hasty).is_pending());
        drop(hasty);
        assert!(keys.find("a", Algorithm::ES256).await.is_ok());
        assert_eq!(asked.load(Relaxed), 1);
    }

    #[tokio::test]
    async fn invalid_key_set_gives_no_verdict_on_a_token() {
        let large = format!("{}{}", document("a"), " ".repeat(10 * 1024 * 1024));
        for answer in [
            ok("<html>We are being deployed</html>"),
            ok(&large),
            ok(&document("a")[..60]),
            format!(
                "HTTP/1.1 503 Away\r\nconnection: close\r\n\r\n{}",
                document("a")
            ),
            "HTTP/1.1 302 Found\r\nlocation: /elsewhere\r\ncontent-length: 0\r\n\r\n".into(),
            String::new(),
        ] {
            let shown = answer.chars().take(60).collect::<String>();
            let (keys, _) = server(answer).await;
            let outcome = keys.find("a", Algorithm::ES256).await;
            assert!(
                matches!(outcome, Err(AuthError::KeysUnavailable)),
                "{shown}"
            );
        }
    }
}
