//! An API client with the credential of the command line's user.

mod choice;
mod csv;
mod lookup;

use std::fmt;
use std::time::Duration;

use anyhow::{Context, Error, Result};
use reqwest::Method;
use serde_json::{Value, json};
use url::form_urlencoded::Serializer;
use uuid::Uuid;

pub use self::choice::{address, api_url, is_configured};
use crate::api::Api;
use crate::people;
use crate::session::Session;

/// The largest page that the API returns.
pub const PAGE: usize = 200;
const MINTED_VALIDITY: Duration = Duration::from_secs(3600);
/// How often a command that follows progress tries to reach the API before it fails.
const POLL_ATTEMPTS: u32 = 30;

/// An API, a credential for it, and how they were chosen.
pub struct Remote {
    api: Api,
    credential: Credential,
    origin: String,
}

enum Credential {
    /// A token or service key from the environment.
    Given(String),
    /// The one that the client already has.
    OfClient,
    /// The stored session.
    Session,
    /// Tokens are signed as they are needed.
    Minted {
        secret: String,
        user: Uuid,
        email: String,
    },
}

/// An error response of the API.
#[derive(Debug)]
pub struct Refusal {
    pub status: u16,
    pub problem: Value,
}

impl Refusal {
    /// The body of a successful response.
    pub fn check((status, body): (u16, Value)) -> Result<Value> {
        match status {
            200..300 => Ok(body),
            _ => Err(Error::new(Self {
                status,
                problem: body,
            })),
        }
    }

    /// The status of an error that is a response of the API.
    pub fn status_of(error: &Error) -> Option<u16> {
        error.downcast_ref::<Self>().map(|it| it.status)
    }

    /// Whether an error is a response of the API with this `code`.
    pub fn has_code(error: &Error, code: &str) -> bool {
        let refusal = error.downcast_ref::<Self>();
        refusal.is_some_and(|it| it.problem["code"] == code)
    }

    /// Whether the API refused a request that it would also refuse later.
    pub fn is_final(error: &Error) -> bool {
        let refusal = error.downcast_ref::<Self>();
        refusal.is_some_and(|it| it.status < 500 && !matches!(it.status, 408 | 429))
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.problem["detail"].as_str() {
            Some(detail) => formatter.write_str(detail),
            None => write!(formatter, "the server returned status {}", self.status),
        }
    }
}

impl std::error::Error for Refusal {}

impl From<&Api> for Remote {
    fn from(api: &Api) -> Self {
        Self {
            api: api.clone(),
            credential: Credential::OfClient,
            origin: "with a given token".to_owned(),
        }
    }
}

impl Remote {
    /// Says on standard error which installation a command is about to change.
    pub fn announce(&self) {
        let project = crate::project::suffix();
        warn!("API: {} ({}){project}", self.api.url, self.origin);
    }

    /// The address of a page of the console, in the selected project.
    pub fn page(&self, path: &str) -> String {
        let project = crate::project::selected().map(|it| format!("/p/{it}"));
        format!("{}{}/{path}", self.api.url, project.unwrap_or_default())
    }

    /// The source of the credential.
    pub fn origin(&self) -> &str {
        &self.origin
    }

    /// A client with a token that is valid now.
    pub async fn api(&self) -> Result<Api> {
        let token = match &self.credential {
            Credential::Given(token) => token.clone(),
            Credential::OfClient => return Ok(self.api.clone()),
            Credential::Session => Session::access_token(&self.api.url).await?,
            Credential::Minted {
                secret,
                user,
                email,
            } => people::token(secret, *user, email, MINTED_VALIDITY)?,
        };
        Ok(self.api.with_token(&token))
    }

    /// Sends a GET.
    pub async fn get(&self, path: &str) -> Result<Value> {
        self.send(Method::GET, path, None).await
    }

    /// Sends a GET for a command that follows progress, and retries across a restart of the API.
    pub async fn poll(&self, path: &str) -> Result<Value> {
        for attempt in 1..POLL_ATTEMPTS {
            match self.get(path).await {
                Err(error) if is_transient(&error) && attempt == 1 => warn!("{error}; retrying"),
                Err(error) if is_transient(&error) => {}
                other => return other,
            }
            tokio::time::sleep(Duration::from_secs(2)).await;
        }
        self.get(path).await
    }

