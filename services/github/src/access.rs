//! What one installation of the App may do, or whoever has the token: its login, its limits, and
//! every request that goes out.

use std::sync::Arc;

use devart_kit::http_client::HttpAnswer;
use hyper::{HeaderMap, Method};
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::health::Health;
use crate::limit::Limit;
use crate::login::Login;
use crate::refusal::{Kind, Refusal};
use crate::transport::Transport;

/// The most that GitHub lists at once.
pub const PAGE: usize = 100;

/// A way into GitHub.
pub struct Access {
    transport: Arc<Transport>,
    login: Login,
    limit: Limit,
    health: Arc<Health>,
}

/// What GitHub answered.
pub struct Answer {
    pub headers: HeaderMap,
    body: Vec<u8>,
}

impl Access {
    pub fn new(transport: Arc<Transport>, login: Login, health: Arc<Health>) -> Self {
        Self {
            transport,
            login,
            limit: Limit::default(),
            health,
        }
    }

    /// The access of one of this App's installations. None if this is not an App.
    pub fn installation(&self, id: u64) -> Option<Self> {
        let (transport, health) = (Arc::clone(&self.transport), Arc::clone(&self.health));
        Some(Self::new(transport, self.login.installation(id)?, health))
    }

    /// Sees to it that there is a token for some minutes.
    pub async fn log_in(&self) -> Result<(), Refusal> {
        self.limit.check()?;
        let outcome = self.login.token(&self.transport).await.map(drop);
        outcome.map_err(|refusal| self.refused(refusal.of("logging in as an installation")))
    }

    /// Reads something.
    pub async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, Refusal> {
        self.ask(Method::GET, path, None).await?.json()
    }

    /// Reads a list, page by page, for as long as `take` wants more.
    pub async fn list<T: DeserializeOwned>(
        &self,
        path: &str,
        most_pages: usize,
        mut take: impl FnMut(Vec<T>) -> bool,
    ) -> Result<(), Refusal> {
        let separator = if path.contains('?') { '&' } else { '?' };
        for page in 1..=most_pages {
            let path = format!("{path}{separator}per_page={PAGE}&page={page}");
            let items: Vec<T> = self.get(&path).await?;
            let is_last = items.len() < PAGE;
            if !take(items) || is_last {
                break;
            }
        }
        Ok(())
    }

    /// Changes something.
    pub async fn change(&self, method: Method, path: &str, body: &Value) -> Result<(), Refusal> {
        self.in_turn(method, path, Some(body)).await.map(drop)
    }

    /// Changes something when no other change is under way.
    pub async fn in_turn(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Answer, Refusal> {
        self.limit.check()?;
        let _turn = self.limit.turn_to_change().await;
        self.ask(method, path, body).await
    }

    /// Whatever it is.
    pub async fn ask(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Answer, Refusal> {
        self.limit.check()?;
        let request = format!("{method} {path}");
        match self.exchange(method, path, body).await {
            Ok(HttpAnswer { headers, body, .. }) => {
                count("accepted");
                self.limit.accepted(&headers);
                self.health.accepted();
                Ok(Answer { headers, body })
            }
            Err(refusal) => Err(self.refused(refusal.of(&request))),
        }
    }

    async fn exchange(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> Result<HttpAnswer, Refusal> {
        let token = self.login.token(&self.transport).await?;
        let outcome = self
            .transport
            .send(method.clone(), path, body, &token)
            .await;
        // An installation's token can be revoked before it expires.
        let is_unauthorized = outcome.as_ref().is_err_and(|it| it.kind == Kind::Unknown);
        if !(is_unauthorized && self.login.forget_token().await) {
            return outcome;
        }
        let token = self.login.token(&self.transport).await?;
        self.transport.send(method, path, body, &token).await
    }

    fn refused(&self, refusal: Refusal) -> Refusal {
        count(match refusal.kind {
            Kind::Limited(_) => "limited",
            Kind::Never(_) => "refused",
            Kind::Unknown | Kind::Failed => "failed",
        });
        self.health.refused(&refusal);
        self.limit.refused(refusal)
    }
}

fn count(outcome: &'static str) {
    metrics::counter!("devart_github_requests_total", "outcome" => outcome).increment(1);
}

impl Answer {
    /// What it says.
    pub fn json<T: DeserializeOwned>(&self) -> Result<T, Refusal> {
        serde_json::from_slice(&self.body).map_err(Refusal::unreadable)
    }
}
