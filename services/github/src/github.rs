//! Provides authenticated access to GitHub repositories, with an App or a token.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use hyper::Method;
use secrecy::{ExposeSecret, SecretString};
use serde::Deserialize;
use serde_json::json;
use tokio::sync::OnceCell;

use crate::access::Access;
use crate::commit_checks::Reader;
use crate::downloads::Downloads;
use crate::health::Health;
use crate::pace::Pace;
use crate::refusal::Refusal;
use crate::repository::Repository;
use crate::tokens::REPLICATION_TIME;

/// At this size, unused installations are evicted. They only cache a token and rate limits.
const MOST_INSTALLATIONS: usize = 1000;

/// Half the lifetime of an installation token.
const READ_TOKEN_REUSE: Duration = Duration::from_mins(30);

pub const NOT_CONFIGURED: &str = "The GitHub bridge has no credentials. Set GITHUB_BRIDGE_TOKEN, \
     or GITHUB_APP_ID and GITHUB_APP_PRIVATE_KEY.";

/// How the bridge authenticates to GitHub.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Identity {
    /// The App with this ID.
    App(u64),
    /// The owner of a token.
    Token,
}

/// The bridge's GitHub clients: its own and one per installation.
pub struct Github {
    pub identity: Identity,
    pub downloads: Downloads,
    pub pace: Pace,
    /// For marking pull requests ready, and for merging and closing them.
    pub action_pace: Pace,
    pub checks: Reader,
    /// The configured token, if there is no App.
    token: Option<SecretString>,
    read_tokens: Mutex<HashMap<Repository, (SecretString, Instant)>>,
    own: Arc<Access>,
    installations: Mutex<HashMap<u64, Arc<Access>>>,
    /// Installation IDs looked up for repositories whose messages had none, or a deleted one.
    found: Mutex<HashMap<Repository, u64>>,
    login: OnceCell<String>,
    health: Arc<Health>,
}

#[derive(Deserialize)]
struct Installation {
    id: u64,
}

#[derive(Deserialize)]
struct Token {
    token: String,
}

#[derive(Deserialize)]
struct Visibility {
    full_name: Repository,
    private: bool,
}

#[derive(Deserialize)]
struct App {
    slug: String,
}

#[derive(Deserialize)]
struct User {
    login: String,
}

impl Github {
    pub fn new(
        identity: Identity,
        client: octocrab::Octocrab,
        token: Option<SecretString>,
        downloads: Downloads,
        pace: Pace,
    ) -> Self {
        let health = Arc::new(Health::default());
        Self {
            identity,
            downloads,
            action_pace: pace.for_actions(),
            pace,
            checks: Reader::default(),
            token,
            read_tokens: Mutex::default(),
            own: Arc::new(Access::own(client, Arc::clone(&health))),
            installations: Mutex::default(),
            found: Mutex::default(),
            login: OnceCell::new(),
            health,
        }
    }

    /// The reason why GitHub requests are failing, if they are.
    pub fn trouble(&self) -> Option<String> {
        self.health.trouble()
    }

    pub fn has_fine_grained_token(&self) -> bool {
        let token = self.token.as_ref().map(ExposeSecret::expose_secret);
        token.is_some_and(|it| it.starts_with("github_pat_"))
    }

    /// The App's own client, used for webhook deliveries. `None` with a token.
    pub fn app(&self) -> Option<&Access> {
        matches!(self.identity, Identity::App(_)).then_some(&*self.own)
    }

    /// An installation's client or the bridge's own, for requests that no message waits for.
    pub fn in_background(&self, installation_id: Option<u64>) -> Access {
        match installation_id {
            Some(id) => self.open(id).without_health(),
            None => self.own.without_health(),
        }
    }