    /// Sends a POST.
    pub async fn post(&self, path: &str, body: &Value) -> Result<Value> {
        self.send(Method::POST, path, Some(body)).await
    }

    /// The same API, sending this idempotency key.
    pub fn with_idempotency_key(mut self, key: Option<String>) -> Self {
        self.api.idempotency_key = key;
        self
    }

    /// Sends a POST without a body.
    pub async fn post_empty(&self, path: &str) -> Result<Value> {
        self.send(Method::POST, path, None).await
    }

    /// Sends a PUT.
    pub async fn put(&self, path: &str, body: &Value) -> Result<Value> {
        self.send(Method::PUT, path, Some(body)).await
    }

    /// Sends a DELETE.
    pub async fn delete(&self, path: &str) -> Result<Value> {
        self.send(Method::DELETE, path, None).await
    }

    /// GET of a text file, with a filter as in [`Self::list`].
    pub async fn download(&self, path: &str, filter: &Value) -> Result<String> {
        let path = format!("{path}?{}", query(filter));
        let (status, text) = self.api().await?.download(&path).await?;
        Refusal::check((status, serde_json::from_str(&text).unwrap_or_default()))?;
        Ok(text)
    }

    /// All items of a list.
    pub async fn all(&self, path: &str) -> Result<Vec<Value>> {
        self.list(path, &json!({})).await
    }

    /// The items of a list, across pages. The members of `filter` that are not null are its query
    /// parameters; `limit` applies to the total. Tells the user if the limit left items out.
    pub async fn list(&self, path: &str, filter: &Value) -> Result<Vec<Value>> {
        let (items, has_more) = self.pages(path, filter).await?;
        if has_more {
            warn!(
                "note: only the first {} are listed; there are more",
                items.len()
            );
        }
        Ok(items)
    }

    /// As [`Self::list`] without the note, for a lookup.
    pub async fn first(&self, path: &str, filter: &Value) -> Result<Vec<Value>> {
        Ok(self.pages(path, filter).await?.0)
    }

    /// GET with a filter as in [`Self::list`].
    pub async fn get_filtered(&self, path: &str, filter: &Value) -> Result<Value> {
        self.get(&format!("{path}?{}", query(filter))).await
    }

    async fn pages(&self, path: &str, filter: &Value) -> Result<(Vec<Value>, bool)> {
        let limit = filter["limit"].as_u64().and_then(|it| it.try_into().ok());
        let limit: usize = limit.unwrap_or(usize::MAX);
        let (mut filter, mut items) = (filter.clone(), Vec::new());
        loop {
            filter["limit"] = PAGE.min(limit - items.len()).into();
            let mut page = self.get_filtered(path, &filter).await?;
            let found = page["items"].as_array_mut();
            items.append(found.with_context(|| format!("{path} returned no list"))?);
            filter["cursor"] = page["next_cursor"].take();
            if filter["cursor"].is_null() || items.len() >= limit {
                return Ok((items, !filter["cursor"].is_null()));
            }
        }
    }

    /// Sends any request.
    pub async fn send(&self, method: Method, path: &str, body: Option<&Value>) -> Result<Value> {
        let url = &self.api.url;
        let response = self.api().await?.send(method, path, body).await;
        let response = response.with_context(|| format!("could not use the API at {url}"))?;
        let advice = match (response.0, &self.credential) {
            (401, Credential::Session) => {
                format!("the session has ended. Run `devart login {url}`")
            }
            (401, _) => format!("{url} did not accept the credential ({})", self.origin),
            (403, _) => format!("permission denied ({})", self.origin),
            _ => return Refusal::check(response),
        };
        Refusal::check(response).context(advice)
    }
}

/// Whether the request failed in the network or at a server that may recover.
fn is_transient(error: &Error) -> bool {
    error.is::<reqwest::Error>() || (error.is::<Refusal>() && !Refusal::is_final(error))
}

fn query(filter: &Value) -> String {
    let mut query = Serializer::new(String::new());
    for (name, value) in filter.as_object().into_iter().flatten() {
        match value {
            Value::Null => &mut query,
            Value::String(text) => query.append_pair(name, text),
            other => query.append_pair(name, &other.to_string()),
        };
    }
    query.finish()
}

/// A request body without its null members, so that the API applies its defaults.
pub fn without_nulls(mut body: Value) -> Value {
    if let Some(members) = body.as_object_mut() {
        members.retain(|_, value| !value.is_null());
    }
    body
}
