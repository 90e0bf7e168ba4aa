//! The access token of one account, refreshed by one gateway at a time.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use tokio_util::task::TaskTracker;
use uuid::Uuid;

use super::OAuth;
use super::grant::{Grant, Token};
use crate::tools::secrets::Secrets;

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Longer than the lease of a gateway that died during a refresh.
const LONGEST_WAIT: Duration = Duration::from_secs(45);

/// How many times saving new tokens is tried, a second apart, while the database is unavailable.
const SAVE_ATTEMPTS: u32 = 300;

/// Calls in flight may still use earlier tokens, which must be redacted too.
const KEPT_TOKENS: usize = 8;

pub struct Account {
    oauth: Arc<OAuth>,
    /// `None` with client credentials, whose token is not stored.
    grant_id: Option<Uuid>,
    tasks: TaskTracker,
    /// Newest first.
    tokens: Mutex<VecDeque<Token>>,
    renewal: tokio::sync::Mutex<()>,
    has_ended: AtomicBool,
    /// Whether this process has recorded that the grant works.
    is_working: AtomicBool,
}

impl Account {
    pub fn new(oauth: Arc<OAuth>, grant_id: Option<Uuid>, tasks: TaskTracker) -> Arc<Self> {
        Arc::new(Self {
            oauth,
            grant_id,
            tasks,
            tokens: Mutex::default(),
            renewal: tokio::sync::Mutex::default(),
            has_ended: AtomicBool::new(false),
            is_working: AtomicBool::new(false),
        })
    }

    /// A token that has not expired, other than the one that the server has `refused`.
    pub async fn token(&self, refused: Option<&str>) -> Result<String> {
        let started = Instant::now();
        let _renewal = self.renewal.lock().await;
        let known = self.tokens().front().cloned();
        if let Some(token) = known.filter(|it| it.is_usable(refused)) {
            return Ok(token.secret);
        }
        let token = match self.grant_id {
            Some(id) => match self.stored_token(id, refused, started).await {
                Ok(token) => token,
                Err(error) => {
                    self.note_use(false).await;
                    return Err(error);
                }
            },
            None => Token::of(&self.oauth.exchange_client_credentials().await?),
        };
        let mut tokens = self.tokens();
        tokens.push_front(token.clone());
        tokens.truncate(KEPT_TOKENS);
        Ok(token.secret)
    }

    /// Records whether the server has accepted a token, for the status of the connection.
    pub async fn note_use(&self, works: bool) {
        let was_working = self.is_working.swap(works, Ordering::Relaxed);
        if let Some(id) = self.grant_id.filter(|_| !(works && was_working))
            && self.oauth.store.note_use(id, works).await.is_err()
        {
            self.is_working.store(false, Ordering::Relaxed);
        }
    }

    /// The newest token, for requests that are not worth a refresh.
    pub fn last_token(&self) -> Option<String> {
        self.tokens().front().map(|it| it.secret.clone())
    }

    /// Whether the database no longer has this grant.
    pub fn has_ended(&self) -> bool {
        self.has_ended.load(Ordering::Relaxed)
    }

    /// The server's credentials and the account's tokens.
    pub fn secrets(&self) -> Secrets {
        let mut secrets = self.oauth.secrets.clone();
        self.tokens().iter().for_each(|it| secrets.add(&it.secret));
        secrets
    }

    async fn stored_token(
        &self,
        id: Uuid,
        refused: Option<&str>,
        started: Instant,
    ) -> Result<Token> {
        let oauth = &self.oauth;
        loop {
            let read = oauth.store.read(id).await?;
            self.has_ended.store(read.is_none(), Ordering::Relaxed);
            let read = read.context("the account is no longer connected")?;
            let grant: Grant = oauth.keys.open(id, &read)?;
            let token = Token::of(&grant.credentials);
            if token.is_usable(refused) && oauth.is_current(&grant.registration) {
                return Ok(token);
            }
            ensure!(
                started.elapsed() < LONGEST_WAIT,
                "the account's token was not refreshed in time"
            );
            if !oauth.store.lock(id, &read).await? {
                tokio::time::sleep(POLL_INTERVAL).await;
                continue;
            }
            // Runs in its own task, since the old refresh token may be invalid once it was sent.
            let refreshed = self
                .tasks
                .spawn(refresh(Arc::clone(oauth), id, read, grant));
            if let Some(token) = refreshed.await.context("the refresh was interrupted")?? {
                return Ok(token);
            }
        }
    }

    fn tokens(&self) -> MutexGuard<'_, VecDeque<Token>> {
        self.tokens.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Refreshes a locked grant, and saves the outcome. `None` if the grant was rejected.
async fn refresh(
    oauth: Arc<OAuth>,
    id: Uuid,
    read: Vec<u8>,
    grant: Grant,
) -> Result<Option<Token>> {
    let grant = match oauth.refresh(grant).await {
        Ok(grant) => grant,
        Err(error) => {
            oauth.store.save(id, &read, Some(&read)).await?;
            bail!("the account's token cannot be refreshed now: {error}");
        }
    };
    let sealed = grant
        .as_ref()
        .map(|it| oauth.keys.seal(id, it))
        .transpose()?;
    for _ in 1..SAVE_ATTEMPTS {
        if oauth.store.save(id, &read, sealed.as_deref()).await.is_ok() {
            return Ok(grant.map(|it| Token::of(&it.credentials)));
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    bail!("devart's database is unavailable")
}