    /// Returns the client for a repository. Looks up the installation if the message has no ID, or
    /// if the App was reinstalled after the message was written.
    pub async fn access(
        &self,
        repository: &Repository,
        installation_id: Option<u64>,
    ) -> Result<Arc<Access>, Refusal> {
        if self.identity == Identity::Token {
            return Ok(Arc::clone(&self.own));
        }
        let found = lock(&self.found).get(repository).copied();
        if let Some(id) = found.or(installation_id) {
            match self.installation(id).await {
                Err(refusal) if refusal.is_missing() => {}
                outcome => return outcome,
            }
        }
        let path = format!("/repos/{repository}/installation");
        let Installation { id } = self.own.get(&path).await?;
        self.remember(repository, id);
        self.installation(id).await
    }

    /// Discards an installation's token, which lacks the permissions accepted after it was issued.
    pub fn log_out(&self, access: &Arc<Access>) {
        lock(&self.installations).retain(|_, it| !Arc::ptr_eq(it, access));
    }

    /// The current name of a repository, if the API says that it is public. git's 401 cannot tell,
    /// because GitHub also throttles anonymous fetches with it. An Enterprise Server is not asked: in
    /// private mode, its public repositories are only for its users.
    pub async fn public_name(
        &self,
        access: &Access,
        repository: &Repository,
    ) -> Result<Option<Repository>, Refusal> {
        if self.downloads.is_enterprise {
            return Ok(None);
        }
        match access.get(&format!("/repos/{repository}")).await {
            Ok(Visibility { full_name, private }) => Ok((!private).then_some(full_name)),
            Err(refusal) if refusal.is_permanent() => Ok(None),
            Err(refusal) => Err(refusal),
        }
    }

    /// A token for git. An App's token can only read this repository's contents.
    pub async fn read_token(&self, repository: &Repository) -> Result<SecretString, Refusal> {
        lock(&self.read_tokens).retain(|_, (_, issued)| issued.elapsed() < READ_TOKEN_REUSE);
        let cached = lock(&self.read_tokens)
            .get(repository)
            .map(|it| it.0.clone());
        if let Some(token) = self.token.clone().or(cached) {
            return Ok(token);
        }
        let Installation { id } = self
            .own
            .get(&format!("/repos/{repository}/installation"))
            .await?;
        let path = format!("/app/installations/{id}/access_tokens");
        let scope =
            json!({"repositories": [repository.name()], "permissions": {"contents": "read"}});
        let Token { token } = self
            .own
            .send(Method::POST, &path, Some(&scope))
            .await?
            .json()?;
        let token = SecretString::from(token);
        lock(&self.read_tokens).insert(repository.clone(), (token.clone(), Instant::now()));
        Ok(token)
    }

    pub fn has_new_read_token(&self, repository: &Repository) -> bool {
        lock(&self.read_tokens)
            .get(repository)
            .is_some_and(|(_, issued)| issued.elapsed() < REPLICATION_TIME)
    }

    pub fn forget_read_token(&self, repository: &Repository) {
        lock(&self.read_tokens).remove(repository);
    }

    fn remember(&self, repository: &Repository, installation_id: u64) {
        let mut found = lock(&self.found);
        if found.len() >= MOST_INSTALLATIONS {
            found.clear();
        }
        found.insert(repository.clone(), installation_id);
    }

    /// The GitHub login that authors the bridge's comments and reviews.
    pub async fn login(&self) -> Result<&str, Refusal> {
        let login = self.login.get_or_try_init(async || {
            Ok::<_, Refusal>(match self.identity {
                Identity::App(_) => format!("{}[bot]", self.own.get::<App>("/app").await?.slug),
                Identity::Token => self.own.get::<User>("/user").await?.login,
            })
        });
        login.await.map(String::as_str)
    }

    async fn installation(&self, id: u64) -> Result<Arc<Access>, Refusal> {
        let access = self.open(id);
        access.log_in().await?;
        Ok(access)
    }

    fn open(&self, id: u64) -> Arc<Access> {
        let mut open = lock(&self.installations);
        if let Some(access) = open.get(&id) {
            return Arc::clone(access);
        }
        if open.len() >= MOST_INSTALLATIONS {
            open.retain(|_, access| Arc::strong_count(access) > 1);
        }
        let access = Arc::new(self.own.installation(id));
        open.insert(id, Arc::clone(&access));
        access
    }
}

/// Ignores poisoning, because each map is consistent between any two statements.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
