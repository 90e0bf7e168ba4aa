//! The tokens of an App's installation.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

use octocrab::Octocrab;
use serde::Deserialize;
use serde_json::{Value, json};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use tokio::sync::Mutex;

use crate::refusal::{OfGithub, Refusal};

/// How long before its expiry a token is renewed. Tokens are valid for an hour.
const RENEWAL_MARGIN: Duration = Duration::from_mins(5);

/// A new token can get 404 until GitHub has replicated it. Another token would start over.
pub const REPLICATION_TIME: Duration = Duration::from_secs(10);
pub const REPLICATION_POLL: Duration = Duration::from_secs(1);

pub struct Installation {
    pub id: u64,
    /// The lock lets concurrent callers share one renewal.
    tokens: Mutex<Option<Arc<Tokens>>>,
}

pub struct Tokens {
    /// Lacks the permission for workflows, so GitHub itself refuses a tree that changes one.
    pub general: Octocrab,
    /// Has all permissions. GitHub requires that for workflows to move a ref past their changes.
    pub for_refs: Octocrab,
    pub has_worked: AtomicBool,
    issued: Instant,
    renew_at: OffsetDateTime,
}

#[derive(Deserialize)]
struct Issued {
    token: String,
    expires_at: String,
    #[serde(default)]
    permissions: BTreeMap<String, String>,
}

impl Tokens {
    pub fn are_new(&self) -> bool {
        self.issued.elapsed() < REPLICATION_TIME
    }
}

impl Installation {
    pub fn new(id: u64) -> Self {
        Self {
            id,
            tokens: Mutex::default(),
        }
    }

    /// Returns tokens that are valid for a few more minutes.
    pub async fn tokens(&self, app: &Octocrab) -> Result<Arc<Tokens>, Refusal> {
        let mut cached = self.tokens.lock().await;
        if let Some(tokens) = cached.as_ref()
            && OffsetDateTime::now_utc() < tokens.renew_at
        {
            return Ok(Arc::clone(tokens));
        }
        let mut full = self
            .issue(app, &json!({}))
            .await
            .map_err(Refusal::of_error)?;
        let general = match full.permissions.remove("workflows") {
            Some(_) => {
                self.issue(app, &json!({"permissions": full.permissions}))
                    .await
                    .map_err(Refusal::of_error)?
                    .token
            }
            None => full.token.clone(),
        };
        let expiry = OffsetDateTime::parse(&full.expires_at, &Rfc3339);
        let tokens = Arc::new(Tokens {
            general: app.user_access_token(general).map_err(Refusal::of_error)?,
            for_refs: app
                .user_access_token(full.token)
                .map_err(Refusal::of_error)?,
            has_worked: AtomicBool::new(false),
            issued: Instant::now(),
            renew_at: expiry.map_err(Refusal::unreadable)? - RENEWAL_MARGIN,
        });
        *cached = Some(Arc::clone(&tokens));
        Ok(tokens)
    }

    pub async fn has_new_tokens(&self) -> bool {
        self.tokens
            .lock()
            .await
            .as_deref()
            .is_some_and(Tokens::are_new)
    }

    pub async fn forget_tokens(&self) {
        *self.tokens.lock().await = None;
    }

    async fn issue(&self, app: &Octocrab, scope: &Value) -> octocrab::Result<Issued> {
        let path = format!("/app/installations/{}/access_tokens", self.id);
        app.post(path, Some(scope)).await
    }
}
