//! What one installation of the App may do, or whoever has the token: its login, its limits, and
//! every request that goes out.

use std::sync::Arc;

use chrono::TimeDelta;
use http_body_util::BodyExt;
use hyper::http::request::Builder;
use hyper::{HeaderMap, Method};
use octocrab::{Octocrab, map_github_error};
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::sync::Mutex;

use crate::health::Health;
use crate::limit::Limit;
use crate::refusal::{Kind, Refusal};

/// GitHub's tokens hold for an hour.
const RENEWED_BEFORE_END: TimeDelta = TimeDelta::minutes(5);

/// The most that GitHub lists at once.
pub const PAGE: usize = 100;

/// A way into GitHub.
pub struct Access {
    client: Octocrab,
    is_installation: bool,
    limit: Limit,
    /// One token for all who wait for it.
    renewing: Mutex<()>,
    health: Arc<Health>,
}

/// What GitHub answered.
pub struct Answer {
    pub headers: HeaderMap,
    body: Vec<u8>,
}

impl Access {
    /// As the App itself, or as whoever has the token.
    pub fn own(client: Octocrab, health: Arc<Health>) -> Self {
        Self::new(client, false, health)
    }

    /// As an installation of the App.
    pub fn installation(client: Octocrab, health: Arc<Health>) -> Self {
        Self::new(client, true, health)
    }

    fn new(client: Octocrab, is_installation: bool, health: Arc<Health>) -> Self {
        Self {
            client,
            is_installation,
            limit: Limit::default(),
            renewing: Mutex::default(),
            health,
        }
    }

    /// The App's own client, from which those of installations are made.
    pub fn client(&self) -> &Octocrab {
        &self.client
    }

    /// Sees to it that there is a token for some minutes.
    pub async fn log_in(&self) -> Result<(), Refusal> {
        if !self.is_installation {
            return Ok(());
        }
        self.limit.check()?;
        let _renewing = self.renewing.lock().await;
        let token = self
            .client
            .installation_token_with_buffer(RENEWED_BEFORE_END);
        let outcome = token.await.map(drop).map_err(Refusal::from);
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
            Ok(answer) => {
                count("accepted");
                self.limit.accepted(&answer.headers);
                self.health.accepted();
                Ok(answer)
            }
            Err(error) => Err(self.refused(Refusal::from(error).of(&request))),
        }
    }

    async fn exchange(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> octocrab::Result<Answer> {
        let request = Builder::new().method(method).uri(path);
        let request = self.client.build_request(request, body)?;
        let response = map_github_error(self.client.execute(request).await?).await?;
        let (head, body) = response.into_parts();
        Ok(Answer {
            headers: head.headers,
            body: body.collect().await?.to_bytes().to_vec(),
        })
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
