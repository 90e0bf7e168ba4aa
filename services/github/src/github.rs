//! GitHub, as one who comes with an App or with a token sees it.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use octocrab::models::InstallationId;
use serde::Deserialize;
use tokio::sync::OnceCell;

use crate::access::Access;
use crate::health::Health;
use crate::refusal::Refusal;
use crate::repository::Repository;

/// Beyond so many, those that nobody uses are forgotten. They only know their token and limits.
const MOST_INSTALLATIONS: usize = 1000;

/// Who we are there.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Identity {
    /// The App with this number.
    App(u64),
    /// Whoever a token belongs to.
    Token,
}

/// The ways into GitHub.
pub struct Github {
    pub identity: Identity,
    own: Arc<Access>,
    installations: Mutex<HashMap<u64, Arc<Access>>>,
    /// Of repositories whose messages name none, or one that is gone.
    found: Mutex<HashMap<Repository, u64>>,
    login: OnceCell<String>,
    health: Arc<Health>,
}

#[derive(Deserialize)]
struct Installation {
    id: u64,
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
    pub fn new(identity: Identity, client: octocrab::Octocrab) -> Self {
        let health = Arc::new(Health::default());
        Self {
            identity,
            own: Arc::new(Access::own(client, Arc::clone(&health))),
            installations: Mutex::default(),
            found: Mutex::default(),
            login: OnceCell::new(),
            health,
        }
    }

    /// Why nothing gets through; none while it does.
    pub fn trouble(&self) -> Option<String> {
        self.health.trouble()
    }

    /// What the App may do itself: hear of its deliveries. None with a token.
    pub fn app(&self) -> Option<&Access> {
        matches!(self.identity, Identity::App(_)).then_some(&*self.own)
    }

    /// The way to a repository. The App may have been reinstalled since the message was written,
    /// and a message may not know where.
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

    fn remember(&self, repository: &Repository, installation_id: u64) {
        let mut found = lock(&self.found);
        if found.len() >= MOST_INSTALLATIONS {
            found.clear();
        }
        found.insert(repository.clone(), installation_id);
    }

    /// The name under which we write.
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
        let access = self.open(id)?;
        access.log_in().await?;
        Ok(access)
    }

    fn open(&self, id: u64) -> Result<Arc<Access>, Refusal> {
        let mut open = lock(&self.installations);
        if let Some(access) = open.get(&id) {
            return Ok(Arc::clone(access));
        }
        if open.len() >= MOST_INSTALLATIONS {
            open.retain(|_, access| Arc::strong_count(access) > 1);
        }
        let client = self.own.client().installation(InstallationId(id))?;
        let access = Arc::new(Access::installation(client, Arc::clone(&self.health)));
        open.insert(id, Arc::clone(&access));
        Ok(access)
    }
}

/// Each map is whole between any two statements, so a panic elsewhere does not spoil it.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
